// Divides a batch among the routes, and hands each its part. A route that refuses its part doesn't
// keep the others from getting theirs, and only that route gets it when the batch comes again.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "components/otelcol/connector/routing/refused_requests.h"
#include "components/otelcol/connector/routing/route_history.h"
#include "components/otelcol/shared/consumer.h"
#include "components/otelcol/shared/processing/item_counts.h"
#include "signals/otlp/digest.h"

namespace alloy::otelcol::connector_routing {

// The table is filled first, and may then be used from any thread.
class RouteTable {
 public:
  // `options` and `counts` belong to the connector, the table's only caller.
  RouteTable(const Options& options, ItemCounts& counts, ottl::ErrorMode error_mode);

  // Fails if the condition doesn't suit a signal that has an output.
  Result<> add(const KnownRoute& known);
  // Adds the default route, which gets the data that no other route has taken away.
  void add_rest(const OutputArguments& output);

  bool has(otlp::Signal signal) const { return count_routes(signal) > 0; }
  otlp::ClientKeys client_keys() const;
  outgoing::OutputIdentity destinations(otlp::Signal signal) const;
  Result<> receive(const otlp::Batch& batch);

 private:
  struct Route;
  struct Part {
    size_t route = 0;
    otlp::Batch batch;
  };

  size_t count_routes(otlp::Signal signal) const;
  Result<std::vector<Part>> divide(const otlp::Batch& batch) const;
  Result<> hand_out(const std::vector<Part>& parts, const DeliveryPointer& delivery);
  Result<> offer(Route& route, const otlp::Batch& part);

  const Options& options_;
  ItemCounts& counts_;
  const ottl::ErrorMode error_mode_;
  // Each table has its own branch number, since another table divides batches differently.
  const uint64_t fanout_;
  std::vector<std::shared_ptr<Route>> routes_;
  otlp::Digest conditions_;  // A hash of the conditions of all added routes.
  const std::shared_ptr<RefusedRequests> refused_ = std::make_shared<RefusedRequests>();
};

}  // namespace alloy::otelcol::connector_routing
