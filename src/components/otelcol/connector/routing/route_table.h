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

// It is filled first, and then used from any thread.
class RouteTable {
 public:
  // Both references belong to the connector, which is the only one to call this.
  RouteTable(const Options& options, ItemCounts& counts, ottl::ErrorMode error_mode);

  // Fails if the condition doesn't suit a signal that has an output.
  Result<> add(const KnownRoute& known);
  // Adds the last route, which takes what no other has moved.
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
  // Another table divides in another way, so what was taken from this one doesn't count for it.
  const uint64_t fanout_;
  std::vector<std::shared_ptr<Route>> routes_;
  otlp::Digest conditions_;  // It covers all routes that have been added.
  const std::shared_ptr<RefusedRequests> refused_ = std::make_shared<RefusedRequests>();
};

}  // namespace alloy::otelcol::connector_routing
