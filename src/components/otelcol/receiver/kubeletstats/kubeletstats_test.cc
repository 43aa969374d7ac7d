#include <doctest/doctest.h>

#include "components/otelcol/receiver/kubeletstats/summary.h"

namespace alloy::otelcol::receiver_kubeletstats {

TEST_CASE("a kubelet's summary gives only the chosen groups, and a wrong one gives nothing") {
  const auto points = [](std::string_view json, Group group) {
    const auto metrics = read_summary(json, {&group, 1}, "", WallTime());
    return metrics ? static_cast<int>(metrics->items) : -1;
  };
  constexpr std::string_view summary = R"({"node":{"network":{"rxBytes":1,"txBytes":2}},
      "pods":[{"containers":[{"cpu":{"usageNanoCores":5}}]}]})";
  CHECK(points(summary, Group::node) == 2);
  CHECK(points(summary, Group::container) == 1);
  CHECK(points(summary, Group::pod) == 0);
  CHECK(points("{}", Group::node) == -1);
  CHECK(points(R"({"node":{"memory":{"rssBytes":"many"}}})", Group::node) == -1);
}

}  // namespace alloy::otelcol::receiver_kubeletstats
