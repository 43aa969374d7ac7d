// A series counts once while its way changes, whoever has sent it before.
#include "base/testing/large_test.h"
#include "components/prometheus/aggregate/testing/targets.h"

namespace alloy::prometheus::aggregate::on_bench {

TEST_CASE("a sum over gauges holds when their rule comes, whatever their source is" *
          large_test()) {
  for (const std::string_view source : {"scraped", "shared", "dated", "pushed"}) {
    for (const std::string_view evidence : {"writer", "disk", "end_input"}) {
      for (const int phase : {51, 85}) {
        INFO(source, " ", evidence, " ", phase);
        Targets targets{.interval_s = phase < 60 ? 15 : 60,
                        .is_led_past = evidence != "disk",
                        .is_shared = source == "shared",
                        .is_pushed = source == "pushed",
                        .lag_ms = source == "dated" || source == "pushed" ? 4500 : 0};
        if (evidence == "writer") targets.scraped_ms.emplace();
        const std::string selector = std::exchange(targets.bench.selector, "none");
        targets.bench.configure();
        targets.scrape_for(240 + phase);
        targets.bench.selector = selector;
        targets.bench.ends_input = evidence == "end_input";
        targets.bench.backend->knows_series = evidence == "writer";
        targets.bench.start();
        targets.is_led_past = false;
        targets.scrape_for(400);
        targets.check_gauges();
      }
    }
  }
}

TEST_CASE_FIXTURE(Targets, "each replica of a gauge gets its marker") {
  is_pushed = bench.ends_input = true;
  bench.arguments().replica_label = "r";
  bench.start();
  for (const char* replica : {",r=a", ",r=b"}) {
    labels = replica;
    scrape(0);
  }
  bench.pass(130);
  for (const char* name : {"g,pod=0,r=a", "g,pod=0,r=b"})
    CHECK(is_stale_marker(bench.backend->histories.at(name).back().value));
}

TEST_CASE_FIXTURE(
    Targets,
    "end_input spares gauges that appear later or may have gone to a member without the rule") {
  is_shared = bench.ends_input = true;
  interval_s = 15;
  bench.pass(60 - static_cast<int>(begin_ms / 1000 % 60));
  bench.start();
  SUBCASE("later") { bench.pass(301); }
  SUBCASE("gone") { bench.aggregator->set_mixed_cluster(true); }
  scrape(0);
  bench.pass(200);
  CHECK_FALSE(bench.backend->histories.contains("g,pod=0"));
}

TEST_CASE(
    "the totals before and after an edit of their rule have all increases, also through a crash") {
  for (const int phase : {14, 49, 70, 91}) {
    Targets targets{.interval_s = 15, .labels = ",zone=a", .is_pushed = phase % 2 == 1};
    targets.scrape_for(400 + phase);
    const TimedValue before = targets.bench.backend->histories.at("c_total,zone=a").back();
    targets.bench.without = {"pod", "zone"};
    phase < 60 ? targets.bench.start() : targets.bench.configure();
    targets.scrape_for(400);
    History former = targets.bench.backend->histories.at("c_total,zone=a");
    CHECK(is_stale_marker(former.back().value));
    std::erase_if(former, [](const TimedValue& point) { return is_stale_marker(point.value); });
    const TimedValue after = targets.bench.backend->histories.at("c_total").back();
    CHECK_MESSAGE(former.back().value - before.value + after.value ==
                      doctest::Approx(0.02 * static_cast<double>(after.time_ms - before.time_ms)),
                  phase);
    for (const double rate : rates_of(former)) CHECK(rate < 20.01);
  }
}

TEST_CASE("the sums of a singleton that has moved return together") {
  for (const int phase : {10, 30, 50, 70, 90, 110}) {
    Targets targets;
    Bench& bench = targets.bench;
    bench.pass(phase);
    bench.start();
    bench.aggregator->set_singleton(true);
    bench.pass(20);  // The targets have to be discovered first.
    const bool stops_early = phase > 60;
    bench.pass(stops_early ? 140 : 300, [&](int second) {
      targets.labels = fmt::format(",zone={}", second % 60);
      if (second % 3 == 0) targets.scrape(0);
    });
    bench.send(bench.aggregator->close_at_stop());
    for (int64_t time_ms = targets.begin_ms; time_ms < bench.now_ms(); time_ms += 1000)
      REQUIRE((targets.gauges_at(time_ms) == 0 || targets.gauges_at(time_ms) == 100));
    if (!stops_early) CHECK(targets.gauges_at(bench.now_ms()) == 100);
  }
}

TEST_CASE("the sums of a node that leaves its targets to others end, and aren't filled in later") {
  for (const int phase : {5, 31, 58, 85, 110}) {
    Targets targets{.interval_s = phase < 60 ? 15 : 60, .is_shared = true};
    Bench& bench = targets.bench;
    targets.scrape_for(240 + phase);
    const int64_t left_ms = bench.now_ms();
    bench.aggregator->end_shared_gauges(left_ms);
    targets.stop();
    bench.clock.advance(100s);
    const int64_t back_ms = bench.now_ms();
    bench.start();
    targets.scrape_for(300);
    for (int64_t time_ms = left_ms + 1; time_ms < bench.now_ms(); time_ms += 1000) {
      const double sum = targets.gauges_at(time_ms);
      REQUIRE_MESSAGE((sum == 0 || (sum == 100 && time_ms > back_ms)), phase);
    }
    CHECK(targets.gauges_at(back_ms + 180'000) == 100);
  }
}

TEST_CASE("a query for the present has each gauge once while a reload removes their rule") {
  for (const int interval_s : {15, 60}) {
    for (int phase = 0; phase < 60; phase += 7) {
      INFO(interval_s, " ", phase);
      Targets targets{.interval_s = interval_s};
      targets.scrape_for(240 + phase);
      targets.bench.selector = "c_total";
      targets.bench.configure();
      // By default, a writer holds samples for up to 5 s.
      for (int second = 0; second < 200; ++second) {
        targets.scrape_for(1);
        REQUIRE(targets.gauges_at(targets.bench.now_ms() + 5000) <= 100);
        REQUIRE(targets.gauges_at(targets.bench.now_ms() - 7000) == 100);
      }
    }
  }
}

TEST_CASE("a gauge keeps to its switch between raw and aggregated, once that has begun") {
  // A target's own timestamp may happen to be that of a scrape, and differ at the next one.
  for (const std::string_view event : {"own timestamps", "further reload"}) {
    for (const bool goes_raw : {false, true}) {
      for (int delay = 15; delay < 105; delay += 7) {
        INFO(event, " ", goes_raw, " ", delay);
        Targets targets{.interval_s = 15, .scraped_ms = std::map<int64_t, int64_t>()};
        Bench& bench = targets.bench;
        bench.selector = goes_raw ? "g" : "none";
        bench.configure();
        targets.scrape_for(275);
        bench.selector = goes_raw ? "none" : "g";
        bench.configure();
        const int64_t changed_ms = bench.now_ms();
        targets.scrape_for(delay);
        if (event == "own timestamps") targets.lag_ms = -1;
        if (event == "further reload") bench.configure(true);
        targets.scrape_for(200);
        int64_t time_ms = changed_ms;
        while (time_ms < bench.now_ms() && targets.gauges_at(time_ms) == 100) time_ms += 1000;
        CHECK_MESSAGE(targets.gauges_at(time_ms) == 100, (time_ms - changed_ms));
      }
    }
  }
}

TEST_CASE_FIXTURE(Targets, "a gauge whose rule returns just as it has gone raw gets its marker") {
  count = 1;
  interval_s = 15;
  scrape_for(275);
  const std::string selector = std::exchange(bench.selector, "none");
  bench.configure();
  const int64_t switch_ms = Timing().switch_after(bench.now_ms() + 15'001, 15'000);
  scrape_for(static_cast<int>((switch_ms - bench.now_ms()) / 1000));
  scrape(0);
  REQUIRE(bench.backend->histories.contains("g,pod=0"));
  bench.selector = selector;
  bench.configure();
  bench.pass(1);
  scrape_for(200);
  for (int64_t time_ms = switch_ms; time_ms < bench.now_ms(); time_ms += 1000)
    REQUIRE(gauges_at(time_ms) == 5);
}

TEST_CASE("a query for the present has each gauge once while their rule shrinks node by node") {
  const auto all = [](uint64_t) { return true; };
  for (int round = 0; round < 16; ++round) {
    const bool restarts = (round & 1) != 0;
    const char* const selector = (round & 2) != 0 ? "c_total" : R"({pod=~"1."})";
    INFO(round);
    const auto make = [&](const char* labels) {
      return Targets{.interval_s = (round & 4) != 0 ? 15 : 60,
                     .labels = labels,
                     .is_shared = true,
                     .has_gauge_histograms = (round & 8) != 0};
    };
    Targets owner = make(",node=a");
    Targets other = make(",node=b");
    for (Targets* node : {&owner, &other}) {
      node->bench.without = {"pod", "node"};
      node->bench.configure();
    }
    owner.bench.aggregator->place_groups(all, std::not_fn(all));
    other.bench.aggregator->place_groups(std::not_fn(all), all);
    const int change = 200 + round * 23 % 60;
    for (int second = 0; second < change + 240; ++second) {
      Targets* const next = second == change ? &other : second == change + 40 ? &owner : nullptr;
      if (next != nullptr) next->bench.selector = selector;
      if (next != nullptr) next->bench.configure();
      if (next == &other && restarts) {
        const auto rule = Rule::create({.match = R"({pod!=""})", .without = other.bench.without});
        const MemberRules former{{std::make_shared<const Rule>(rule.value())}};
        other.bench.disk.clear();
        other.bench.start();
        other.bench.aggregator->place_groups(std::not_fn(all), all);
        other.bench.aggregator->set_other_rules({&former, 1});
        for (int64_t pod = 0; pod < other.count; ++pod) other.arriving.insert(pod);
      }
      owner.bench.aggregator->set_mixed_cluster(second >= change && second < change + 40);
      for (Targets* node : {&owner, &other}) node->scrape_for(1);
      owner.bench.aggregator->take_records(other.bench.aggregator->take_samples_for_others());
      const auto sum_in = [&](int64_t ms) {
        const int64_t time_ms = owner.bench.now_ms() + ms;
        return owner.gauges_at(time_ms) + other.gauges_at(time_ms);
      };
      // By default, a writer holds samples for up to 5 s.
      if (second >= change && (sum_in(5000) > 200 || sum_in(-7000) != 200))
        FAIL("the sums are ", sum_in(-7000), " and ", sum_in(5000), " after ", second - change);
    }
  }
}

TEST_CASE("a query for the present has no result twice while the second rule of a chain shrinks") {
  const auto all = [](uint64_t) { return true; };
  for (int change = 300; change < 360; change += 11) {
    Bench bench(1min);
    bench.aggregator->place_groups(all, std::not_fn(all));
    const std::vector kept = {sample_text::series_named(bench.store, "g,pod=0"),
                              sample_text::series_named(bench.store, "g,pod=1")};
    bench.pass(700, [&](int second) {
      if (second == change) bench.selector = R"({pod="0"})";
      if (second == change) bench.configure();
      const BatchTargetScope scope(nullptr, nullptr, {.is_aggregated = true});
      if (bench.now_ms() % 60'000 == 4000)
        bench.push_at(bench.now_ms() - 4000, {{"g,pod=0", 5}, {"g,pod=1", 5}});
      if (second < change) return;
      REQUIRE(bench.backend->gauges_at(bench.now_ms()) <= 10);
      REQUIRE(bench.backend->gauges_at(bench.now_ms() - 4000) == 10);
    });
    CHECK(bench.backend->histories.at("g").back().value == 5);
  }
}

TEST_CASE("a sum has no gauge that has gone to a member without the component") {
  const auto all = [](uint64_t) { return true; };
  for (const std::string_view end : {"stays", "is left alone", "stops", "hands over"}) {
    for (const int phase : {5, 31, 58, 85, 110}) {
      INFO(end, " ", phase);
      Targets targets{
          .interval_s = phase < 60 ? 15 : 60, .is_shared = true, .lag_ms = phase == 31 ? 1 : 0};
      Bench& bench = targets.bench;
      const auto join = [&] {
        bench.aggregator->place_groups(all, std::not_fn(all));
        bench.aggregator->set_mixed_cluster(true);
        bench.aggregator->set_raw_members(true);
      };
      join();
      targets.scrape_for(240 + phase);
      const int64_t moved_ms = bench.now_ms();
      targets.first_raw = end == "is left alone" ? 0 : 12;
      targets.scrape_for(phase);
      const int64_t stop_ms = bench.now_ms();
      if (end == "stops") {
        bench.aggregator->end_shared_gauges(stop_ms);
        targets.stop();
        targets.first_raw = 0;
      } else if (end == "hands over") {
        bench.disk = bench.aggregator->state();
        bench.start();
        join();
      }
      targets.scrape_for(300);
      // A gauge leaves a tenth of a scrape interval early. At a stop, the others await their turn.
      for (int64_t time_ms = moved_ms; time_ms < bench.now_ms(); time_ms += 250) {
        const bool awaits_turn =
            end == "stops" && time_ms >= stop_ms && time_ms < stop_ms + targets.interval_s * 1000;
        REQUIRE_MESSAGE(targets.gauges_at(time_ms) <= 100, (time_ms - moved_ms));
        REQUIRE_MESSAGE((awaits_turn || targets.gauges_at(time_ms) >= 85), (time_ms - moved_ms));
      }
      CHECK(targets.gauges_at(bench.now_ms()) == 100);
    }
  }
}

TEST_CASE("a chained sum keeps a result that has had a point between two intervals") {
  Bench bench(1min);
  bench.arguments().max_delay = 5s;
  bench.configure();
  const auto all = [](uint64_t) { return true; };
  bench.aggregator->place_groups(all, std::not_fn(all));
  const std::vector kept = {sample_text::series_named(bench.store, "g,pod=0"),
                            sample_text::series_named(bench.store, "g,pod=1")};
  bench.pass(600, [&](int second) {
    bench.aggregator->set_mixed_cluster(true);
    const BatchTargetScope scope(nullptr, nullptr, {.is_aggregated = true});
    const int64_t time_ms = Timing().end_until(bench.now_ms());
    const int64_t age_s = (bench.now_ms() - time_ms) / 1000;
    if (age_s != 4) return;
    if (second / 60 == 5) bench.push_at(time_ms - 1499, {{"g,pod=0", 5}, {"g,pod=1", 5}});
    bench.push_at(time_ms, {{"g,pod=0", 5}, {"g,pod=1", 5}});
  });
  for (const auto& [time_ms, value] : bench.backend->histories.at("g")) CHECK(value == 10);
}

TEST_CASE_FIXTURE(Targets, "a sum over a node's own targets outlasts its restart in a cluster") {
  scrape_for(300);
  bench.aggregator->end_shared_gauges(bench.now_ms());
  stop();
  bench.start();
  scrape_for(300);
  check_results();
}

TEST_CASE("a sum over gauges holds while a cluster gets another second rule for a chain") {
  bool is_reload = false;
  bool is_moving = false;
  SUBCASE("by restarts") { is_reload = false; }
  SUBCASE("by a reload") { is_reload = true; }
  SUBCASE("by a reload during a move") { is_reload = is_moving = true; }
  const auto all = [](uint64_t) { return true; };
  Bench owner(1min);
  Bench other(1min);
  owner.aggregator->place_groups(all, std::not_fn(all));
  other.aggregator->place_groups(std::not_fn(all), all);
  other.without = {"pod", "zone"};
  if (!is_reload) other.configure();
  // For each minute, this says whether a result in front is on the other node.
  const std::map<std::string, std::string_view> ways = {{"g,pod=0,zone=a", "....ooooooooooo"},
                                                        {"g,pod=1,zone=a", ".....o..ooooooo"},
                                                        {"g,pod=2,zone=b", "........ooooooo"}};
  std::vector<SeriesRef> kept;
  const int64_t began_ms = Timing().end_until(owner.now_ms());
  owner.pass(840, [&](int second) {
    if (second == 250) other.configure();
    if (second == 250 && is_moving) owner.configure(true);
    owner.aggregator->set_mixed_cluster(!is_reload && second > 150 && second < 470);
    const BatchTargetScope scope(nullptr, nullptr, {.is_aggregated = true});
    const int64_t age_s = (owner.now_ms() - began_ms) / 1000;
    for (int64_t delay_s = 0; const auto& [name, way] : ways) {
      if (age_s % 60 != (delay_s += 15)) continue;
      const bool is_on_other =
          is_reload ? !is_moving || second >= 250 : way[static_cast<size_t>(age_s / 60)] == 'o';
      Bench& node = is_on_other ? other : owner;
      kept.push_back(sample_text::series_named(node.store, name));
      node.push_at(Timing().end_until(owner.now_ms()), {{name, 5}});
    }
    owner.aggregator->take_records(other.aggregator->take_samples_for_others());
    other.clock.advance(1s);
  });
  CHECK(owner.backend->histories.at("g").back().value == 15);
  for (int64_t second = 180; second < 840; second += 30)
    CHECK_MESSAGE(owner.backend->gauges_at(began_ms + second * 1000) == 15, second);
}

TEST_CASE("a chained sum waits for the gauges of the last member with other rules") {
  const auto all = [](uint64_t) { return true; };
  Bench bench(2s);
  bench.aggregator->place_groups(all, std::not_fn(all));
  const std::vector kept = {sample_text::series_named(bench.store, "g,pod=0"),
                            sample_text::series_named(bench.store, "g,pod=1")};
  int64_t moved_ms = 0;
  int64_t next_ms = 0;
  bench.pass(200, [&](int second) {
    bench.aggregator->set_mixed_cluster(second < 100);
    const int64_t time_ms = bench.now_ms() / 2000 * 2000;
    if (second == 100) moved_ms = next_ms = time_ms;
    const BatchTargetScope scope(nullptr, nullptr, {.is_aggregated = true});
    bench.push_at(time_ms, {{"g,pod=0", 5}});
    // Its new owner in front sends nothing until the handover is over.
    for (; second >= 112 && next_ms <= time_ms; next_ms += 2000)
      bench.push_at(next_ms, {{"g,pod=1", 5}});
  });
  for (int64_t time_ms = moved_ms; time_ms < bench.now_ms(); time_ms += 2000)
    CHECK_MESSAGE(bench.backend->gauges_at(time_ms) == 10, (time_ms - moved_ms));
}

TEST_CASE("a sum over gauges holds when a chain gets its second rule") {
  for (const std::string_view evidence : {"writer", "disk", "end_input"}) {
    for (const int phase : {10, 40}) {
      INFO(evidence, " ", phase);
      Bench bench(1min);
      const std::string selector = std::exchange(bench.selector, "none");
      bench.configure();
      bench.backend->knows_series = evidence == "writer";
      const SeriesRef kept = sample_text::series_named(bench.store, "g,pod=0");
      const int64_t began_ms = Timing().end_from(bench.now_ms() + 60'000);
      bench.pass(700, [&](int second) {
        if (second == 240 + phase) {
          if (evidence != "disk") bench.passed_on_disk.clear();
          bench.selector = selector;
          bench.ends_input = evidence == "end_input";
          bench.start();
        }
        const BatchTargetScope scope(nullptr, nullptr, {.is_aggregated = true});
        if (bench.now_ms() % 60'000 == 20'000)
          bench.push_at(bench.now_ms() - 20'000, {{"g,pod=0", 5}});
      });
      CHECK(bench.backend->histories.at("g").back().value == 5);
      for (int64_t time_ms = began_ms; time_ms < bench.now_ms(); time_ms += 1000)
        REQUIRE_MESSAGE(bench.backend->gauges_at(time_ms) == 5, (time_ms - began_ms));
    }
  }
}

TEST_CASE("a sum over gauges holds while a rollout gives a chain its second rule") {
  const auto all = [](uint64_t) { return true; };
  Bench bench(1min);
  bench.backend->knows_series = false;
  bench.aggregator->place_groups(all, std::not_fn(all));
  const MemberRules former{.rules = {}, .have_sent_raw = true};
  bench.aggregator->set_other_rules({&former, 1});
  // For each minute, this says whether a result in front is sent raw, comes here, or ends here.
  std::map<std::string, std::string_view> ways = {
      {"g,pod=0", "rrrhhhhhhhhhh"}, {"g,pod=1", "rrrhhrrhhhhhh"}, {"g,pod=2", "rrrrrre......"}};
  bool is_last_node = false;
  SUBCASE("beside members without it") {}
  SUBCASE("on the last node") {
    is_last_node = true;
    ways["g,pod=1"] = ways["g,pod=0"];
  }
  std::vector<SeriesRef> kept;
  const int64_t began_ms = Timing().end_until(bench.now_ms());
  bench.pass(720, [&](int second) {
    bench.aggregator->set_mixed_cluster(!is_last_node && second < 440);
    if (bench.now_ms() % 60'000 != 20'000) return;
    const BatchTargetScope scope(nullptr, nullptr, {.is_aggregated = true});
    const int64_t time_ms = bench.now_ms() - 20'000;
    for (const auto& [name, minutes] : ways) {
      kept.push_back(sample_text::series_named(bench.store, name));
      const char way = minutes[static_cast<size_t>((time_ms - began_ms) / 60'000)];
      if (way == 'r') bench.backend->add(*kept.back(), {time_ms, 5});
      if (way == 'h') bench.push_at(time_ms, {{name, 5}});
      if (way == 'e') bench.push_at(time_ms, {{name, stale_marker()}});
    }
  });
  for (int64_t second = 60; second < 720; second += 30)
    CHECK_MESSAGE(bench.backend->gauges_at(began_ms + second * 1000) == (second < 360 ? 15 : 10),
                  second);
}

TEST_CASE("a chained sum ends with its node only if members without the component go on") {
  for (const bool has_raw_members : {false, true}) {
    Bench bench(1min);
    bench.pass(300, [&](int) {
      const BatchTargetScope scope(nullptr, nullptr, {.is_aggregated = true});
      if (bench.now_ms() % 60'000 == 0) bench.push({{"g,pod=0", 5}});
    });
    bench.aggregator->set_mixed_cluster(has_raw_members);
    bench.aggregator->end_shared_gauges(bench.now_ms());
    CHECK(bench.backend->gauges_at(bench.now_ms()) == (has_raw_members ? 0 : 5));
  }
}

}  // namespace alloy::prometheus::aggregate::on_bench
