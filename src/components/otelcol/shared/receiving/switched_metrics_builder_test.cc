#include "components/otelcol/shared/receiving/switched_metrics_builder.h"

#include "components/otelcol/shared/testing/test_points.h"

namespace alloy::otelcol::switched_sheet_test {
namespace {

using enum MetricKind::Type;
using enum MetricKind::Values;
using enum ByDefault;

constexpr MetricKind metrics[] = {{"bytes", "Bytes.", "By", counter, whole, on, "device direction"},
                                  {"share", "Share.", "1", gauge, real, on, "cpu? state"},
                                  {"rare", "Rarely wanted.", "1", gauge, whole, off}};
constexpr ResourceAttributeKind resource_attributes[] = {{"name", on}, {"id", off}};
constexpr MetricCatalog catalog = {"example.com/testreceiver", metrics, resource_attributes};

TestPoints measure(const Switches& switches) {
  SwitchedMetricsBuilder builder(catalog, switches, {});
  for (const std::string_view name : {"one", "two"}) {
    builder.begin_resource({{"name", name}, {"id", int64_t{7}}});
    builder.add("bytes", 1.0, {{"device", "a"}, {"direction", "in"}});
    builder.add("bytes", 4, {{"device", "b"}, {"direction", "in"}});
    builder.add("bytes", 1e19, {{"device", "c"}, {"direction", "in"}});
    builder.add("share", 1, {{"cpu", "0"}, {"state", "idle"}});
    builder.add("share", 0.5, {{"cpu", "1"}, {"state", "idle"}});
    builder.add("rare", 3);
  }
  return TestPoints(builder.build());
}

TEST_CASE("a switched sheet follows the catalog where there is no switch") {
  const TestPoints points = measure({});
  CHECK(points.resources() == std::vector<std::string>{"{name=one}", "{name=two}"});
  CHECK(points.at("bytes{device=a,direction=in}") == "1 1");
  CHECK(points.count("bytes") == 4);
  CHECK(points.at("share{state=idle}") == "0.75 0.75");
  CHECK(points.count("rare") == 0);
}

TEST_CASE("switches choose metrics and their attributes") {
  const TestPoints points = measure({.metrics = {{"rare", {}},
                                                 {"bytes", {.enabled = false}},
                                                 {"share", {.attributes = {{std::string("cpu")}}}}},
                                     .resource_attributes = {{"id", {}}}});
  CHECK(points.at("rare", "{id=7,name=one}") == "3");
  CHECK(points.count("bytes") == 0);
  CHECK(points.at("share{cpu=0}", "one") == "1.0");
}

TEST_CASE("points that lose their attributes are merged within each resource") {
  const auto merged = [](std::optional<MergeStrategy> strategy) {
    return measure({.metrics = {{"bytes", {true, std::vector<std::string>(), strategy}}}})
        .at("bytes");
  };
  CHECK(merged(std::nullopt) == "5 5");
  CHECK(merged(MergeStrategy::avg) == "2 2");
  CHECK(merged(MergeStrategy::min) == "1 1");
  CHECK(merged(MergeStrategy::max) == "4 4");
}

TEST_CASE("the filters of a resource attribute leave whole resources out") {
  ValueFilter with_w = {.regexp = "w"};
  REQUIRE(with_w.validate());
  CHECK(measure({.resource_attributes = {{"name", {.metrics_include = {with_w}}}}}).resources() ==
        std::vector<std::string>{"{name=two}"});
  CHECK(measure({.resource_attributes = {{"name", {.metrics_exclude = {{.strict = "two"}}}}}})
            .resources() == std::vector<std::string>{"{name=one}"});
  CHECK_FALSE(ValueFilter().validate());
}

TEST_CASE("a switch for something that the catalog lacks is refused") {
  const auto problem = [](const Switches& switches) {
    const Result<> checked = switches.check(catalog);
    return checked ? "" : checked.error().message();
  };
  CHECK(problem({.metrics = {{"byte", {}}}}) == "testreceiver has no metric \"byte\"");
  CHECK(problem({.metrics = {{"share", {.attributes = {{std::string("core")}}}}}}) ==
        "the metric share has no attribute \"core\"; it has [cpu, state]");
  CHECK(problem({.resource_attributes = {{"uid", {}}}}) ==
        "testreceiver has no resource attribute \"uid\"");
}

}  // namespace
}  // namespace alloy::otelcol::switched_sheet_test
