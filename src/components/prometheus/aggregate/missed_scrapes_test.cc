// A result must not be too low because some of its targets haven't had their turn.
#include "base/testing/large_test.h"
#include "components/prometheus/aggregate/testing/targets.h"

namespace alloy::prometheus::aggregate::on_bench {

TEST_CASE("pushed gauges that have ended just before a crash don't count beside their successors") {
  for (const int away_s : {0, 100}) {
    CAPTURE(away_s);
    Bench bench{30s};
    const int64_t begin_ms = bench.now_ms();
    const auto push = [&](int64_t time_ms, const std::string& second, double value = 5) {
      bench.push_at(time_ms, {{"g,pod=a", 5}, {"g,pod=" + second, value}});
    };
    bench.pass(200, [&](int second) {
      if (second % 10 == 0) push(bench.now_ms(), "b");
    });
    push(bench.now_ms(), "b", stale_marker());
    bench.clock.advance(1s);
    bench.start();
    bench.aggregator->doubt_pushed_gauges();
    bench.pass(away_s);
    int64_t next_ms = begin_ms + 201'000;
    bench.pass(400, [&](int) {
      for (; next_ms <= bench.now_ms(); next_ms += 10'000) push(next_ms, "c");
    });
    const History& sums = bench.backend->histories.at("g");
    CHECK(sums.back().time_ms > bench.now_ms() - 90'000);
    for (const auto& [time_ms, value] : sums) CHECK_MESSAGE(value == 10, (time_ms - begin_ms));
  }
}

TEST_CASE("a result has all targets after an event that has skipped some of their scrapes" *
          large_test()) {
  using Event = void (*)(Targets&);
  const auto restart = [](Targets& targets) {
    targets.bench.send(targets.bench.aggregator->close_at_stop(Closings::Occasion::usual));
    targets.bench.clock.advance(25s);
    targets.bench.start();
  };
  const auto crash = [](Targets& targets) {
    targets.bench.clock.advance(10s);
    targets.bench.start();
  };
  const auto pause = [](Targets& targets) {
    targets.bench.clock.advance(20s);
    targets.bench.close();
  };
  const auto failed_node = [](Targets& targets) {
    targets.bench.pass(10);
    targets.bench.aggregator->place_groups([](uint64_t) { return true; },
                                           [](uint64_t) { return false; });
  };
  for (const Event event : {Event(restart), Event(crash), Event(pause), Event(failed_node)}) {
    for (int phase = 0; phase < 60; phase += 7) {
      Targets targets;
      targets.scrape_for(400 + phase);
      event(targets);
      targets.scrape_for(400);
      targets.check_results();
    }
  }
}

TEST_CASE("a result has all targets when their scrape interval gets longer" * large_test()) {
  for (const int64_t interval_s : {60, 120}) {
    for (int phase = 0; phase < 60; phase += 7) {
      Targets targets{.interval_s = 15};
      targets.scrape_for(400 + phase);
      targets.interval_s = interval_s;
      targets.scrape_for(600);
      targets.check_results();
    }
  }
}

TEST_CASE("a longer scrape interval of one job doesn't hold up the results of another") {
  Bench bench{1min};
  const auto scrape = [&](const std::string& name, Duration interval) {
    const Sample report{nullptr, bench.now_ms(), 1};
    const BatchTargetScope scope(nullptr, nullptr,
                                 {.reports = {&report, 1}, .scrape_interval = interval});
    bench.push({{name, 5}});
  };
  bench.pass(720, [&](int second) {
    if (second % 15 != 0) return;
    if (second <= 300 || second == 540) scrape("g,job=slow,pod=a", second <= 300 ? 15s : 240s);
    scrape("g,job=other,pod=stays", 15s);
    if (second < 560) scrape("g,job=other,pod=vanishes", 15s);
  });
  const auto [time_ms, sum] = bench.backend->histories.at("g,job=other").back();
  CHECK(time_ms >= bench.now_ms() - 75'000);
  CHECK(sum == 5);
}

TEST_CASE_FIXTURE(Targets, "a restart that shortens the scrape interval loses no counts") {
  scrape_for(400);
  bench.send(bench.aggregator->close_at_stop(Closings::Occasion::usual));
  bench.start();
  interval_s = 5;
  scrape_for(400);
  check_results();
}

TEST_CASE("a gauge has no point with only the series that an edited rule hasn't moved yet" *
          large_test()) {
  for (const int64_t interval_s : {15, 60}) {
    for (int phase = 0; phase < 60; phase += 7) {
      Targets targets{.interval_s = interval_s, .labels = ",zone=a"};
      targets.scrape_for(400 + phase);
      targets.bench.without = {"pod", "zone"};
      targets.bench.configure();
      targets.scrape_for(400);
      const History& former = targets.bench.backend->histories.at("g,zone=a");
      CHECK(is_stale_marker(former.back().value));
      for (const TimedValue& point : std::span(former).first(former.size() - 1))
        CHECK(point.value == 100);
      targets.check_results();
    }
  }
}

TEST_CASE("each gauge counts in one result while an edit rolls through its senders" *
          large_test()) {
  for (const int64_t interval_s : {15, 60}) {
    for (int phase = 0; phase < 60; phase += 7) {
      Targets targets{.interval_s = interval_s, .labels = ",zone=a"};
      targets.scrape_for(400 + phase);
      // The first edit moves half of the series, as that of one node does.
      for (const std::string_view moved : {"1.", ".+", "none", ".+", "none"}) {
        targets.bench.rules_before = {{.match = fmt::format(R"({{pod=~"{}"}})", moved),
                                       .without = std::vector<std::string>{"pod", "zone"}}};
        targets.bench.configure();
        targets.scrape_for(moved == "none" ? 200 : 70);
      }
      std::map<int64_t, double> sums;
      for (const char* name : {"g", "g,zone=a"})
        for (const auto& [time_ms, value] : targets.bench.backend->histories.at(name))
          sums[time_ms] += is_stale_marker(value) ? 0 : value;
      CHECK(std::ssize(sums) == (sums.rbegin()->first - sums.begin()->first) / 60'000 + 1);
      for (const auto& [time_ms, sum] : sums)
        CHECK_MESSAGE(sum == 100, (time_ms - targets.begin_ms));
    }
  }
}

TEST_CASE("a sum over raw gauges and their result holds while a rule comes and goes" *
          large_test()) {
  for (const int64_t interval_s : {15, 60}) {
    for (int phase = 0; phase < 60; phase += 7) {
      Targets targets{.interval_s = interval_s};
      for (const std::string_view matched : {"none", "1.", ".+", "1.", "none", ".+", "none"}) {
        targets.bench.selector = fmt::format(R"({{pod=~"{}"}})", matched);
        targets.bench.configure();
        targets.scrape_for(240 + phase);
      }
      for (int64_t time_ms = targets.begin_ms + 60'000; time_ms < targets.bench.now_ms();
           time_ms += 1000)
        REQUIRE_MESSAGE(targets.gauges_at(time_ms) == 100, (time_ms - targets.begin_ms));
    }
  }
}

TEST_CASE("a sum over gauges holds when the trial of their rule ends and begins again") {
  for (int phase = 0; phase < 60; phase += 7) {
    Targets targets;
    const RuleArguments trial{.match = targets.bench.selector,
                              .without = targets.bench.without,
                              .prefix = "trial:",
                              .keep_input = true};
    for (const bool is_trial : {true, false, true}) {
      targets.bench.rules_before = is_trial ? std::vector{trial} : std::vector<RuleArguments>();
      targets.bench.configure();
      targets.scrape_for(240 + phase);
    }
    for (int64_t time_ms = targets.begin_ms + 60'000; time_ms < targets.bench.now_ms();
         time_ms += 1000)
      REQUIRE_MESSAGE(targets.gauges_at(time_ms) == 100, (time_ms - targets.begin_ms));
  }
}

TEST_CASE("raw gauges end if their target leaves or the program stops before their switch") {
  for (const bool stops : {false, true}) {
    Targets targets{.interval_s = 15};
    const std::string selector = std::exchange(targets.bench.selector, "none");
    targets.bench.configure();
    targets.scrape_for(180 - static_cast<int>(targets.begin_ms / 1000 % 60));
    targets.bench.selector = selector;
    targets.bench.configure();
    targets.scrape_for(20);
    targets.count = 10;
    stops ? targets.bench.aggregator->end_missed_switches(Closings::Occasion::stop)
          : targets.scrape_for(120);
    for (const auto& [name, history] : targets.bench.backend->histories)
      if (name.starts_with("g,")) CHECK_MESSAGE(is_stale_marker(history.back().value), name);
  }
}

TEST_CASE("a sum over gauges holds when a restart brings their rule" * large_test()) {
  for (const int64_t interval_s : {15, 60}) {
    for (int phase = 0; phase < 120; phase += 7) {
      Targets targets{.interval_s = interval_s};
      const std::string selector = std::exchange(targets.bench.selector, "none");
      targets.bench.configure();
      targets.scrape_for(240 + phase);
      if (phase < 60) targets.stop();
      targets.bench.clock.advance(10s);
      targets.bench.selector = selector;
      targets.bench.start();
      targets.scrape_for(400);
      targets.check_gauges();
    }
  }
}

TEST_CASE("a sum over gauges holds through a crash or an early stop after a reload of their rule" *
          large_test()) {
  for (const int64_t interval_s : {15, 60}) {
    for (int phase = 0; phase < 60; phase += 13) {
      for (int seconds = 0; seconds < 130; seconds += 9) {
        INFO(interval_s, " ", phase, " ", seconds);
        Targets targets{.interval_s = interval_s};
        targets.bench.backend->takes_repeated_markers = true;
        const std::string selector = std::exchange(targets.bench.selector, "none");
        targets.bench.configure();
        targets.scrape_for(240 + phase);
        targets.bench.selector = selector;
        targets.bench.configure();
        seconds == 0 ? targets.stop() : targets.scrape_for(seconds);
        // A marker that is already sent can't wait for the first sum of the next process.
        const bool has_markers = targets.gauges_at(INT64_MAX) < 100;
        const int64_t first_sum_ms = targets.bench.now_ms() + interval_s * 1000 + 60'000;
        targets.bench.start();
        targets.scrape_for(400);
        targets.check_gauges(has_markers ? first_sum_ms : 0);
      }
    }
  }
}

TEST_CASE("a sum over gauges holds when a reload puts the component in their way" * large_test()) {
  for (const int64_t interval_s : {15, 60}) {
    for (int phase = 0; phase < 120; phase += 7) {
      Targets targets{.interval_s = interval_s, .is_led_past = true};
      targets.scraped_ms.emplace();
      targets.scrape_for(240 + phase);
      if (phase < 60) targets.bench.start();
      targets.is_led_past = false;
      targets.scrape_for(400);
      targets.check_gauges();
    }
  }
}

TEST_CASE("a sum over gauges holds if a new component stops before its result has taken over") {
  for (const bool is_removed : {false, true}) {
    Targets targets{.interval_s = 15, .is_led_past = true};
    targets.scraped_ms.emplace();
    targets.scrape_for(180 - static_cast<int>(targets.begin_ms / 1000 % 60));
    targets.bench.start();
    targets.is_led_past = false;
    targets.scrape_for(20);
    targets.stop();
    if (is_removed) targets.bench.disk = "";
    targets.is_led_past = is_removed;
    targets.scraped_ms.reset();
    targets.bench.start();
    targets.scrape_for(400);
    for (int64_t time_ms = targets.begin_ms + 60'000; time_ms < targets.bench.now_ms();
         time_ms += 1000)
      REQUIRE_MESSAGE(targets.gauges_at(time_ms) == 100, (time_ms - targets.begin_ms));
  }
}

TEST_CASE("raw gauges don't end before a result that waits for a predecessor") {
  for (int phase = 0; phase < 60; phase += 7) {
    Targets targets{.interval_s = 15};
    const std::string selector = std::exchange(targets.bench.selector, "none");
    targets.bench.configure();
    targets.scrape_for(240 + phase);
    targets.stop();
    targets.bench.selector = selector;
    targets.bench.start();
    targets.bench.aggregator->restore("", 30s);
    targets.scrape_for(400);
    targets.check_gauges();
  }
}

TEST_CASE_FIXTURE(Targets, "a gauge gets no marker where that could do harm") {
  const auto raw_samples = [&] {
    size_t samples = 0;
    for (const auto& [name, history] : bench.backend->histories)
      if (name.contains("pod=")) samples += history.size();
    return samples;
  };
  const std::string selector = bench.selector;
  SUBCASE("the component is renamed") {
    scraped_ms.emplace();
    scrape_for(200);
    bench.disk = bench.passed_on_disk = "";
  }
  SUBCASE("the disk doesn't last") {
    scrape_for(200);
    bench.disk = bench.passed_on_disk = "";
  }
  SUBCASE("end_input is still set, but the disk shows that it was counted") {
    scrape_for(200);
    bench.ends_input = true;
  }
  SUBCASE("the targets come together with their rule") {
    bench.selector = "none";
    bench.configure();
    scrape_for(200);
    labels = ",zone=new";
  }
  bool is_held = false;
  SUBCASE("its node is cut off from the result") {
    bench.selector = "none";
    bench.configure();
    scrape_for(200);
    is_shared = is_held = true;
  }
  SUBCASE("it has passed long ago") {
    bench.selector = "none";
    bench.configure();
    scrape_for(200);
    bench.pass(420);
  }
  const size_t before = raw_samples();
  bench.selector = selector;
  bench.start();
  bench.aggregator->set_held(is_held);
  scrape_for(400);
  CHECK(raw_samples() == before);
}

TEST_CASE("raw gauges stay in order and end, if the rules change again before their switch" *
          large_test()) {
  for (const std::string_view second_rule : {"none", "1.", ".+|other"}) {
    for (int seconds = 5; seconds < 130; seconds += 9) {
      Targets targets;
      for (const auto& [matched, duration] :
           std::vector<std::pair<std::string_view, int>>{{"none", 200},
                                                         {".+", seconds},
                                                         {second_rule, 400},
                                                         {"none", seconds},
                                                         {".+", 400}}) {
        targets.bench.selector = fmt::format(R"({{pod=~"{}"}})", matched);
        targets.bench.configure();
        targets.scrape_for(duration);
        if (duration == 400) CHECK(targets.gauges_at(targets.bench.now_ms() - 90'000) == 100);
      }
    }
  }
}

TEST_CASE("gauges with different scrape intervals move together, also through a failed scrape") {
  for (int phase = 0; phase < 60; phase += 7) {
    Targets targets{.labels = ",zone=a"};
    const auto scrape_for = [&](int seconds) {
      targets.bench.pass(seconds, [&](int) {
        for (int64_t pod = 0; pod < 20; ++pod) {
          targets.interval_s = pod < 10 ? 15 : 60;
          if ((targets.bench.now_ms() / 1000 + pod * 7) % targets.interval_s == 0)
            targets.scrape(pod);
        }
      });
    };
    scrape_for(400 + phase);
    targets.bench.without = {"pod", "zone"};
    targets.bench.configure();
    scrape_for(16);
    targets.bench.push({{"g,pod=0,zone=a", stale_marker()}});
    scrape_for(400);
    const History& former = targets.bench.backend->histories.at("g,zone=a");
    const History& next = targets.bench.backend->histories.at("g");
    CHECK(former.back().time_ms == next.front().time_ms);
    for (const TimedValue& point : std::span(former).first(former.size() - 1))
      CHECK(point.value == 100);
    for (const TimedValue& point : next) CHECK(point.value == 100);
  }
}

TEST_CASE("a result is sent soon after its last target's turn, also if that is an interval late") {
  for (int phase = 0; phase < 60; phase += 7) {
    Targets targets;
    targets.bench.pass(phase);
    targets.bench.start();
    targets.scrape_for(400);
    for (int second = 0; second < 300; ++second) {
      targets.scrape_for(1);
      const int64_t sent_ms = targets.bench.backend->histories.at("c_total").back().time_ms;
      REQUIRE(targets.bench.now_ms() - sent_ms <= 130'000);
    }
  }
}

TEST_CASE_FIXTURE(Targets, "a target that has gone during a restart leaves its result") {
  scrape_for(400);
  bench.start();
  count = 10;
  scrape_for(160);
  CHECK(bench.backend->histories.at("g").back().value == 50);
}

TEST_CASE("a total waits for all its targets after they have failed together") {
  for (const int phase : {3, 22, 41, 57}) {
    Targets targets{.interval_s = 15};
    Bench& bench = targets.bench;
    targets.scrape_for(300 + phase);
    for (int pod = 0; pod < targets.count; ++pod)
      bench.push({{fmt::format("c_total,pod={}", pod), stale_marker()}});
    bench.pass(150);
    const auto sent = bench.backend->histories.at("c_total").size();
    targets.scrape_for(400);
    const std::vector<double> rates = rates_of(bench.backend->histories.at("c_total"));
    // The last sample before the outage has only what had been scraped, and the next makes up.
    REQUIRE(rates.size() > sent + 5);
    for (const double rate : std::span(rates).subspan(sent))
      CHECK_MESSAGE(rate == doctest::Approx(20).epsilon(0.04), phase);
  }
}

TEST_CASE_FIXTURE(Targets, "a scrape that another node's has overtaken is no reset") {
  scrape_for(400);
  for (const auto& [late_ms, value] : {std::pair{1, 400.001}, {2, 399.999}}) {
    const Sample report{up.get(), bench.now_ms() + late_ms, 1};
    const BatchTargetScope scope(nullptr, nullptr,
                                 {.reports = {&report, 1}, .scrape_interval = interval_s * 1s});
    bench.push_at(report.timestamp_ms, {{"c_total,pod=3", value}});
  }
  scrape_for(400);
  check_results();
}

TEST_CASE("after an outage of all senders, a result waits for one that returns a little later") {
  Bench bench{10s};
  const int64_t begin_ms = bench.now_ms();
  int sent_s[2] = {};
  bench.pass(500, [&](int second) {
    for (const int sender : {0, 1}) {
      if (second >= 100 && second < 230 + 20 * sender) continue;
      for (int& next_s = sent_s[sender]; next_s <= second; next_s += 5) {
        bench.push_at(begin_ms + next_s * 1000,
                      {{fmt::format("c_total,pod={}", sender), 10 * next_s},
                       {fmt::format("g,pod={}", sender), next_s}});
      }
    }
  });
  const std::vector<double> rates = rates_of(bench.backend->histories.at("c_total"));
  REQUIRE(rates.size() > 45);
  for (const double rate : rates) CHECK(rate == doctest::Approx(20));
  for (const auto& [time_ms, sum] : bench.backend->histories.at("g"))
    CHECK(std::abs(sum - static_cast<double>(time_ms - begin_ms) / 500) <= 10);
}

TEST_CASE("a rule that is edited during an outage of all senders waits for the last to return") {
  for (const int edit_s : {130, 228}) {
    INFO("edited at ", edit_s);
    Bench bench{10s};
    const int64_t begin_ms = bench.now_ms();
    std::vector<SeriesRef> kept;
    for (const char* name : {"c_total,pod=0", "c_total,pod=1", "g,pod=0", "g,pod=1"})
      kept.push_back(sample_text::series_named(bench.store, std::string(name) + ",zone=z"));
    int sent_s[2] = {};
    bench.pass(500, [&](int second) {
      if (second == edit_s) bench.without = {"pod", "zone"};
      if (second == edit_s) bench.configure();
      for (const int sender : {0, 1}) {
        if (second >= 100 && second < 230 + 28 * sender) continue;
        for (int& next_s = sent_s[sender]; next_s <= second; next_s += 5) {
          bench.push_at(begin_ms + next_s * 1000,
                        {{fmt::format("c_total,pod={},zone=z", sender), 10 * next_s},
                         {fmt::format("g,pod={},zone=z", sender), 1}});
        }
      }
    });
    const std::vector<double> rates = rates_of(bench.backend->histories.at("c_total"));
    REQUIRE(rates.size() > 35);
    CHECK(std::ranges::min(rates) == doctest::Approx(20));
    CHECK(std::ranges::max(rates) == doctest::Approx(20));
    for (int second = 20; second < 480; ++second)
      REQUIRE_MESSAGE(bench.backend->gauges_at(begin_ms + second * 1000) == 2, second);
  }
}

}  // namespace alloy::prometheus::aggregate::on_bench
