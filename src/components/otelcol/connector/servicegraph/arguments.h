// The arguments of otelcol.connector.servicegraph.
#pragma once

#include <string>
#include <vector>

#include "components/otelcol/shared/processing/processor.h"

namespace alloy::otelcol::servicegraph {

struct StoreArguments {
  int64_t max_items = 1000;
  Duration ttl = 2s;

  static constexpr auto schema() {
    using T = StoreArguments;
    return fields(optional<&T::max_items>(
                      "max_items", "Maximum number of calls that wait for their other side."),
                  optional<&T::ttl>("ttl", "How long calls wait for their other side."));
  }
  bool operator==(const StoreArguments&) const = default;
};

struct Arguments {
  std::vector<Duration> latency_histogram_buckets = {
      2ms, 4ms, 6ms, 8ms, 10ms, 50ms, 100ms, 200ms, 400ms, 800ms, 1s, 1400ms, 2s, 5s, 10s, 15s};
  std::vector<std::string> dimensions;
  StoreArguments store;
  Duration cache_loop = 1min;
  Duration store_expiration_loop = 2s;
  std::vector<std::string> virtual_node_peer_attributes = {"peer.service", "db.name", "db.system"};
  bool virtual_node_extra_label = false;
  Duration metrics_flush_interval = 1min;
  std::vector<std::string> database_name_attributes = {"db.name"};
  int32_t exponential_histogram_max_size = 0;
  Duration metrics_timestamp_offset = 0s;
  bool join_senders = false;
  OutputArguments output;
  DebugMetricsArguments debug_metrics;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        optional<&T::latency_histogram_buckets>("latency_histogram_buckets",
                                                "Upper boundaries of the buckets for durations."),
        optional<&T::dimensions>("dimensions",
                                 "Attributes to add, with the prefixes client_ and server_."),
        block<&T::store>("store", "Calls of which only one side is known."),
        optional<&T::cache_loop>("cache_loop", "How often to remove expired series.")
            .ignored("Expired series are removed continuously."),
        optional<&T::store_expiration_loop>(
            "store_expiration_loop", "How often to look for calls that have waited too long."),
        optional<&T::virtual_node_peer_attributes>(
            "virtual_node_peer_attributes",
            "Attributes that name the other side if it sends no spans. If empty, such calls are "
            "not counted."),
        optional<&T::virtual_node_extra_label>(
            "virtual_node_extra_label",
            "Whether to add a label that says which side sends no spans."),
        optional<&T::metrics_flush_interval>(
            "metrics_flush_interval", "How often to pass on the metrics; 0 means with each batch."),
        optional<&T::database_name_attributes>(
            "database_name_attributes",
            "Attributes that contain the name of the database, for calls to databases."),
        optional<&T::exponential_histogram_max_size>(
            "exponential_histogram_max_size",
            "Number of buckets of an exponential histogram; 0 means a histogram with fixed "
            "buckets."),
        optional<&T::metrics_timestamp_offset>("metrics_timestamp_offset",
                                               "How far the times of points are set back.")
            .ours(),
        optional<&T::join_senders>(
            "join_senders",
            "Whether all senders share their metrics, which then go on without a sender.")
            .ours(),
        required_block<&T::output>("output", "Components that receive the metrics."),
        block<&T::debug_metrics>("debug_metrics", "The component's own metrics."));
  }
  Result<> validate() const {
    if (cache_loop <= 0s) return fail("cache_loop must be greater than 0");
    if (store_expiration_loop <= 0s) return fail("store_expiration_loop must be greater than 0");
    if (store.max_items <= 0) return fail("store.max_items must be greater than 0");
    if (store.ttl <= 0s) return fail("store.ttl must be greater than 0");
    return {};
  }
};

}  // namespace alloy::otelcol::servicegraph
