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
