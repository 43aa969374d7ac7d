// The members of a cluster restart one by one with a rule that keeps other labels.
#include "components/prometheus/aggregate/testing/targets.h"

namespace alloy::prometheus::aggregate::on_bench {
namespace {

constexpr auto all_results = [](uint64_t) { return true; };
constexpr auto no_results = [](uint64_t) { return false; };

double last_value_of(const Bench& bench, const std::string& name) {
  const History& history = bench.backend->histories.at(name);
  const auto last = std::ranges::find_if(
      history.rbegin(), history.rend(), [](const auto& point) { return !std::isnan(point.value); });
  REQUIRE(last != history.rend());
  return last->value;
}

// The process comes back without a disk, and with a rule that also removes the label `job`.
void restart_with_new_rule(Targets& node) {
  const auto rule = Rule::create({.match = node.bench.selector, .without = node.bench.without});
  const MemberRules former{{std::make_shared<const Rule>(rule.value())}};
  node.bench.without = {"pod", "job"};
  node.bench.disk.clear();
  node.bench.start();
  node.bench.aggregator->set_other_rules({&former, 1});
  node.bench.aggregator->set_mixed_cluster(true);
  for (int64_t pod = 0; pod < node.count; ++pod) node.arriving.insert(pod);
}

}  // namespace

TEST_CASE("a counter that moves to a member with other rules counts once, and whole") {
  Targets node{.labels = ",job=a", .is_shared = true};
  const auto scrape_for = [&](int seconds) {
    for (; seconds > 0; --seconds) {
      node.scrape_for(1);
      node.bench.aggregator->take_records(node.bench.aggregator->take_samples_for_others());
    }
  };
  node.bench.aggregator->place_groups(all_results, no_results);
  scrape_for(300);
  const std::string handover = node.bench.aggregator->state();
  restart_with_new_rule(node);
  node.bench.aggregator->place_groups(all_results, no_results);
  node.bench.aggregator->take_records(handover);
  scrape_for(120);
  // The targets move again, among members with the new rule.
  for (int64_t pod = 0; pod < node.count; ++pod) node.arriving.insert(pod);
  scrape_for(180);
  node.count = 0;
  scrape_for(300);
  // Each of the twenty targets has had ten scrapes, a minute apart.
  CHECK(last_value_of(node.bench, "c_total,job=a") + last_value_of(node.bench, "c_total") ==
        doctest::Approx(20 * 9 * 60));
}

TEST_CASE("a total that is handed over before its first point keeps the time before the start") {
  Targets node{.is_shared = true};
  node.bench.aggregator->place_groups(all_results, no_results);
  node.scrape_for(60);
  const std::string handover = node.bench.aggregator->state();
  node.bench.disk.clear();
  node.bench.start();
  node.bench.aggregator->place_groups(all_results, no_results);
  node.bench.aggregator->take_records(handover);
  node.scrape_for(240);
  node.count = 0;
  node.scrape_for(300);
  CHECK(last_value_of(node.bench, "c_total") == doctest::Approx(20 * 4 * 60));
}

TEST_CASE("a total of histograms stays one when it is restored without its series") {
  Bench bench(10s);
  const auto push = [&](int second) {
    if (second % 5 == 0) bench.push_histogram("h,pod=a", bench.now_ms(), one_bucket(second + 1, 3));
  };
  bench.pass(60, push);
  const std::string state = bench.aggregator->state();
  bench.disk.clear();
  REQUIRE(read_records(state, [&](const Record& record, std::string_view) {
    if (!record.progress) return;
    RecordWriter writer(bench.store.pool());
    writer.begin(record.head, *bench.store.intern(record.labels), nullptr);
    writer.add_progress(*record.progress, bench.now_ms());
    writer.add_windows(*record.progress, record.interval_ms, 0);
    writer.end(bench.disk);
  }));
  bench.start();
  bench.pass(600);
  CHECK(last_value_of(bench, "h") == 55);
}

TEST_CASE("a gauge of a pair that waits for its new sum ends once both senders have ended it") {
  Bench bench(1min);
  bench.arguments().replica_label = "replica";
  bench.configure();
  // A receiver keeps its series, by which the aggregator remembers their places.
  std::vector<SeriesRef> kept;
  for (const std::string name : {"g,job=a,pod=stays", "g,job=a,pod=ends", "g,job=b,pod=alone"})
    for (const char* sender : {",replica=1", ",replica=2"})
      kept.push_back(sample_text::series_named(bench.store, name + sender));
  const auto push_for = [&](int seconds, double of_one, double of_other) {
    bench.pass(seconds, [&](int second) {
      const bool is_one = second % 10 == 0;
      if (second % 5 != 0) return;
      const std::string sender = is_one ? ",replica=1" : ",replica=2";
      bench.push({{"g,job=a,pod=stays" + sender, 1}});
      if (const double value = is_one ? of_one : of_other; value != 0)
        bench.push({{"g,job=a,pod=ends" + sender, value}});
    });
  };
  push_for(200, 10, 10);
  while (bench.now_ms() % 60'000 != 0) push_for(1, 0, 0);
  push_for(60, 10, 10);
  const auto change_rule = [&] {
    bench.without = {"pod", "job"};
    bench.configure();
  };
  double remaining = 0;
  SUBCASE("both end it") {
    change_rule();
    push_for(10, 10, 10);
    push_for(10, stale_marker(), stale_marker());
  }
  SUBCASE("one goes on") {
    change_rule();
    push_for(10, 10, 10);
    push_for(10, stale_marker(), remaining = 10);
  }
  SUBCASE("it misses one scrape of each") {
    change_rule();
    push_for(10, 10, 10);
    push_for(10, stale_marker(), stale_marker());
    remaining = 10;
  }
  SUBCASE("the change comes between their markers") {
    bench.push({{"g,job=b,pod=alone,replica=1", 5}, {"g,job=b,pod=alone,replica=2", 5}});
    push_for(60, 10, 10);
    bench.push({{"g,job=b,pod=alone,replica=1", 5}, {"g,job=b,pod=alone,replica=2", 5}});
    push_for(10, stale_marker(), stale_marker());
    bench.push({{"g,job=b,pod=alone,replica=1", stale_marker()}});
    change_rule();
    bench.push({{"g,job=b,pod=alone,replica=2", stale_marker()}});
  }
  push_for(200, 0, remaining);
  CHECK(bench.backend->gauges_at(bench.now_ms()) == 1 + remaining);
  for (const auto& [time_ms, value] : bench.backend->histories.at("g"))
    CHECK(value == 1 + remaining);
}

TEST_CASE("the copy of a sum doesn't end it while its owner may still hand it over") {
  bool is_handed_over = true;
  bool moves_on = false;
  SUBCASE("it does so") {}
  SUBCASE("it has failed") { is_handed_over = false; }
  SUBCASE("it has failed, and the result goes to a third member") {
    is_handed_over = false;
    moves_on = true;
  }
  Targets node{.interval_s = 15, .labels = ",job=a", .is_shared = true};
  node.scrape_for(200);
  const std::string handover = node.bench.aggregator->state();
  std::string copy;
  REQUIRE(read_records(
      handover, [&](const Record&, std::string_view bytes) { copy += marked_as_copy(bytes); }));
  restart_with_new_rule(node);
  node.bench.aggregator->place_groups(no_results, no_results);
  node.bench.aggregator->take_records(copy);
  if (is_handed_over) node.bench.aggregator->take_records(handover);
  node.bench.aggregator->place_groups([=](uint64_t) { return !moves_on; },
                                      [=](uint64_t) { return moves_on; });
  node.bench.send(node.bench.aggregator->close_at_stop(Closings::Occasion::usual));
  CHECK(is_stale_marker(node.bench.backend->histories.at("g,job=a").back().value) ==
        !is_handed_over);
}

TEST_CASE("a sum ends with its interval, though its last gauges came after the goodbye") {
  Targets leaving{.interval_s = 15, .labels = ",job=a", .is_shared = true};
  Targets staying{.interval_s = 15, .count = 0, .labels = ",job=a", .is_shared = true};
  const auto scrape_for = [&](int seconds) {
    for (Targets* node : {&leaving, &staying}) node->scrape_for(seconds);
  };
  leaving.bench.aggregator->place_groups(all_results, no_results);
  scrape_for(200);
  while (leaving.bench.now_ms() % 60'000 != 20'000) scrape_for(1);
  restart_with_new_rule(staying);
  staying.bench.aggregator->place_groups(all_results, no_results);
  staying.bench.aggregator->set_mixed_cluster(false);
  scrape_for(4);
  staying.bench.aggregator->take_records(leaving.bench.aggregator->state());
  staying.count = 20;
  staying.scrape_for(180);
  const auto& [time_ms, value] = staying.bench.backend->histories.at("g,job=a").back();
  CHECK(is_stale_marker(value));
  CHECK(time_ms % 60'000 == 0);
}

TEST_CASE("a new sum has the gauges that were scraped before its owner started") {
  Targets owner{.interval_s = 15, .count = 0, .labels = ",job=a", .is_shared = true};
  Targets other{.interval_s = 15, .labels = ",job=a", .is_shared = true};
  const auto scrape_for = [&](int seconds) {
    for (Targets* node : {&owner, &other}) node->scrape_for(seconds);
  };
  restart_with_new_rule(other);
  other.bench.aggregator->place_groups(no_results, all_results);
  scrape_for(30);
  while (owner.bench.now_ms() % 60'000 != 5000) scrape_for(1);
  const int64_t end_ms = owner.bench.now_ms() - 5000;
  restart_with_new_rule(owner);
  owner.bench.aggregator->place_groups(all_results, no_results);
  for (int second = 0; second < 60; ++second) {
    owner.bench.aggregator->take_records(other.bench.aggregator->take_samples_for_others());
    scrape_for(1);
  }
  CHECK(owner.gauges_at(end_ms) == 100);
}

}  // namespace alloy::prometheus::aggregate::on_bench
