#include "components/prometheus/exporter/kafka/lag.h"

#include <doctest/doctest.h>

namespace alloy::prometheus::exporter_kafka {
namespace {

const PartitionKey orders = {"orders", 0};
const WallTime start = WallTime(std::chrono::seconds(1'000'000));

TEST_CASE("prometheus.exporter.kafka tells a lag in time once two offsets were seen") {
  OffsetHistory history(10);
  history.add(orders, 100, start);
  CHECK_FALSE(history.lag(orders, 50, start));
  history.add(orders, 200, start + 10s);
  const auto between = history.lag(orders, 150, start + 10s);
  REQUIRE(between);
  CHECK(between->behind == 5s);
  CHECK(between->kind == LagKind::interpolated);
  const auto before = history.lag(orders, 50, start + 10s);
  REQUIRE(before);
  CHECK(before->behind == 15s);
  CHECK(before->kind == LagKind::extrapolated);
  CHECK(history.lag(orders, 200, start + 30s)->behind == 0s);
  CHECK(history.lag(orders, 200, start + 30s)->kind == LagKind::interpolated);
}

TEST_CASE("prometheus.exporter.kafka forgets the offsets of topics that are gone or made anew") {
  OffsetHistory history(10);
  history.add(orders, 100, start);
  history.add(orders, 200, start + 10s);
  history.add(orders, 5, start + 20s);
  CHECK_FALSE(history.lag(orders, 1, start + 20s));
  history.add(orders, 9, start + 30s);
  CHECK(history.lag(orders, 5, start + 30s)->behind == 10s);
  history.forget_before(start + 40s);
  CHECK_FALSE(history.lag(orders, 5, start + 40s));
}

TEST_CASE("prometheus.exporter.kafka reads what members of a group were given") {
  using namespace std::string_literals;
  const std::string bytes = "\0\1\0\0\0\1\0\6orders\0\0\0\2\0\0\0\0\0\0\0\3\0\0\0\0"s;
  kafka::ClusterState cluster{.partitions = {{{"orders", 0}, {}}, {{"orders", 3}, {}}}};
  const auto read = [&](std::string_view text) { return kafka::read_assignment(text, cluster); };
  CHECK(read(bytes) == std::set<PartitionKey>{{"orders", 0}, {"orders", 3}});
  CHECK(read(std::string_view(bytes).substr(0, 24)).size() == 1);
  CHECK(read("").empty());
  CHECK(read("\0\1\x7f\xff\xff\xff\xff\xff"s).empty());
  cluster.partitions.erase({"orders", 0});
  CHECK(read(bytes) == std::set<PartitionKey>{{"orders", 3}});
}

}  // namespace
}  // namespace alloy::prometheus::exporter_kafka
