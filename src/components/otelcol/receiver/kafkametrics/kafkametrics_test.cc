#include "components/otelcol/receiver/kafkametrics/catalog.h"
#include "components/otelcol/receiver/kafkametrics/cluster_metrics.h"
#include "components/otelcol/shared/testing/test_points.h"

namespace alloy::otelcol::receiver_kafkametrics {
namespace {

TestPoints points_of_cluster(const kafka::ClusterState& state) {
  Switches all;
  for (const MetricKind& metric : catalog.metrics) all.metrics[std::string(metric.name)];
  SwitchedMetricsBuilder builder(catalog, all, {});
  add_brokers(state, builder);
  add_topics(state, builder);
  add_consumers(state, builder);
  return TestPoints(builder.build());
}

TEST_CASE("otelcol.receiver.kafkametrics reports lags where commit and end are known") {
  kafka::ClusterState state;
  state.partitions[{"a", 0}] = {.replicas = {1, 2}, .in_sync = 1, .oldest = 2, .newest = 10};
  state.partitions[{"a", 1}] = {.oldest = 0, .newest = 5};
  state.partitions[{"a", 2}] = {};
  state.partitions[{"a", 3}] = {.oldest = 0, .newest = 9};
  state.groups["g"] = {.members = 2,
                       .committed = {{{"a", 0}, 7}, {{"a", 1}, 6}, {{"a", 2}, 1}, {{"b", 0}, 1}}};
  const TestPoints points = points_of_cluster(state);
  CHECK(points.at("kafka.topic.partitions{topic=a}") == "4");
  CHECK(points.at("kafka.topic.replication_factor{topic=a}") == "2");
  CHECK(points.at("kafka.partition.replicas_in_sync{partition=0,topic=a}") == "1");
  CHECK(points.count("kafka.partition.current_offset") == 3);
  CHECK(points.at("kafka.consumer_group.members{group=g}") == "2");
  CHECK(points.at("kafka.consumer_group.lag{group=g,partition=0,topic=a}") == "3");
  CHECK(points.at("kafka.consumer_group.lag{group=g,partition=1,topic=a}") == "0");
  CHECK(points.count("kafka.consumer_group.lag") == 2);
  CHECK(points.at("kafka.consumer_group.lag_sum{group=g,topic=a}") == "3");
  CHECK(points.at("kafka.consumer_group.offset_sum{group=g,topic=a}") == "13");
}

TEST_CASE("otelcol.receiver.kafkametrics reports the retention that is in effect, in seconds") {
  kafka::ClusterState state;
  state.broker_settings["1"] = {{"log.retention.hours", 2}};
  state.broker_settings["2"] = {{"log.retention.hours", 2}, {"log.retention.ms", 604'800'000}};
  state.topic_settings["a"] = {{"retention.ms", -1}, {"retention.bytes", 4096}};
  const TestPoints points = points_of_cluster(state);
  CHECK(points.at("kafka.broker.log_retention_period{broker=1}") == "7200");
  CHECK(points.at("kafka.broker.log_retention_period{broker=2}") == "604800");
  CHECK(points.at("kafka.topic.log_retention_period{topic=a}") == "-1");
  CHECK(points.at("kafka.topic.log_retention_size{topic=a}") == "4096");
  CHECK(points.count("kafka.topic.min_insync_replicas") == 0);
}

}  // namespace
}  // namespace alloy::otelcol::receiver_kafkametrics
