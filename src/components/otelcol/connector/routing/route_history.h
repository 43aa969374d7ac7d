// Remembers the routes that were removed with their destinations, also through a restart.
//
// A queue in front keeps a backlog for such a destination, and passes the same batches on for the
// others. Only the former condition tells which of their items must not reach a later route.
#pragma once

#include <array>
#include <atomic>
#include <set>
#include <vector>

#include "components/otelcol/connector/routing/route_condition.h"
#include "components/otelcol/shared/consumer.h"
#include "components/shared/outgoing/storage/stored_data.h"

namespace alloy::otelcol::connector_routing {

// Identifies a route's destinations for each signal, by outgoing::number_of().
using DestinationNumbers = std::array<std::set<uint64_t>, otlp::signal_count>;

struct KnownRoute {
  RouteCondition::Source source;
  Action action = Action::move;
  OutputArguments output = {};  // A removed route keeps the outputs that still exist.
  DestinationNumbers destinations = {};
  // A removed route only applies to batches that are withheld from one of these destinations.
  DestinationNumbers gone = {};

  bool is_former() const { return gone != DestinationNumbers(); }
};

// The class is thread-safe.
class RouteHistory {
 public:
  explicit RouteHistory(const Options& component);
  ~RouteHistory() { claim_->end(); }
  RouteHistory(const RouteHistory&) = delete;
  RouteHistory& operator=(const RouteHistory&) = delete;

  // Inserts the routes of earlier configurations among the current ones, at their old positions.
  std::vector<KnownRoute> with_former(std::vector<KnownRoute> routes,
                                      const OutputArguments& rest) const;
  void set(std::vector<KnownRoute> routes);
  // Notes where the routes lead, unless a load is changing that.
  void follow_destinations();

 private:
  void save() REQUIRES(mutex_);

  const Logger logger_;
  outgoing::StoredData* const stored_;                        // Null if there is no storage.
  const std::shared_ptr<outgoing::StoredData::Claim> claim_;  // Tells when a config load ends.
  std::string path_;
  std::atomic<uint64_t> version_ = 0;
  mutable Mutex mutex_;
  std::vector<KnownRoute> routes_ GUARDED_BY(mutex_);
  std::string saved_ GUARDED_BY(mutex_);
};

}  // namespace alloy::otelcol::connector_routing
