// prometheus.aggregate as its users see it.
#include <doctest/doctest.h>

#include "base/memory/memory_budget.h"
#include "base/system/private_storage.h"
#include "base/testing/large_test.h"
#include "components/prometheus/aggregate/state_file.h"
#include "components/prometheus/shared/testing/sample_text.h"
#include "services/unowned_mark.h"
#include "signals/batch_target.h"

namespace alloy {

extern const ComponentType prometheus_aggregate;
extern const ComponentType prometheus_budget;

namespace prometheus::aggregate {
namespace {

using namespace sample_text;

struct Fixture {
  SeriesStore store;
  std::atomic<uint64_t> used_bytes = 0;
  ManualClock memory_clock;
  MemoryBudget memory{1'000'000, memory_clock, [this] { return used_bytes.load(); }};
  std::shared_ptr<sample_text::Recorder> next = std::make_shared<sample_text::Recorder>(store);
  ComponentHarness harness{prometheus_aggregate};
  int64_t time_ms = to_unix_milliseconds(harness.clock().wall());

  Fixture() {
    harness.services().add<SeriesStore>(store);
    harness.services().add<MemoryBudget>(memory);
    harness.variables().set("next", encapsulate<MetricsReceiver>(next));
  }
  Result<> update(const std::string& rule, const std::string& more = "") {
    return harness.update("forward_to = [next]\n" + more + "\nrule {\n" + rule + "\n}");
  }
  void start(const std::string& rule = "", const std::string& more = "") {
    REQUIRE(update("match = `{pod!=\"\"}`\nwithout = [\"pod\"]\n" + rule, more).has_value());
    harness.start();
    // Otherwise the start of the component's task would race with the first scrapes.
    REQUIRE(harness.wait_until([this] { return harness.clock().sleepers() == 1; }));
  }
  void receive(const MetricBatch& batch) {
    CHECK(receiver_of(harness)->receive(batch).has_value());
  }
  void scrape(const Values& values) {
    CHECK(sample_text::send(*receiver_of(harness), store, time_ms += 1000, values).has_value());
  }
  // The counts are those of the buckets from index 1 on.
  void scrape(std::string_view name, int32_t schema, const std::vector<int64_t>& counts) {
    NativeHistogram histogram;
    histogram.schema = schema;
    histogram.positive_spans = {{1, static_cast<uint32_t>(counts.size())}};
    int64_t last = 0;
    for (const int64_t count : counts) {
      histogram.positive_deltas.push_back(count - std::exchange(last, count));
      histogram.count += static_cast<uint64_t>(count);
    }
    const SeriesRef series = series_named(store, name);
    const HistogramSample sample{series.get(), time_ms += 1000, &histogram};
    receive({.histograms = {&sample, 1}});
  }
  // Returns the last value of each series. The samples after it are dated from its end on.
  Texts next_interval() {
    // The component sleeps again after the results are saved and sent, however slow the disk is.
    const auto sleeps = [this] { return harness.clock().sleepers() == 1; };
    for (int second = 0; second < 60; ++second) {
      REQUIRE(harness.wait_until(sleeps));
      harness.clock().advance(1s);
    }
    REQUIRE(harness.wait_until(sleeps));
    time_ms = to_unix_milliseconds(harness.clock().wall());
    return next->take();
  }
};

// The results go to a budget that the raw series have filled until half a minute ago.
struct BeforeFullBudget : Fixture {
  ComponentHarness limit{prometheus_budget};
  const Values raw = {{"g,pod=a", 1}, {"g,pod=b", 2}};

  BeforeFullBudget() {
    limit.services().add<SeriesStore>(store);
    limit.variables().set("next", encapsulate<MetricsReceiver>(next));
    REQUIRE(limit.update("forward_to = [next]\nlabel = `team`\nmax_series = 2").has_value());
    harness.variables().set("next", encapsulate<MetricsReceiver>(receiver_of(limit)));
    for (const auto pause : {15s, 30s}) {
      REQUIRE(sample_text::send(*receiver_of(limit), store, time_ms, raw).has_value());
      limit.clock().advance(pause);
    }
    next->take();
  }
  ~BeforeFullBudget() { harness.stop(); }

  bool passes_result() {
    scrape(raw);
    return next_interval().contains("g") || next_interval().contains("g");
  }
};

}  // namespace

TEST_CASE_FIXTURE(Fixture,
                  "prometheus.aggregate adds increases and last values, under their name") {
  start();
  scrape({{"c_total,pod=a", 100}, {"c_total,pod=b", 50}, {"g,pod=a", 1}, {"other", 7}});
  CHECK(next->take() == Texts{{"other", "7"}});
  scrape({{"c_total,pod=a", 110}, {"c_total,pod=b", 3}, {"g,pod=a", 2}, {"g,pod=b", 5}});
  CHECK(next_interval() == Texts{{"c_total", "13"}, {"g", "7"}});
  CHECK(harness.metric("alloy_prometheus_aggregate_replaced_samples_total") == 7);
}

TEST_CASE_FIXTURE(Fixture, "prometheus.aggregate ends a result, and then forgets its series") {
  start();
  scrape({{"c_total,pod=a", 1}, {"g,pod=a", 1}});
  CHECK(next_interval() == Texts{{"c_total", "0"}, {"g", "1"}});
  scrape({{"c_total,pod=a", stale_marker()}, {"g,pod=a", stale_marker()}});
  CHECK(next_interval() == Texts{{"c_total", "stale"}, {"g", "stale"}});
  for (int i = 0; i < 5; ++i) CHECK(next_interval().empty());
  CHECK(store.size() == 0);
}

TEST_CASE_FIXTURE(Fixture, "prometheus.aggregate computes other outputs, and can keep its input") {
  start(R"(outputs = ["sum", "min", "max", "average", "count"]
           quantiles = [0.75]
           prefix = "all:"
           keep_input = true)");
  scrape({{"g,pod=a", 1}, {"g,pod=b", 2}, {"g,pod=c", 6}});
  CHECK(next->take().size() == 3);
  CHECK(next_interval() == Texts{{"all:g", "9"},
                                 {"all:g:min", "1"},
                                 {"all:g:max", "6"},
                                 {"all:g:average", "3"},
                                 {"all:g:count", "3"},
                                 {"all:g:quantile,quantile=0.75", "4"}});
}

TEST_CASE_FIXTURE(Fixture, "prometheus.aggregate keeps buckets apart and passes quantiles on") {
  REQUIRE(update("match = `{job=\"j\"}`\nby = []").has_value());
  harness.start();
  scrape({{"h_bucket,job=j,le=1", 1}, {"h_bucket,job=j,le=2", 1}});
  scrape({{"h_bucket,job=j,le=1", 2}, {"h_bucket,job=j,le=2", 4}, {"s,job=j,quantile=0.5", 8}});
  CHECK(next_interval() ==
        Texts{{"h_bucket,le=1", "1"}, {"h_bucket,le=2", "3"}, {"s,job=j,quantile=0.5", "8"}});
}

TEST_CASE_FIXTURE(Fixture, "prometheus.aggregate trusts metadata more than the name") {
  start();
  const SeriesRef series = series_named(store, "thread_count,pod=a");
  const SeriesMetadata metadata{series.get(), {.type = FamilyType::gauge}};
  receive({.metadata = {&metadata, 1}});
  scrape({{"thread_count,pod=a", 9}, {"faults,__type__=counter,pod=a", 9}});
  CHECK(next_interval() == Texts{{"thread_count", "9"}, {"faults,__type__=counter", "0"}});
}

TEST_CASE_FIXTURE(Fixture, "prometheus.aggregate takes the types that a scraped target declares") {
  start("prefix = \"all:\"");
  DeclaredTypes types;
  types.add("thread_count", FamilyType::gauge);
  types.add("faults", FamilyType::counter);
  const BatchTargetScope scope(nullptr, &types);
  scrape({{"thread_count,pod=a", 9}, {"faults,pod=a", 9}});
  CHECK(next_interval() == Texts{{"all:thread_count", "9"}, {"all:faults", "0"}});
}

TEST_CASE_FIXTURE(Fixture, "prometheus.aggregate counts a first sample if its series just began") {
  start();
  time_ms += 10'000;
  for (const auto& [name, age_ms] :
       {std::pair{"c_total,pod=new", 5'000},  //
        std::pair{"c_total,pod=new", 6'000}, std::pair{"c_total,pod=old", 900'000}}) {
    const SeriesRef series = series_named(store, name);
    const Sample sample{series.get(), time_ms += 1000, 7};
    const CreatedTimestamp created{series.get(), time_ms - age_ms, time_ms};
    receive({.samples = {&sample, 1}, .created = {&created, 1}});
  }
  CHECK(next_interval() == Texts{{"c_total", "7"}});
}

TEST_CASE_FIXTURE(Fixture, "prometheus.aggregate merges native histograms of different schemas") {
  start();
  scrape("h,pod=a", 1, {5, 5, 5});
  scrape("h,pod=b", 0, {9});
  scrape("h,pod=a", 1, {6, 7, 8});  // At schema 0, the increase is 3 and 3.
  scrape("h,pod=b", 0, {2, 8});     // One bucket has fallen, so this is a reset.
  CHECK(next_interval().empty());
  const auto sent = next->take_histograms();
  REQUIRE(sent.size() == 2);
  CHECK(sent[0].count == 0);
  CHECK(find_problem(sent[1]) == "");
  CHECK(sent[1].schema == 0);
  CHECK(sent[1].positive_spans == std::vector<BucketSpan>{{1, 2}});
  CHECK(sent[1].positive_deltas == std::vector<int64_t>{5, 6});
}

TEST_CASE_FIXTURE(Fixture, "prometheus.aggregate goes on with its totals when a rule is edited") {
  start("outputs = [\"sum\", \"max\"]");
  const SeriesRef scraped = series_named(store, "g,pod=a");  // A scrape keeps its series.
  scrape({{"c_total,pod=a", 1}, {"g,pod=a", 1}});
  scrape({{"c_total,pod=a", 3}});
  CHECK(next_interval().at("c_total") == "2");
  REQUIRE(update("match = \"c_total\"\nby = []").has_value());
  scrape({{"c_total,pod=a", 4}, {"g,pod=a", 1}});
  CHECK(next->take() == Texts{{"g,pod=a", "1"}});
  CHECK(next_interval() ==
        Texts{{"c_total", "3"}, {"c_total:max", "stale"}, {"g", "stale"}, {"g:max", "stale"}});
}

TEST_CASE_FIXTURE(Fixture, "prometheus.aggregate ends the former place of a series at a reload") {
  const auto match = [&](const std::string& selector) {
    REQUIRE(update("match = `" + selector + "`\nwithout = [\"pod\"]").has_value());
  };
  const Values values = {{"g,pod=a", 1}, {"g,pod=b", 2}, {"g,pod=c", 4}};
  std::vector<SeriesRef> scraped;
  for (const auto& [name, value] : values) scraped.push_back(series_named(store, name));
  match(R"(g{pod!="a"})");
  harness.start();
  scrape(values);
  CHECK(next_interval() == Texts{{"g", "6"}, {"g,pod=a", "1"}});
  match(R"(g{pod!="c"})");
  scrape(values);
  CHECK(next->take() == Texts{{"g,pod=a", "stale"}, {"g,pod=c", "4"}});
  CHECK(next_interval().empty());  // The next sample of b is due before the interval ends.
  CHECK(next_interval() == Texts{{"g", "3"}});
}

TEST_CASE_FIXTURE(Fixture, "prometheus.aggregate ends a gauge that has passed before a restart") {
  const auto scrape_in = [](Fixture& run, const Values& values) {
    const SeriesRef up = series_named(run.store, "up");
    const Sample report{up.get(), run.time_ms + 1000, 1};
    const BatchTargetScope scope(nullptr, nullptr,
                                 {.reports = {&report, 1}, .scrape_interval = 50s});
    run.scrape(values);
  };
  REQUIRE(update("match = \"other\"\nwithout = [\"pod\"]").has_value());
  harness.start();
  scrape_in(*this, {{"g,pod=a", 1}});
  harness.stop();
  Fixture next_run;
  std::filesystem::copy(harness.make_options().data_path,
                        next_run.harness.make_options().data_path);
  next_run.start();
  scrape_in(next_run, {{"g,pod=a", 1}, {"g,pod=new", 2}});
  Texts sent = next_run.next_interval();
  sent.merge(next_run.next_interval());
  CHECK(sent["g,pod=a"] == "stale");
  CHECK_FALSE(sent.contains("g,pod=new"));
}

TEST_CASE_FIXTURE(BeforeFullBudget, "a full budget takes the results of a new aggregation") {
  start();
  SUBCASE("that gets the series at once") {}
  SUBCASE("that gets them by a later reload") {
    for (int i = 0; i < 6; ++i) next_interval();
  }
  CHECK(passes_result());
}

TEST_CASE_FIXTURE(BeforeFullBudget,
                  "after a restart only results of new rules exceed a budget" * large_test()) {
  const std::filesystem::path folder = harness.make_options().data_path;
  const auto run_before = [&](int minutes, const std::string& rule) {
    Fixture former;
    former.start(rule);
    for (int i = 0; i < minutes; ++i) {
      former.scrape({{"other,pod=a", 1}});
      former.next_interval();
    }
    former.harness.stop();
    std::filesystem::copy(former.harness.make_options().data_path, folder);
    harness.clock().advance(minutes * 1min);
    time_ms = to_unix_milliseconds(harness.clock().wall());
  };
  bool is_new = true;
  SUBCASE("other rules") { run_before(7, "type = `gauge`"); }
  SUBCASE("rules that came just before it") { run_before(1, ""); }
  SUBCASE("a component that has been missing") {
    run_before(7, "");
    REQUIRE(replace_private_file((folder / unowned_mark).string(), "").has_value());
  }
  SUBCASE("the same rules") {
    run_before(7, "");
    is_new = false;
  }
  SUBCASE("totals of an earlier release") {
    run_before(1, "");
    REQUIRE(std::filesystem::remove(folder / "rules"));
    is_new = false;
  }
  start();
  CHECK(passes_result() == is_new);
}

TEST_CASE_FIXTURE(Fixture, "prometheus.aggregate says when a result has two writers") {
  SUBCASE("a series that passes") {
    start();
    scrape({{"g,pod=a", 1}});
    const SeriesRef kept = series_named(store, "g");
    scrape({{"g", 9}});
    CHECK(next_interval() == Texts{{"g", "9"}});
    CHECK(harness.health().message.contains(R"(the result {__name__="g"} isn't sent)"));
  }
  SUBCASE("two rules") {
    REQUIRE(update("match = `g{pod=\"b\"}`\nby = []\noutputs = [\"min\"]",
                   "rule {\nmatch = `g{pod=\"a\"}`\nby = []\noutputs = [\"max\"]\n}"));
    harness.start();
    scrape({{"g,pod=a", 1}, {"g,pod=b", 2}});
    CHECK(next_interval() == Texts{{"g:max", "1"}, {"g,pod=b", "2"}});
    CHECK(harness.health().message.contains("two rules with different outputs"));
  }
  CHECK(harness.health().state == HealthState::unhealthy);
}

TEST_CASE_FIXTURE(Fixture,
                  "prometheus.aggregate shows the types that it guessed, and doubts them") {
  start();
  for (int i = 0; i < 25; ++i) scrape({{"faults,pod=a", i}, {"hits_total,pod=a", i}});
  std::string shown = harness.shown_debug_info();
  shown.erase(0, shown.find("guessed_type"));
  CHECK(shown.find("faults") < shown.find("true"));
  CHECK(shown.find("true") < shown.find("hits_total"));
  CHECK(shown.find("hits_total") < shown.find("false"));
  CHECK(shown.contains("false"));
}

TEST_CASE_FIXTURE(Fixture, "prometheus.aggregate counts a counter that joins a scrape from zero") {
  start();
  scrape({{"c_total,code=200,pod=a", 100}});
  const Values values = {{"c_total,code=500,pod=a", 30},
                         {"c_total,code=old,pod=a", 1e6},
                         {"other_total,pod=a", 30},
                         {"c_total,code=200,pod=a", 110}};
  std::vector<SeriesRef> kept;
  std::vector<const Series*> added;
  for (size_t i = 0; i < 3; ++i)
    added.push_back(kept.emplace_back(series_named(store, values[i].first)).get());
  {
    const BatchTargetScope scope(nullptr, nullptr, {.added = added, .previous_scrape_ms = time_ms});
    scrape(values);
  }
  CHECK(next_interval() == Texts{{"c_total,code=200", "10"},
                                 {"c_total,code=500", "30"},
                                 {"c_total,code=old", "0"},
                                 {"other_total", "0"}});
}

TEST_CASE_FIXTURE(Fixture, "prometheus.aggregate gives the places of ended series to new ones") {
  start("", "max_series = 1");
  scrape({{"g,pod=a", 1}});
  scrape({{"g,pod=a", stale_marker()}, {"g,pod=b", 2}});
  CHECK(next_interval() == Texts{{"g", "2"}});
  CHECK(harness.metric("alloy_prometheus_aggregate_input_series") == 1);
  CHECK(harness.health().state == HealthState::healthy);
}

TEST_CASE_FIXTURE(Fixture, "prometheus.aggregate refuses new series at its limits, and says so") {
  SUBCASE("of series") { start("", "max_series = 2"); }
  SUBCASE("of memory") { start(); }
  scrape({{"g,pod=a", 1}, {"g,pod=b", 1}});
  if (!harness.shown_arguments().contains("max_series")) used_bytes = 1'000'000;
  memory_clock.advance(1s);
  scrape({{"g,pod=a", 2}, {"g,pod=c", 10}});
  CHECK(next_interval() == Texts{{"g", "3"}});
  CHECK(harness.health().state == HealthState::unhealthy);
  CHECK(harness.health().message.contains("new series are dropped"));
}

TEST_CASE_FIXTURE(Fixture, "prometheus.aggregate keeps no more totals than it can save") {
  start();
  Values many;
  for (int i = 0; i < 1500; ++i) many.emplace_back("c_total,pod=a,n=" + std::to_string(i), 1);
  scrape(many);
  scrape({{"c_total,pod=a,n=late", 1}});
  CHECK(harness.metric("alloy_prometheus_aggregate_input_series") == 1500);
  next_interval();
  // A save ends with the mark that only a stop removes.
  const std::string folder = harness.make_options().data_path;
  REQUIRE(harness.wait_until([&] { return has_crashed_since_state(folder); }));
  const std::string records = read_state(folder).value();
  for (const uint64_t used : {500'000U, 1'000'000U}) {
    Fixture next_run;
    next_run.used_bytes = used;
    next_run.memory_clock.advance(1s);
    REQUIRE(write_state(next_run.harness.make_options().data_path, records, Moment::stop));
    next_run.start();
    const double restored = next_run.harness.metric("alloy_prometheus_aggregate_input_series");
    CHECK((restored > 0) == (used < 1'000'000));
    CHECK(restored < 1100);
  }
}

TEST_CASE_FIXTURE(Fixture,
                  "prometheus.aggregate restores all that a stop under its limit has saved") {
  start();
  Values many;
  for (int i = 0; i < 2000; ++i) many.emplace_back("c_total,pod=a,n=" + std::to_string(i), 1);
  scrape(many);
  next_interval();
  harness.stop();
  const std::string folder = harness.make_options().data_path;
  const std::string records = read_state(folder).value();
  REQUIRE(take_proven_limit(folder) == memory.limit());
  CHECK(take_proven_limit(folder) == 0);
  for (const uint64_t earlier_limit : {memory.limit(), 2 * memory.limit()}) {
    Fixture next_run;
    next_run.used_bytes = 500'000;
    const std::string next_folder = next_run.harness.make_options().data_path;
    REQUIRE(write_state(next_folder, records, Moment::stop));
    REQUIRE(write_proven_limit(next_folder, earlier_limit));
    next_run.start();
    const double restored = next_run.harness.metric("alloy_prometheus_aggregate_input_series");
    CHECK((restored == 2000) == (earlier_limit == memory.limit()));
  }
}

TEST_CASE_FIXTURE(Fixture, "prometheus.aggregate leaves room for the buckets of its results") {
  start();
  for (int i = 0; i < 30; ++i)
    scrape("h,pod=a,n=" + std::to_string(i), 8, std::vector<int64_t>(1000, 1));
  CHECK(harness.metric("alloy_prometheus_aggregate_input_series") > 5);
  CHECK(harness.metric("alloy_prometheus_aggregate_input_series") < 20);
}

TEST_CASE_FIXTURE(Fixture,
                  "prometheus.aggregate restores histograms that have outgrown their room") {
  start();
  for (const size_t buckets : {1U, 1000U})
    for (int i = 0; i < 30; ++i)
      scrape("h,pod=a,n=" + std::to_string(i), 8, std::vector<int64_t>(buckets, 1));
  next_interval();
  const std::string folder = harness.make_options().data_path;
  REQUIRE(harness.wait_until([&] { return has_crashed_since_state(folder); }));
  Fixture next_run;
  REQUIRE(write_state(next_run.harness.make_options().data_path, read_state(folder).value(),
                      Moment::stop));
  next_run.start();
  next_run.scrape("h,pod=a,n=new", 8, {1});
  CHECK(next_run.harness.metric("alloy_prometheus_aggregate_input_series") == 30);
}

TEST_CASE_FIXTURE(Fixture, "prometheus.aggregate leaves room for the long labels of its results") {
  start();
  Values few;
  for (int i = 0; i < 100; ++i)
    few.emplace_back("c_total,pod=a,n=" + std::to_string(i) + std::string(4000, 'x'), 1);
  scrape(few);
  scrape({{"c_total,pod=a,n=late", 1}});
  CHECK(harness.metric("alloy_prometheus_aggregate_input_series") == 100);
}

TEST_CASE_FIXTURE(Fixture, "prometheus.aggregate names likely mistakes in its health") {
  REQUIRE(update("match = `g`\nby = [`pod`]", "rule {\nmatch = `g`\nby = []\n}"));
  harness.start();
  scrape({{"g,__replica__=a", 1}});
  next_interval();
  CHECK(harness.health().message.contains(R"(set replica_label = "__replica__")"));
  CHECK(harness.health().message.contains("the second rule for g gets no samples"));
  CHECK_FALSE(update("match = `g`\nby = [`r`]", "replica_label = `r`"));
  CHECK_FALSE(update("match = `g`\nby = []", "replica_label = `le`"));
}

TEST_CASE_FIXTURE(Fixture, "prometheus.aggregate names the mistakes in a rule") {
  for (const auto& [rule, message] : std::vector<std::pair<std::string, std::string>>{
           {"", "exactly one of by and without"},
           {"by = []\nwithout = []", "exactly one of by and without"},
           {"without = [\"le\"]", "results always keep it"},
           {"by = []\noutputs = [\"mean\"]", "unknown output \"mean\""},
           {"by = []\noutputs = []", "at least one output"},
           {"by = []\nquantiles = [90]", "between 0 and 1"},
           {"by = []\ntype = \"rate\"", "unknown type"},
           {"by = []\nkeep_input = true", "needs a prefix"}}) {
    const Result<> result = update("match = \"a\"\n" + rule);
    REQUIRE_FALSE(result.has_value());
    CHECK_MESSAGE(result.error().message().contains(message), result.error().message());
  }
  CHECK(update("match = \"a{b}\"\nby = []").error().message().contains("col 4"));
}

}  // namespace prometheus::aggregate
}  // namespace alloy
