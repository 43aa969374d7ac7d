#include "services/pages/flow_counter_sink.h"

#include <doctest/doctest.h>

namespace alloy::pages {
namespace {

TEST_CASE(
    "the books have the same names for every component, and losses are there from the start") {
  MetricRegistry registry({{"component_id", "loki.write.a"}, {"component_path", "/team.b"}});
  registry.counter("sent", "", flow::out(flow::logs), {{"host", "a"}}).add(3);
  registry.counter("sent", "", flow::out(flow::logs), {{"host", "b"}}).add(4);
  registry.counter("dropped", "", flow::lost(flow::logs, "too_old"));
  registry.counter("requests", "").add(2);
  MetricFamilies families;
  MetricFamiliesSink sink(families);
  FlowCounterSink flow_counters(sink);
  registry.collect(flow_counters);
  flow_counters.finish();
  const std::string text = write_exposition(families);
  const std::string component = R"({component_id="loki.write.a",component_path="/team.b")";
  CHECK(text.contains("alloy_data_out_total" + component + ",signal=\"logs\"} 7\n"));
  CHECK(text.contains("alloy_data_lost_total" + component +
                      ",reason=\"too_old\",signal=\"logs\"} 0\n"));
  CHECK(text.contains("requests" + component + "} 2\n"));
  CHECK(families.size() == 5);
}

}  // namespace
}  // namespace alloy::pages
