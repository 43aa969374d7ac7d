// prometheus.budget as its users see it.
#include <doctest/doctest.h>

#include "components/prometheus/budget/ledger.h"
#include "components/prometheus/shared/testing/sample_text.h"
#include "signals/batch_target.h"

namespace alloy {

extern const ComponentType prometheus_budget;

namespace prometheus::budget {
namespace {

using namespace sample_text;

struct Fixture {
  SeriesStore store;
  std::shared_ptr<sample_text::Recorder> next = std::make_shared<sample_text::Recorder>(store);
  ComponentHarness harness{prometheus_budget};
  int64_t time_ms = 1000;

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
    CHECK(sample_text::send(*receiver_of(harness), store, time_ms, values).has_value());
    std::string passed;
    for (const auto& [name, text] : next->take()) passed += (passed.empty() ? "" : " ") + name;
    return passed;
  }
};

}  // namespace

TEST_CASE_FIXTURE(Fixture, "prometheus.budget lets known series flow and drops new ones") {
  REQUIRE(update("max_series = 2\noverrides = {y = 1}").has_value());
  CHECK(passing("a,team=x b,team=x c,team=x") == "a,team=x b,team=x");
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

TEST_CASE_FIXTURE(Fixture, "prometheus.budget admits only so many parts with the first one") {
  REQUIRE(update("max_series = 2").has_value());
  std::string buckets = "m_bucket,le=0";
  for (int i = 1; i < 500; ++i) buckets += " m_bucket,le=" + std::to_string(i);
  CHECK(passing(buckets) == "");
  CHECK(passing("h_bucket,le=1 h_bucket,le=2") == "h_bucket,le=1 h_bucket,le=2");
  CHECK(passing("h_count") == "h_count");
  time_ms += 1000;
  CHECK(passing("h_bucket,le=1 h_bucket,le=3") == "h_bucket,le=1");

  REQUIRE(update("max_series = 4").has_value());
  int64_t passed = 0;
  for (int i = 0; i < 500; ++i)
    passed += passing("s,quantile=" + std::to_string(i)).empty() ? 0 : 1;
  CHECK(passed == 1 + parts_over_max);
}

TEST_CASE_FIXTURE(Fixture, "prometheus.budget exempts only what a scrape says about itself") {
  REQUIRE(update("max_series = 0").has_value());
  CHECK(passing("up") == "");
  const SeriesRef up = series_named(store, "up");
  const SeriesRef scraped = series_named(store, "scrape_samples_scraped");
  const Sample reports[] = {{up.get(), time_ms, 1}, {scraped.get(), time_ms, 1}};
  const BatchTargetScope scope(nullptr, nullptr, {.reports = reports});
  CHECK(passing("up,id=1 up,relabelled=1 scrape_samples_scraped") ==
        "scrape_samples_scraped up,relabelled=1");
}

TEST_CASE_FIXTURE(Fixture, "prometheus.budget keeps a place for as long as its series is billed") {
  REQUIRE(update("max_series = 1").has_value());
  harness.start();
  const auto pass = [&](Duration time) {
    const auto sleeps = [&] { return harness.clock().sleepers() == 1; };
    REQUIRE(harness.wait_until(sleeps));
    harness.clock().advance(time);
    REQUIRE(harness.wait_until(sleeps));
  };
  CHECK(passing("a b") == "a");
  CHECK(passing("a b c", stale_marker()) == "a");
  pass(19min);
  CHECK(passing("b a") == "a");
  pass(21min);
  CHECK(store.size() == 0);
  CHECK(passing("b a") == "b");
}

TEST_CASE_FIXTURE(Fixture, "prometheus.budget names the metric and the label that overflow") {
  REQUIRE(update("max_series = 0").has_value());
  passing("quiet flood,a=1,id=1 flood,a=1,id=2 flood,a=2,id=3 other");
  CHECK(harness.shown_debug_info().contains(R"("value":"flood")"));
  CHECK(harness.shown_debug_info().contains(R"("value":"id")"));
}

TEST_CASE_FIXTURE(Fixture, "the places in a budget survive a restart, and the flood comes first") {
  const auto admits = [&](Ledger& ledger, std::string_view name, SteadyTime now) {
    const SeriesRef series = series_named(store, name);
    ledger.note_sample(*series, 0, now);
    ledger.admit_noted(now);
    return !ledger.is_refused(*series);
  };
  const SteadyTime now = harness.clock().steady();
  Ledger before(store);
  Ledger after(store);
  for (Ledger* ledger : {&before, &after})
    ledger->set_limits({.label = "team", .series_max = 2, .overrides = {}});
  for (const char* name : {"known", "gone"}) REQUIRE(admits(before, name, now));
  const std::string places = before.places(now);
  REQUIRE(after.restore(places, now + 1h));
  CHECK_FALSE(admits(after, "flood", now + 1h));
  CHECK(admits(after, "known", now + 70min));
  after.release_idle(now + 65min);
  CHECK(admits(after, "flood", now + 85min));
  CHECK_FALSE(Ledger(store).restore(places.substr(0, places.size() - 1), now));
}

TEST_CASE_FIXTURE(Fixture, "a scraped histogram never exceeds a budget") {
  REQUIRE(update("max_series = 2").has_value());
  const SeriesRef up = series_named(store, "up");
  const Sample report{up.get(), time_ms, 1};
  const BatchTargetScope scope(nullptr, nullptr, {.reports = {&report, 1}});
  CHECK(passing("h_bucket,le=1 h_count h_sum s_count s_sum up") == "s_count s_sum up");
}

TEST_CASE_FIXTURE(Fixture, "a series goes to overflow_to until it gets a place") {
  const auto excess = std::make_shared<sample_text::Recorder>(store);
  harness.variables().set("excess", encapsulate<MetricsReceiver>(excess));
  REQUIRE(update("max_series = 1\noverflow_to = [excess]").has_value());
  CHECK(passing("a b c") == "a");
  CHECK(excess->take() == Texts{{"b", "1"}, {"c", "1"}});
  REQUIRE(update("max_series = 2\noverflow_to = [excess]").has_value());
  CHECK(passing("a b c s,quantile=1 s_created") == "a b");
  CHECK(excess->take() == Texts{{"b", "stale"}, {"c", "1"}});
  CHECK(harness.metric("alloy_prometheus_budget_dropped_samples_total") == 2);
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
