// A counter that returns must not add the increases that it has sent raw, or counted long ago.
#include "base/testing/large_test.h"
#include "components/prometheus/aggregate/testing/bench.h"
#include "signals/batch_target.h"

namespace alloy::prometheus::aggregate::on_bench {
namespace {

// Returns the value that a total has reached before each reset, and at its end.
using Lives = std::vector<double>;
Lives lives_of(const Bench& bench, const std::string& name) {
  Lives lives(1);
  for (const auto& [time_ms, value] : bench.backend->histories.at(name)) {
    if (value < lives.back()) lives.push_back(0);
    if (!is_stale_marker(value)) lives.back() = value;
  }
  return lives;
}

// A target that is scraped each second.
struct ScrapedTarget {
  // Without values, the scrape succeeds but doesn't reach the aggregator.
  void scrape(const sample_text::Values& values = {}, std::span<const Series* const> added = {}) {
    const Sample report{up.get(), bench.now_ms(), 1};
    const BatchTargetScope scope(nullptr, nullptr,
                                 {.reports = {&report, 1},
                                  .scrape_interval = 1s,
                                  .added = added,
                                  .previous_scrape_ms = std::exchange(previous_ms, bench.now_ms()),
                                  .is_new_target = is_new,
                                  .is_shared = is_shared});
    if (!starts.empty()) REQUIRE(bench.aggregator->receive({.created = starts}).has_value());
    if (!values.empty()) bench.push_at(bench.now_ms() - lag_ms, values);
  }
  void restart() {
    bench.send(bench.aggregator->close_at_stop(Closings::Occasion::usual));
    bench.start();
    previous_ms = 0;
  }
  double total() const { return bench.backend->histories.at("c_total").back().value; }

  Bench bench{1s};
  const SeriesRef up = sample_text::series_named(bench.store, "up");
  std::vector<CreatedTimestamp> starts;
  int64_t previous_ms = 0;
  int64_t lag_ms = 0;
  bool is_new = false;
  bool is_shared = false;
};

}  // namespace

TEST_CASE_FIXTURE(ScrapedTarget, "what a scrape has led past the aggregation isn't made up for") {
  bool is_outage = false;
  bool restarts = false;
  SUBCASE("until a reload") { restarts = false; }
  SUBCASE("with timestamps of its own") { lag_ms = 2500; }
  SUBCASE("until a restart") { restarts = true; }
  SUBCASE("in a cluster") {
    bench.aggregator->place_groups([](uint64_t) { return true; }, [](uint64_t) { return false; });
  }
  SUBCASE("but what nobody has scraped is") { is_outage = true; }
  bench.pass(100, [&](int second) {
    if (second == 70 && restarts) restart();
    if (second < 10 || second >= 70) return scrape({{"c_total,pod=a", std::min(second, 80)}});
    if (!is_outage) scrape();
  });
  // The total of a lagging series begins at the start, between two samples.
  CHECK(lives_of(bench, "c_total") == (is_outage ? Lives{80} : Lives{lag_ms == 0 ? 9 : 6.5, 10}));
}

TEST_CASE_FIXTURE(ScrapedTarget,
                  "what was led past after a marker isn't made up for by a restart") {
  int restart_second = 100;
  int64_t marker_lag_ms = 0;
  Lives expected = {9, 10};
  SUBCASE("if it was that of a failed scrape") {}
  SUBCASE("if it was that of a budget") {
    marker_lag_ms = 1;
    restart_second = 12;
  }
  SUBCASE("but a failure that outlasts the restart is") {
    restart_second = 55;
    expected = {110};
  }
  bench.pass(130, [&](int second) {
    if (second == restart_second) restart();
    lag_ms = second == 10 ? marker_lag_ms : 0;
    if (second <= 10 || second >= 100)
      scrape({{"c_total,pod=a", second == 10 ? stale_marker() : std::min(second, 110)}});
  });
  CHECK(lives_of(bench, "c_total") == expected);
}

TEST_CASE("what a source has pushed past the aggregation isn't made up for") {
  Bench bench(1s);
  // Each bucket has a shard. They leave these seconds out, or send them another way.
  std::array<std::pair<int, int>, 2> gaps = {{{50, 60}, {50, 60}}};
  bool is_outage = false;
  Lives expected = {49, 20};
  SUBCASE("by all shards at once") {}
  SUBCASE("by shards at different samples") {
    gaps[1] = {51, 62};
    expected = {49, 18};
  }
  SUBCASE("by only one shard") { gaps[1] = {}; }
  SUBCASE("but what nobody has pushed is") {
    is_outage = true;
    expected = {80};
  }
  std::array<int64_t, 2> pushed_ms = {never, never};
  bench.pass(100, [&](int second) {
    for (size_t shard = 0; shard < gaps.size(); ++shard) {
      const bool is_away = second >= gaps[shard].first && second < gaps[shard].second;
      const BatchFacts::PreviousTime previous = [&](const Series&) { return pushed_ms[shard]; };
      const BatchTargetScope scope(nullptr, nullptr,
                                   {.may_be_partial = true, .previous_push_ms = &previous});
      const double count = std::min(second, 80);
      if (!is_away && shard == 0) bench.push({{"c_total,pod=a", count}});
      if (!is_away) bench.push({{"h_bucket,pod=a,le=" + std::to_string(shard), count}});
      if (!is_away || !is_outage) pushed_ms[shard] = bench.now_ms();
    }
  });
  CHECK(lives_of(bench, "c_total") == (is_outage ? Lives{80} : Lives{49, 20}));
  for (const char* name : {"h_bucket,le=0", "h_bucket,le=1"})
    CHECK(lives_of(bench, name) == expected);
}

TEST_CASE("a pushed histogram loses nothing if its first sample on another node is overtaken") {
  Bench owner(1s);
  Bench other(1s);
  other.aggregator->place_groups([](uint64_t) { return false; }, [](uint64_t) { return true; });
  int64_t previous_ms = INT64_MIN;
  const BatchFacts::PreviousTime previous = [&](const Series&) { return previous_ms; };
  const SeriesRef kept = sample_text::series_named(other.store, "h,pod=a");
  owner.pass(12, [&](int second) {
    if (second < 4) return owner.push_histogram("h,pod=a", owner.now_ms(), one_bucket(second, 3));
    const BatchTargetScope scope(nullptr, nullptr, {.previous_push_ms = &previous});
    other.push_histogram("h,pod=a", owner.now_ms(), one_bucket(second, 3));
    previous_ms = owner.now_ms();
    const std::string records = other.aggregator->take_samples_for_others();
    if (second > 4) owner.aggregator->take_records(records);
  });
  CHECK(owner.backend->histories.at("h").back().value == 11);
}

TEST_CASE("a total begins at zero after a series with its labels has passed") {
  Bench bench(1s);
  bench.arguments().stale_after = 10s;
  bench.configure();
  bench.pass(60, [&](int second) {
    bench.push({{"c_total,pod=a", second + (second > 5 ? 100'000 : 0)}});
    if (second == 20) bench.push_at(bench.now_ms() + 1, {{"c_total", 7}});
  });
  const History& history = bench.backend->histories.at("c_total");
  CHECK(history.back().time_ms > bench.now_ms() - 5000);
  CHECK(history.back().value < 60);
}

TEST_CASE("a pair's gauge whose labels change counts once") {
  for (const int early : {0, 1}) {
    Bench bench(5s);
    bench.arguments().replica_label = "r";
    bench.configure();
    bench.pass(400, [&](int second) {
      if (second % 15 != 0 && second % 15 != 7) return;
      const int sender = second % 15 == 0 ? early : 1 - early;
      const auto name_at = [&](int at) { return fmt::format("g,pod={},r={}", at / 45, sender); };
      bench.push({{name_at(second), 10}});
      if (name_at(second - 15) != name_at(second))
        bench.push({{name_at(second - 15), stale_marker()}});
    });
    const History& sums = bench.backend->histories.at("g");
    CHECK(sums.size() > 60);
    for (const auto& [time_ms, value] : sums) CHECK(value == 10);
  }
}

TEST_CASE("an aggregation waits for a result that the one in front has held back") {
  Bench bench(1min);
  const int64_t began_ms = bench.now_ms();
  const auto push = [&](const char* name, int64_t second) {
    const BatchTargetScope scope(nullptr, nullptr, {.is_aggregated = true});
    bench.push_at(began_ms + second * 1000, {{name, static_cast<double>(second)}});
  };
  bench.pass(720, [&](int second) {
    if (second == 355) push("c_total,pod=b", 300);
    if (second % 60 == 0) push("c_total,pod=a", second);
    if (second % 60 == 0 && second != 300) push("c_total,pod=b", second);
  });
  for (const double rate : rates_of(bench.backend->histories.at("c_total")))
    CHECK(rate == doctest::Approx(2));
}

TEST_CASE("an aggregation waits for the first results of the one in front, which come one by one") {
  Bench bench(10s);
  Bench other_node(10s);
  other_node.aggregator->place_groups([](uint64_t) { return false; },
                                      [](uint64_t) { return true; });
  Bench* taker = &bench;
  SUBCASE("on its own node") { taker = &bench; }
  SUBCASE("on another node") { taker = &other_node; }
  const int64_t began_ms = bench.now_ms();
  bench.pass(200, [&](int second) {
    // The owners of a cluster that has just started settle after counting has begun.
    if (second == 5)
      bench.aggregator->place_groups([](uint64_t) { return true; }, [](uint64_t) { return false; });
    const BatchTargetScope scope(nullptr, nullptr, {.is_aggregated = true});
    for (const auto& [pod, first] : {std::pair("a", 10), std::pair("b", 35)}) {
      for (int at = second == first ? 0 : second; second >= first && at <= second; ++at) {
        if (at % 10 != 0) continue;
        taker->push_at(began_ms + at * 1000, {{fmt::format("c_total,pod={}", pod), at},
                                              {fmt::format("g,pod={}", pod), 5}});
      }
    }
    bench.aggregator->take_records(other_node.aggregator->take_samples_for_others());
    other_node.clock.advance(1s);
  });
  CHECK(bench.backend->histories.at("c_total").size() > 15);
  for (const double rate : rates_of(bench.backend->histories.at("c_total")))
    CHECK(rate == doctest::Approx(2));
  for (const auto& [time_ms, sum] : bench.backend->histories.at("g")) CHECK(sum == 10);
}

TEST_CASE("the backlog of a replica doesn't count series again that have ended since" *
          large_test()) {
  Bench bench(1s);
  bench.arguments().replica_label = "r";
  bench.arguments().stale_after = 20s;
  bench.arguments().max_delay = 4s;
  bench.configure();
  int restart = -1;
  bool has_other_series = true;
  bool are_both_cut_off = false;
  SUBCASE("in a result that goes on") {}
  SUBCASE("in a result that has ended") { has_other_series = false; }
  SUBCASE("after a restart that has forgotten them") { restart = 90; }
  SUBCASE("after a restart that came before they were forgotten") {
    has_other_series = false;
    restart = 40;
  }
  SUBCASE("but counts what no replica has delivered") { are_both_cut_off = true; }
  const int64_t began_ms = bench.now_ms();
  std::array<int, 2> sent = {};
  bench.pass(600, [&](int second) {
    if (second == restart) bench.send(bench.aggregator->close_at_stop(Closings::Occasion::usual));
    if (second == restart) bench.start();
    for (const size_t sender : {0U, 1U}) {
      if (second >= 10 && second < 100 && (sender == 0 || are_both_cut_off)) continue;
      for (int& next = sent[sender]; next <= second; ++next) {
        const std::string replica = ",r=" + std::to_string(sender);
        sample_text::Values values;
        if (has_other_series) values.emplace_back("c_total,pod=stays" + replica, 0);
        if (next <= 31)
          values.emplace_back("c_total,pod=ends" + replica, next < 31 ? next : stale_marker());
        bench.push_at(began_ms + int64_t{next} * 1000, values);
      }
    }
  });
  // A series that was forgotten begins again at its next sample.
  CHECK(lives_of(bench, "c_total") == (are_both_cut_off ? Lives{9, 20} : Lives{30}));
}

TEST_CASE_FIXTURE(ScrapedTarget, "a total that another writer may have had begins at zero") {
  bool restarts = false;
  bool was_removed = false;
  bool has_other_series = false;
  bool has_peers = false;
  is_shared = true;
  SUBCASE("because its target is shared") { has_peers = true; }
  SUBCASE("because its target is shared, and its node was away") { has_peers = restarts = true; }
  SUBCASE("because its target was removed") { was_removed = true; }
  SUBCASE("but not if another series has gone on") { was_removed = has_other_series = true; }
  SUBCASE("nor after a restart without other nodes") { restarts = true; }
  bench.pass(60, [&](int second) {
    if (second < 20 && has_peers) bench.aggregator->set_shared_until(bench.now_ms() + 2000);
    if (second == 25 && restarts) restart();
    is_new = second == 25 && (was_removed || restarts);
    sample_text::Values values;
    if (second < 20 || second >= 25) values.emplace_back("c_total,pod=a", std::min(second, 50));
    if (has_other_series) values.emplace_back("c_total,pod=b", 0);
    if (!values.empty())
      has_other_series&& values.size() == 1 ? bench.push(values) : scrape(values);
  });
  const bool goes_on = has_other_series || (!has_peers && !was_removed);
  CHECK(lives_of(bench, "c_total") == (goes_on ? Lives{50} : Lives{19, has_peers ? 25.0 : 31.0}));
}

TEST_CASE_FIXTURE(ScrapedTarget, "a few scrapes on a member with other rules aren't made up for") {
  bool is_mixed = true;
  bool changes_owner = false;
  SUBCASE("by the same owner") { changes_owner = false; }
  SUBCASE("by an owner that hasn't met that member") { changes_owner = true; }
  SUBCASE("but those of a member that has failed are") { is_mixed = false; }
  is_shared = true;
  bench.pass(40, [&](int second) {
    const bool is_away = second >= 10 && second < 15;
    bench.aggregator->set_mixed_cluster(is_away && is_mixed);
    if (second == 15 && changes_owner) restart();
    if (second == 0 || second == 15)
      bench.aggregator->place_groups([](uint64_t) { return true; }, [](uint64_t) { return false; });
    if (second == 15) previous_ms = 0;
    if (!is_away) scrape({{"c_total,pod=a", std::min(second, 30)}});
  });
  CHECK(total() == (is_mixed ? 24 : 30));
}

TEST_CASE_FIXTURE(ScrapedTarget, "a hidden counter isn't new after a restart, but a new one is") {
  const SeriesRef kept[] = {sample_text::series_named(bench.store, "c_total,pod=hidden"),
                            sample_text::series_named(bench.store, "c_total,pod=new")};
  const Series* const added[] = {kept[0].get(), kept[1].get()};
  bench.pass(400, [&](int second) {
    if (second == 380) restart();
    sample_text::Values values = {{"c_total,pod=a", 5}};
    if (second < 10 || second >= 390) values.emplace_back("c_total,pod=hidden", 500);
    if (second >= 390) values.emplace_back("c_total,pod=new", 7);
    scrape(values, std::span(added).first(second == 390 ? 2 : 0));
  });
  CHECK(total() == 7);
}

TEST_CASE_FIXTURE(ScrapedTarget, "the counters of a process that a target learns of aren't new") {
  bench.without = {"pod", "instance", "exported_instance"};
  bench.configure();
  sample_text::Values values = {{"c_total,instance=a,pod=a", 5}};
  std::vector<SeriesRef> kept;
  bench.pass(20, [&](int second) {
    std::vector<const Series*> added;
    const auto add = [&](const char* name, double value) {
      values.emplace_back(name, value);
      added.push_back(kept.emplace_back(sample_text::series_named(bench.store, name)).get());
    };
    if (second == 5) add("c_total,instance=b,pod=a", 100);
    if (second == 8) add("c_total,exported_instance=c,instance=a,pod=a", 200);
    if (second == 11) add("c_total,instance=b,pod=b", 7);
    scrape(values, added);
  });
  CHECK(total() == 7);
}

TEST_CASE_FIXTURE(ScrapedTarget, "a counter that joins a scrape isn't new if its start is old") {
  const std::string selector = bench.selector;
  SUBCASE("under the first rules") { bench.selector = selector; }
  SUBCASE("under a rule that a reload has added") { bench.selector = "other"; }
  bench.configure();
  const SeriesRef old = sample_text::series_named(bench.store, "c_total,pod=old");
  const SeriesRef young = sample_text::series_named(bench.store, "c_total,pod=young");
  const Series* const added[] = {old.get(), young.get()};
  const int64_t began_ms = bench.now_ms();
  bench.pass(5);
  bench.selector = selector;
  bench.configure();
  bench.pass(20, [&](int second) {
    if (second < 10) return scrape({{"c_total,pod=a", 5}});
    starts = {{old.get(), began_ms, bench.now_ms()},
              {young.get(), began_ms + 14'500, bench.now_ms()}};
    scrape({{"c_total,pod=a", 5}, {"c_total,pod=old", 500}, {"c_total,pod=young", 7}},
           std::span(added).first(second == 10 ? 2 : 0));
  });
  CHECK(total() == 7);
}

TEST_CASE_FIXTURE(ScrapedTarget, "many small counters that join a scrape together are no spike") {
  sample_text::Values values = {{"c_total,pod=a", 5}};
  std::vector<SeriesRef> kept;
  std::vector<const Series*> added;
  bench.pass(20, [&](int second) {
    added.clear();
    for (int pod = 0; second == 10 && pod < 200; ++pod) {
      values.emplace_back("c_total,pod=" + std::to_string(pod), 900);
      added.push_back(
          kept.emplace_back(sample_text::series_named(bench.store, values.back().first)).get());
    }
    scrape(values, added);
  });
  CHECK(total() == 0);
}

TEST_CASE_FIXTURE(ScrapedTarget,
                  "a scraped gauge that stays away without a marker leaves its sum") {
  bool restarts = false;
  SUBCASE("as when its target moves") { restarts = false; }
  SUBCASE("as when a restart gives it a place in a budget") { restarts = true; }
  const int64_t left_ms = bench.now_ms() + 10'000;
  bench.pass(100, [&](int second) {
    if (second == 10 && restarts) restart();
    sample_text::Values values = {{"g,pod=stays", 1}};
    if (second < 10) values.insert(values.end(), {{"g,pod=leaves", 2}, {"alone,pod=leaves", 4}});
    // A gap that is shorter than `max_delay` ends nothing.
    if (second < 50 || second >= 70) scrape(values);
  });
  const History& sums = bench.backend->histories.at("g");
  CHECK(sums.size() >= 97);
  for (const auto& [time_ms, value] : sums) CHECK(value == (time_ms < left_ms ? 3 : 1));
  CHECK(is_stale_marker(bench.backend->histories.at("alone").back().value));
  CHECK(bench.backend->histories.at("alone").back().time_ms <= left_ms + 1000);
}

TEST_CASE_FIXTURE(ScrapedTarget, "a total that has been a gauge meanwhile begins at zero") {
  bool restarts = false;
  SUBCASE("by reloads") { restarts = false; }
  SUBCASE("by restarts") { restarts = true; }
  bench.pass(60, [&](int second) {
    if (second == 20 || second == 40) {
      bench.type = second == 20 ? "gauge" : "auto";
      restarts ? restart() : bench.configure();
    }
    scrape({{"c_total,pod=a", second < 10 ? 0 : second < 50 ? 1e6 : 1e6 + 7}});
  });
  CHECK(total() == 7);
}

TEST_CASE_FIXTURE(ScrapedTarget, "a node that wakes doesn't count the time of its pause") {
  const int64_t paused_ms = bench.now_ms();
  bench.clock.advance(160s);
  bench.aggregator->begin_again("");
  bench.push_at(paused_ms, {{"c_total,pod=a", 1}});
  bench.pass(20, [&](int second) { scrape({{"c_total,pod=a", 161 + std::min(second, 10)}}); });
  CHECK(bench.backend->histories.at("c_total").front().time_ms == paused_ms + 160'000);
  CHECK(total() == 10);
}

}  // namespace alloy::prometheus::aggregate::on_bench
