// prometheus.budget as its users see it.
#include <random>

#include <doctest/doctest.h>
#include <fmt/format.h>

#include "components/prometheus/budget/limiter.h"
#include "components/prometheus/budget/testing/running_budget.h"
#include "signals/batch_target.h"

namespace alloy::prometheus::budget {
namespace {

using namespace sample_text;

// Notes for each histogram and timestamp how many parts have come.
struct PartCounter final : MetricsReceiver {
  explicit PartCounter(const SeriesStore& series_store) : store(series_store) {}
  Result<> receive(const MetricBatch& batch) override {
    for (const Sample& sample : batch.samples) {
      if (is_stale_marker(sample.value)) continue;
      series.insert(name_of(store, *sample.series));
      ++parts[std::string(store.label(*sample.series, "k"))][sample.timestamp_ms];
    }
    for (const Exemplar& exemplar : batch.exemplars)
      series.insert(name_of(store, *exemplar.series));
    exemplars += batch.exemplars.size();
    return {};
  }

  const SeriesStore& store;
  std::set<std::string> series;
  size_t exemplars = 0;
  std::map<std::string, std::map<int64_t, size_t>> parts;
};

}  // namespace

TEST_CASE_FIXTURE(RunningBudget, "prometheus.budget lets known series flow and drops new ones") {
  REQUIRE(update("max_series = 2\noverrides = {y = 1}").has_value());
  CHECK(passing("a,team=x b,team=x c,team=x") == "a,team=x b,team=x");
  CHECK(passing("c,team=x b,team=x a,team=y b,team=y a") == "a a,team=y b,team=x");
  CHECK(harness.metric("alloy_prometheus_budget_dropped_samples_total") == 3);

  REQUIRE(update("max_series = 0").has_value());
  CHECK(passing("a,team=x d,team=x") == "a,team=x");
  REQUIRE(update("max_series = 4", "zone").has_value());
  CHECK(passing("a,team=x e,team=z e,zone=1") == "a,team=x e,zone=1");
}

TEST_CASE_FIXTURE(RunningBudget, "prometheus.budget admits a histogram whole or not at all") {
  REQUIRE(update("max_series = 6").has_value());
  CHECK(passing("a h_bucket,le=1 h_bucket,le=2 h_count h_sum i_bucket,le=1 i_count") ==
        "a h_bucket,le=1 h_bucket,le=2 h_count h_sum");
}

TEST_CASE_FIXTURE(RunningBudget, "prometheus.budget lets no flood of buckets through") {
  REQUIRE(update("max_series = 10").has_value());
  harness.start();
  const BatchTargetScope scope(nullptr, nullptr, {.may_be_partial = true});
  std::string part;
  SUBCASE("of a histogram") { part = "m_bucket,le="; }
  SUBCASE("of a summary") { part = "m,quantile="; }
  for (int scrape = 0; scrape < 4; ++scrape, time_ms += 20'000) {
    for (int i = 0; i < 500; ++i) REQUIRE(passing(part + std::to_string(i)) == "");
    CHECK(harness.metric("alloy_prometheus_budget_series_over") > 0);
    CHECK(passing("h_count h_sum") == (scrape < 2 ? "" : "h_count h_sum"));
    pass(20s);
  }
}

TEST_CASE_FIXTURE(RunningBudget, "prometheus.budget drops the exemplars of refused series") {
  const auto backend = std::make_shared<PartCounter>(store);
  harness.variables().set("next", encapsulate<MetricsReceiver>(backend));
  REQUIRE(update("max_series = 1").has_value());
  const SeriesRef admitted = series_named(store, "a");
  const SeriesRef refused = series_named(store, "b");
  const SeriesRef unknown = series_named(store, "c");
  REQUIRE(send(*receiver_of(harness), store, time_ms, {{"a", 1}, {"b", 1}}).has_value());
  backend->series.clear();
  const Exemplar exemplars[] = {{admitted.get(), {}, 1, time_ms},
                                {refused.get(), {}, 1, time_ms},
                                {unknown.get(), {}, 1, time_ms}};
  REQUIRE(receiver_of(harness)->receive({.samples = {}, .exemplars = exemplars}).has_value());
  CHECK(backend->series == std::set<std::string>{"a"});
  CHECK(harness.metric("alloy_prometheus_budget_dropped_exemplars_total") == 2);
}

TEST_CASE_FIXTURE(RunningBudget, "an exemplar passes with the sample that admits its series") {
  const auto backend = std::make_shared<PartCounter>(store);
  harness.variables().set("next", encapsulate<MetricsReceiver>(backend));
  REQUIRE(update("max_series = 10").has_value());
  harness.start();
  const BatchTargetScope scope(nullptr, nullptr, {.may_be_partial = true});
  // The histogram is refused until its size is known, and its exemplar is older than that.
  const SeriesRef series[] = {series_named(store, "a"), series_named(store, "h_bucket,le=1")};
  const Exemplar exemplars[] = {{series[0].get(), {}, 1, time_ms},
                                {series[1].get(), {}, 1, time_ms}};
  for (size_t scrape = 0; scrape < 3; ++scrape, time_ms += 20'000) {
    const Sample samples[] = {{series[0].get(), time_ms, 1}, {series[1].get(), time_ms, 1}};
    REQUIRE(receiver_of(harness)->receive({.samples = samples, .exemplars = exemplars}));
    CHECK(std::exchange(backend->exemplars, 0) == (scrape < 2 ? 1 : 2));
    pass(20s);
  }
  CHECK(harness.metric("alloy_prometheus_budget_dropped_exemplars_total") == 2);
}

TEST_CASE("histograms from shards are whole at each timestamp, and never exceed a budget") {
  constexpr size_t histograms = 24;
  constexpr size_t shards = 4;
  const auto size_of = [](size_t histogram) { return 4 + histogram % 5 * 4; };
  for (const size_t limit : {15U, 100U, 200U, 280U, 5000U}) {
    for (const bool has_flood : {false, true}) {
      INFO("limit ", limit, ", flood ", has_flood);
      RunningBudget f;
      const auto backend = std::make_shared<PartCounter>(f.store);
      const auto excess = std::make_shared<PartCounter>(f.store);
      f.harness.variables().set("next", encapsulate<MetricsReceiver>(backend));
      f.harness.variables().set("excess", encapsulate<MetricsReceiver>(excess));
      REQUIRE(f.update(fmt::format("max_series = {}\noverflow_to = [excess]", limit)).has_value());
      f.harness.start();
      const BatchTargetScope scope(nullptr, nullptr, {.may_be_partial = true});
      std::mt19937 random(static_cast<unsigned>(limit));
      std::array<Values, shards> values;
      for (size_t k = 0; k < histograms; ++k) {
        for (size_t le = 0; le < size_of(k); ++le)
          values[random() % shards].emplace_back(fmt::format("h_bucket,k={},le={}", k, le), 1);
      }
      // A scrape comes every 6 s, and each shard is one scrape behind the one before it, or level.
      constexpr size_t scrapes = 14;
      for (size_t turn = 0; turn <= scrapes; ++turn) {
        for (size_t shard = 0; shard < shards; ++shard) {
          const auto scrape = static_cast<int64_t>(turn) - static_cast<int64_t>(shard % 2);
          Values sent = values[shard];
          if (has_flood) sent.emplace_back(fmt::format("flood,id={}-{}", turn, shard), 1);
          if (scrape >= 0 && std::cmp_less(scrape, scrapes))
            REQUIRE(sample_text::send(*receiver_of(f.harness), f.store, scrape * 6000, sent));
        }
        f.pass(6s);
      }
      CHECK(backend->series.size() <= limit);
      for (size_t k = 0; k < histograms; ++k) {
        const auto& passed = backend->parts[std::to_string(k)];
        for (const auto& [time_ms, parts] : passed) REQUIRE(parts == size_of(k));
        // Each scrape goes to one side, and what is still refused has no room.
        CHECK(passed.size() + excess->parts[std::to_string(k)].size() == scrapes);
        if (passed.empty()) CHECK(backend->series.size() + size_of(k) > limit);
        if (limit == 5000) CHECK(passed.size() == scrapes);
      }
    }
  }
}

TEST_CASE_FIXTURE(RunningBudget, "a flood can't take the places of parts that are still to come") {
  REQUIRE(update("max_series = 130").has_value());
  harness.start();
  const BatchTargetScope scope(nullptr, nullptr, {.may_be_partial = true});
  CHECK(passing("h_count") == "h_count");
  for (int i = 0; i < 200; ++i) passing("flood,id=" + std::to_string(i));
  pass(60s);
  CHECK(passing("h_sum late") == "h_sum");
  pass(2min);
  CHECK(passing("late") == "late");
}

TEST_CASE_FIXTURE(RunningBudget, "a new histogram of a known metric needs no more than its size") {
  REQUIRE(update("max_series = 200").has_value());
  harness.start();
  const BatchTargetScope scope(nullptr, nullptr, {.may_be_partial = true});
  CHECK(passing("h_count,k=old h_sum,k=old") == "h_count,k=old h_sum,k=old");
  pass(2min);
  for (int k = 0; k < 30; ++k) CHECK(passing("h_count,k=" + std::to_string(k)) != "");
}

TEST_CASE_FIXTURE(RunningBudget,
                  "a histogram that was first seen in the middle of a scrape stays whole") {
  REQUIRE(update("max_series = 2").has_value());
  harness.start();
  const BatchTargetScope scope(nullptr, nullptr, {.may_be_partial = true});
  for (int scrape = 0; scrape < 4; ++scrape, time_ms += 60'000) {
    CHECK(passing("h_count h_sum") == "");
    if (scrape > 0) CHECK(passing("h_bucket,le=1") == "");
    pass(60s);
  }
}

TEST_CASE_FIXTURE(RunningBudget,
                  "a refused sample from the far future doesn't lock histograms out") {
  REQUIRE(update("max_series = 1").has_value());
  harness.start();
  const BatchTargetScope scope(nullptr, nullptr, {.may_be_partial = true});
  time_ms = INT64_MAX;
  CHECK(passing("a") == "a");
  CHECK(passing("wild_count") == "");
  REQUIRE(update("max_series = 200").has_value());
  pass(11min);
  time_ms = to_unix_milliseconds(harness.clock().wall());
  CHECK(passing("h_count h_sum") == "h_count h_sum");
}

TEST_CASE_FIXTURE(RunningBudget, "prometheus.budget exempts only what a scrape says about itself") {
  REQUIRE(update("max_series = 0").has_value());
  CHECK(passing("up") == "");
  const SeriesRef up = series_named(store, "up");
  const SeriesRef scraped = series_named(store, "scrape_samples_scraped");
  const Sample reports[] = {{up.get(), time_ms, 1}, {scraped.get(), time_ms, 1}};
  const BatchTargetScope scope(nullptr, nullptr, {.reports = reports});
  CHECK(passing("up,id=1 up,relabelled=1 scrape_samples_scraped") ==
        "scrape_samples_scraped up,relabelled=1");
}

TEST_CASE_FIXTURE(RunningBudget,
                  "prometheus.budget keeps a place for as long as its series is billed") {
  REQUIRE(update("max_series = 1").has_value());
  harness.start();
  CHECK(passing("a b") == "a");
  CHECK(passing("a b c", stale_marker()) == "a");
  pass(19min);
  CHECK(passing("b a") == "a");
  pass(21min);
  CHECK(store.size() == 0);
  CHECK(passing("b a") == "b");
}

TEST_CASE_FIXTURE(RunningBudget, "a full budget takes the results that replace its series") {
  bool has_new_rules = true;
  const auto results = [&](const std::string& names, double value = 1) {
    const BatchTargetScope scope(nullptr, nullptr,
                                 {.is_aggregated = true, .has_new_rules = has_new_rules});
    return passing(names, value);
  };
  REQUIRE(update("max_series = 4").has_value());
  REQUIRE(passing("a,pod=1 a,pod=2 b,pod=1 c") == "a,pod=1 a,pod=2 b,pod=1 c");
  CHECK(results("a") == "");
  passing("a,pod=1 a,pod=2 b,pod=1", stale_marker());
  CHECK(passing("a,pod=3") == "");
  has_new_rules = false;
  CHECK(results("a") == "");
  has_new_rules = true;
  CHECK(results("a,zone=1 a,zone=2") == "a,zone=1 a,zone=2");
  CHECK(results("b,zone=1 b,zone=2") == "b,zone=1");
  // Results are replaced too, but those that come and go can only double a budget.
  results("a,zone=1 a,zone=2 b,zone=1", stale_marker());
  CHECK(results("a b") == "a");
  CHECK(passing("a,pod=1 c") == "a,pod=1 c");
}

TEST_CASE_FIXTURE(RunningBudget, "a budget tells an aggregation which series the writer has had") {
  struct Writer final : MetricsReceiver, remote_write::KnowsActiveSeries {
    Result<> receive(const MetricBatch&) override { return {}; }
    bool is_active(const Series& series) override { return &series == sent; }
    const Series* sent = nullptr;
  };
  const SeriesRef sent = series_named(store, "sent");
  const auto writer = std::make_shared<Writer>();
  writer->sent = sent.get();
  harness.variables().set("next", encapsulate<MetricsReceiver>(writer));
  REQUIRE(update("max_series = 4").has_value());
  const std::vector<MetricsReceiverPointer> budget = {receiver_of(harness)};
  CHECK(remote_write::is_active_in(budget, *sent));
  CHECK_FALSE(remote_write::is_active_in(budget, *series_named(store, "other")));
}

TEST_CASE_FIXTURE(RunningBudget, "prometheus.budget names the metric and the label that overflow") {
  REQUIRE(update("max_series = 0").has_value());
  passing("quiet flood,a=1,id=1 flood,a=1,id=2 flood,a=2,id=3 other");
  CHECK(harness.shown_debug_info().contains(R"("value":"flood")"));
  CHECK(harness.shown_debug_info().contains(R"("value":"id")"));
}

TEST_CASE_FIXTURE(RunningBudget,
                  "the places in a budget survive a restart, and the flood comes first") {
  const auto admits = [&](Ledger& ledger, std::string_view name, SteadyTime now) {
    const SeriesRef series = series_named(store, name);
    ledger.note_sample(*series, 0, now);
    ledger.admit_noted(now);
    return !ledger.is_refused(*series);
  };
  const auto restores = [](Ledger& ledger, std::string_view places, SteadyTime now) {
    const Ledger::Stored text{places, now};
    return ledger.restore({&text, 1});
  };
  const SteadyTime now = harness.clock().steady();
  Ledger before(store);
  Ledger after(store);
  std::string label;
  SUBCASE("with the same label") { label = "team"; }
  SUBCASE("with another label") { label = "job"; }
  before.set_limits({.label = "team", .series_max = 2, .overrides = {}});
  after.set_limits({.label = label, .series_max = 2, .overrides = {}});
  for (const char* name : {"known", "gone"}) REQUIRE(admits(before, name, now));
  const std::string places = before.places(now);
  REQUIRE(restores(after, places, now + 1h));
  CHECK_FALSE(admits(after, "flood", now + 1h));
  Ledger third(store);
  third.set_limits({.label = label, .series_max = 2, .overrides = {}});
  REQUIRE(restores(third, after.places(now + 1h), now + 1h));
  CHECK_FALSE(admits(third, "flood", now + 1h));
  CHECK(admits(after, "known", now + 70min));
  after.release_idle(now + 65min, now + 85min);
  CHECK(admits(after, "flood", now + 85min));
  CHECK_FALSE(restores(third, places.substr(0, places.size() - 1), now));
}

TEST_CASE_FIXTURE(RunningBudget, "a scraped histogram never exceeds a budget") {
  REQUIRE(update("max_series = 2").has_value());
  const SeriesRef up = series_named(store, "up");
  const Sample report{up.get(), time_ms, 1};
  const BatchTargetScope scope(nullptr, nullptr, {.reports = {&report, 1}});
  CHECK(passing("h_bucket,le=1 h_count h_sum s_count s_sum up") == "s_count s_sum up");
  REQUIRE(update("max_series = 10").has_value());
  std::string buckets;
  for (int i = 0; i < 500; ++i) buckets += fmt::format("m_bucket,le={} ", i);
  CHECK(passing(buckets + "up") == "up");
}

TEST_CASE_FIXTURE(RunningBudget, "a series goes to overflow_to until it gets a place") {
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

TEST_CASE_FIXTURE(RunningBudget, "a series that gets its place by a restart leaves the overflow") {
  REQUIRE(update("max_series = 1").has_value());
  harness.start();
  CHECK(passing("a b") == "a");
  harness.stop();
  RunningBudget next_run;
  std::filesystem::copy(harness.make_options().data_path,
                        next_run.harness.make_options().data_path);
  const auto excess = std::make_shared<sample_text::Recorder>(next_run.store);
  next_run.harness.variables().set("excess", encapsulate<MetricsReceiver>(excess));
  REQUIRE(next_run.update("max_series = 2\noverflow_to = [excess]").has_value());
  CHECK(next_run.passing("a b") == "a b");
  CHECK(excess->take() == Texts{{"b", "stale"}});
}

TEST_CASE_FIXTURE(RunningBudget,
                  "a restart that enforces a budget ends the series that have passed") {
  REQUIRE(update("max_series = 1\nenforce = false").has_value());
  harness.start();
  CHECK(passing("a b") == "a b");
  SUBCASE("after a stop") { harness.stop(); }
  SUBCASE("after a crash") {}
  RunningBudget later;
  std::filesystem::copy(harness.make_options().data_path, later.harness.make_options().data_path);
  REQUIRE(later.update("max_series = 1").has_value());
  const BatchTargetScope scope(nullptr, nullptr, {.scrape_interval = 1min});
  REQUIRE(send(*receiver_of(later.harness), later.store, 2000, {{"a", 1}, {"b", 1}}));
  CHECK(later.next->take() == Texts{{"a", "1"}, {"b", "stale"}});
  later.harness.clock().advance(2min);
  CHECK(later.passing("a c") == "a");
}

TEST_CASE_FIXTURE(RunningBudget, "the replicas of a series share a place") {
  const std::string named = "\nreplica_label = \"__replica__\"";
  REQUIRE(update("max_series = 2" + named).has_value());
  harness.start();
  const auto of = [](std::string_view replica, std::string_view names) {
    std::string series;
    for (const std::string_view name : split(names, ' '))
      series +=
          fmt::format("{}{},__replica__={},cluster=x", series.empty() ? "" : " ", name, replica);
    return series;
  };
  CHECK(passing(of("1", "a b c")) == of("1", "a b"));
  CHECK(passing(of("2", "c b a")) == of("2", "a b"));
  SUBCASE("unless the backend can't deduplicate them") {
    CHECK(passing("a,__replica__=2 a,__replica__=2,cluster=y") == "");
    REQUIRE(update("max_series = 4").has_value());
    CHECK(passing(of("3", "a")) == "");
  }
  SUBCASE("but not without a limit") {
    for (int replica = 3; replica < 12; ++replica)
      CHECK(passing(of(std::to_string(replica), "a")).empty() == (replica > 8));
  }
  SUBCASE("until the last one has ended") {
    pass(15min);
    CHECK(passing(of("2", "a")) == of("2", "a"));
    pass(10min);
    CHECK(passing("c d") == "c");
  }
  SUBCASE("and one keeps it if a restart removes the label") {
    harness.stop();
    RunningBudget next_run;
    std::filesystem::copy(harness.make_options().data_path,
                          next_run.harness.make_options().data_path);
    REQUIRE(next_run.update("max_series = 2").has_value());
    CHECK(next_run.passing(of("2", "c b a")) == of("2", "a b"));
    CHECK(next_run.passing(of("1", "a b")) == "");
  }
  SUBCASE("also after a restart") {
    harness.stop();
    RunningBudget next_run;
    std::filesystem::copy(harness.make_options().data_path,
                          next_run.harness.make_options().data_path);
    REQUIRE(next_run.update("max_series = 3" + named).has_value());
    CHECK(next_run.passing(of("2", "d c b a")) == of("2", "a b d"));
    CHECK(next_run.passing(of("1", "a b c d")) == of("1", "a b d"));
  }
}

TEST_CASE_FIXTURE(RunningBudget, "replicas give up their own places once their label is named") {
  const std::string pair = "a,r=1,site=x a,r=2,site=x";
  const std::string named = "max_series = 2\nreplica_label = \"r\"\ncluster_label = \"site\"";
  REQUIRE(update("max_series = 2").has_value());
  harness.start();
  CHECK(passing(pair + " b") == pair);
  harness.stop();
  RunningBudget next_run;
  std::filesystem::copy(harness.make_options().data_path,
                        next_run.harness.make_options().data_path);
  SUBCASE("by a restart") {}
  SUBCASE("by a reload") {
    REQUIRE(next_run.update("max_series = 2").has_value());
    CHECK(next_run.passing(pair) == pair);
  }
  REQUIRE(next_run.update(named).has_value());
  CHECK(next_run.passing(pair + " b c") == pair + " b");
}

TEST_CASE_FIXTURE(RunningBudget,
                  "a pushed histogram of a pair needs its places once, and stays whole") {
  REQUIRE(update("max_series = 3\nreplica_label = \"r\"\ncluster_label = \"k\"").has_value());
  harness.start();
  const BatchTargetScope scope(nullptr, nullptr, {.may_be_partial = true});
  for (int scrape = 0; scrape < 4; ++scrape) {
    for (const int replica : {1, 2}) {
      time_ms += 10'000;
      for (const std::string_view name : {"h_bucket", "h_count", "h_sum"})
        CHECK(passing(fmt::format("{},k=x,r={}", name, replica)).empty() ==
              (scrape == 0 || (scrape == 1 && replica == 1)));
      pass(10s);
    }
  }
}

TEST_CASE_FIXTURE(RunningBudget, "prometheus.budget can count without enforcing") {
  REQUIRE(update("max_series = 1\nenforce = false").has_value());
  const SeriesRef kept = series_named(store, "b");
  CHECK(passing("a b") == "a b");
  CHECK(harness.metric("alloy_prometheus_budget_dropped_samples_total") == 0);
  CHECK(harness.shown_debug_info().contains(
      R"("name":"series_over","type":"attr","value":{"type":"number","value":1})"));
}

TEST_CASE_FIXTURE(RunningBudget, "a series ends on its former way when enforce is switched") {
  const auto excess = std::make_shared<sample_text::Recorder>(store);
  harness.variables().set("excess", encapsulate<MetricsReceiver>(excess));
  const SeriesRef kept = series_named(store, "b");
  const auto send_with = [&](std::string_view enforce) {
    REQUIRE(update(fmt::format("max_series = 1\noverflow_to = [excess]\nenforce = {}", enforce)));
    REQUIRE(send(*receiver_of(harness), store, time_ms += 1000, {{"a", 1}, {"b", 1}}));
    return std::pair(next->take(), excess->take());
  };
  CHECK(send_with("false") == std::pair(Texts{{"a", "1"}, {"b", "1"}}, Texts{}));
  CHECK(send_with("true") == std::pair(Texts{{"a", "1"}, {"b", "stale"}}, Texts{{"b", "1"}}));
  CHECK(send_with("true") == std::pair(Texts{{"a", "1"}}, Texts{{"b", "1"}}));
  CHECK(send_with("false") == std::pair(Texts{{"a", "1"}, {"b", "1"}}, Texts{{"b", "stale"}}));
}

TEST_CASE_FIXTURE(RunningBudget, "prometheus.budget refuses limits that make no sense") {
  CHECK_FALSE(update("max_series = -1").has_value());
  CHECK_FALSE(update("max_series = 1\noverrides = {a = -1}").has_value());
  CHECK_FALSE(update("max_series = 1", "le").has_value());
}

}  // namespace alloy::prometheus::budget
