// prometheus.budget as its users see it.
#include <doctest/doctest.h>

#include "components/prometheus/shared/testing/sample_text.h"

namespace alloy {

extern const ComponentType prometheus_budget;

namespace prometheus::budget {
namespace {

using namespace sample_text;

struct Fixture {
  SeriesStore store;
  std::shared_ptr<sample_text::Recorder> next = std::make_shared<sample_text::Recorder>(store);
  ComponentHarness harness{prometheus_budget};

  Fixture() {
    harness.services().add<SeriesStore>(store);
    harness.variables().set("next", encapsulate<MetricsReceiver>(next));
  }
  Result<> update(const std::string& more, const std::string& label = "team") {
    return harness.update("forward_to = [next]\nlabel = \"" + label + "\"\n" + more);
  }
  // Returns the names of the series that pass.
  std::string passing(const std::string& names, double value = 1) {
    Values values;
    for (const std::string_view name : split(names, ' ')) values.emplace_back(name, value);
    CHECK(sample_text::send(*receiver_of(harness), store, 1000, values).has_value());
    std::string passed;
    for (const auto& [name, text] : next->take()) passed += (passed.empty() ? "" : " ") + name;
    return passed;
  }
};

}  // namespace

TEST_CASE_FIXTURE(Fixture, "prometheus.budget lets known series flow and drops new ones") {
  REQUIRE(update("max_series = 2\noverrides = {y = 1}").has_value());
  CHECK(passing("a,team=x b,team=x c,team=x up,team=x") == "a,team=x b,team=x up,team=x");
  CHECK(passing("c,team=x b,team=x a,team=y b,team=y a") == "a a,team=y b,team=x");
  CHECK(harness.metric("alloy_prometheus_budget_dropped_samples_total") == 3);

  REQUIRE(update("max_series = 0").has_value());
  CHECK(passing("a,team=x d,team=x") == "a,team=x");
  REQUIRE(update("max_series = 4", "zone").has_value());
  CHECK(passing("a,team=x e,team=z e,zone=1") == "a,team=x e,zone=1");
}

TEST_CASE_FIXTURE(Fixture, "prometheus.budget admits a histogram whole or not at all") {
  REQUIRE(update("max_series = 2").has_value());
  CHECK(passing("a h_bucket,le=1 h_bucket,le=2 h_count h_sum i_bucket,le=1 i_count") ==
        "a h_bucket,le=1 h_bucket,le=2 h_count h_sum");
}

TEST_CASE_FIXTURE(Fixture, "prometheus.budget frees the places of series that end or are idle") {
  REQUIRE(update("max_series = 1").has_value());
  harness.start();
  SeriesRef scraped = series_named(store, "b");  // A scrape keeps a series until it has ended.
  CHECK(passing("a b") == "a");
  CHECK(passing("a b", stale_marker()) == "a");
  scraped = {};
  CHECK(passing("b a") == "b");
  REQUIRE(harness.wait_until([&] { return harness.clock().sleepers() == 1; }));
  harness.clock().advance(6min);
  REQUIRE(harness.wait_until([&] { return store.size() == 0; }));
  CHECK(passing("a b") == "a");
}

TEST_CASE_FIXTURE(Fixture, "prometheus.budget can count without enforcing") {
  REQUIRE(update("max_series = 1\nenforce = false").has_value());
  const SeriesRef kept = series_named(store, "b");
  CHECK(passing("a b") == "a b");
  CHECK(harness.metric("alloy_prometheus_budget_dropped_samples_total") == 0);
  CHECK(harness.shown_debug_info().contains(
      R"("name":"series_over","type":"attr","value":{"type":"number","value":1})"));
}

TEST_CASE_FIXTURE(Fixture, "prometheus.budget refuses limits that make no sense") {
  CHECK_FALSE(update("max_series = -1").has_value());
  CHECK_FALSE(update("max_series = 1\noverrides = {a = -1}").has_value());
  CHECK_FALSE(update("max_series = 1", "le").has_value());
}

}  // namespace prometheus::budget
}  // namespace alloy
