#include "components/otelcol/receiver/kafkametrics/cluster_metrics.h"

#include <algorithm>
#include <optional>

namespace alloy::otelcol::receiver_kafkametrics {
namespace {

std::optional<int64_t> setting_of(const kafka::NumericSettings& settings, const std::string& name) {
  const auto found = settings.find(name);
  return found == settings.end() ? std::nullopt : std::optional(found->second);
}

// Kafka's -1 for "for ever" stays as it is.
std::optional<double> seconds_of(const kafka::NumericSettings& settings, const std::string& name,
                                 std::chrono::duration<double> unit) {
  const auto count = setting_of(settings, name);
  if (!count) return std::nullopt;
  return *count < 0 ? -1 : static_cast<double>(*count) * unit.count();
}

}  // namespace

void add_brokers(const kafka::ClusterState& state, SwitchedMetricsBuilder& builder) {
  builder.add("kafka.brokers", state.brokers.size());
  for (const auto& [id, settings] : state.broker_settings) {
    // The broker uses the retention setting with the finest unit.
    auto seconds = seconds_of(settings, "log.retention.ms", 1ms);
    if (!seconds) seconds = seconds_of(settings, "log.retention.minutes", 1min);
    if (!seconds) seconds = seconds_of(settings, "log.retention.hours", 1h);
    if (seconds) builder.add("kafka.broker.log_retention_period", *seconds, {{"broker", id}});
  }
}

void add_topics(const kafka::ClusterState& state, SwitchedMetricsBuilder& builder) {
  std::map<std::string_view, int64_t> partition_counts;
  for (const auto& [key, partition] : state.partitions) {
    const MetricsBuilder::Pair topic("topic", key.first);
    const MetricsBuilder::Pair number("partition", int64_t{key.second});
    if (++partition_counts[key.first] == 1)
      builder.add("kafka.topic.replication_factor", partition.replicas.size(), {topic});
    builder.add("kafka.partition.replicas", partition.replicas.size(), {topic, number});
    builder.add("kafka.partition.replicas_in_sync", partition.in_sync, {topic, number});
    if (partition.newest >= 0)
      builder.add("kafka.partition.current_offset", partition.newest, {topic, number});
    if (partition.oldest >= 0)
      builder.add("kafka.partition.oldest_offset", partition.oldest, {topic, number});
  }
  for (const auto& [name, count] : partition_counts)
    builder.add("kafka.topic.partitions", count, {{"topic", name}});
  for (const auto& [name, settings] : state.topic_settings) {
    const MetricsBuilder::Pair topic("topic", name);
    if (const auto seconds = seconds_of(settings, "retention.ms", 1ms))
      builder.add("kafka.topic.log_retention_period", *seconds, {topic});
    if (const auto bytes = setting_of(settings, "retention.bytes"))
      builder.add("kafka.topic.log_retention_size", *bytes, {topic});
    if (const auto replicas = setting_of(settings, "min.insync.replicas"))
      builder.add("kafka.topic.min_insync_replicas", *replicas, {topic});
  }
}

void add_consumers(const kafka::ClusterState& state, SwitchedMetricsBuilder& builder) {
  for (const auto& [name, consumers] : state.groups) {
    const MetricsBuilder::Pair group("group", name);
    builder.add("kafka.consumer_group.members", consumers.members, {group});
    // Whoever commits can choose any offset, so the sums are unsigned and may wrap around.
    struct Sums {
      uint64_t offset = 0;
      uint64_t lag = 0;
    };
    std::map<std::string_view, Sums> sums;
    for (const auto& [key, offset] : consumers.committed) {
      // Topics that don't match are missing, and a partition without a leader has no end.
      const auto partition = state.partitions.find(key);
      if (partition == state.partitions.end() || partition->second.newest < 0) continue;
      // The end was read before the commits, so the group may be beyond it.
      const int64_t lag = std::max<int64_t>(partition->second.newest - offset, 0);
      const MetricsBuilder::Pair topic("topic", key.first);
      const MetricsBuilder::Pair number("partition", int64_t{key.second});
      builder.add("kafka.consumer_group.offset", offset, {group, topic, number});
      builder.add("kafka.consumer_group.lag", lag, {group, topic, number});
      sums[key.first].offset += static_cast<uint64_t>(offset);
      sums[key.first].lag += static_cast<uint64_t>(lag);
    }
    for (const auto& [topic, sum] : sums) {
      builder.add("kafka.consumer_group.offset_sum", sum.offset, {group, {"topic", topic}});
      builder.add("kafka.consumer_group.lag_sum", sum.lag, {group, {"topic", topic}});
    }
  }
}

}  // namespace alloy::otelcol::receiver_kafkametrics
