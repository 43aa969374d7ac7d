// Holds each point of the results against the raw samples, through random churn, resets, failed
// scrapes, late data, reloads, pauses, stops and crashes.
#include "components/prometheus/aggregate/aggregator.h"

#include <random>

#include <doctest/doctest.h>
#include <fmt/format.h>

#include "base/contains.h"
#include "base/testing/large_test.h"
#include "components/prometheus/aggregate/testing/bench.h"

namespace alloy::prometheus::aggregate {
namespace {

using namespace on_bench;

// Returns how far a counter has risen by this time, if it rose evenly between its samples.
double raw_rise_until(const History& history, int64_t time_ms) {
  double rise = 0;
  const TimedValue* last = nullptr;
  for (const TimedValue& point : history) {
    if (is_stale_marker(point.value)) continue;
    if (last != nullptr && last->time_ms < time_ms) {
      const double share = static_cast<double>(time_ms - last->time_ms) /
                           static_cast<double>(point.time_ms - last->time_ms);
      rise += rise_between(last->value, point.value) * std::min(share, 1.0);
    }
    last = &point;
  }
  return rise;
}

double raw_value_at(const History& history, int64_t time_ms) {
  const auto after = std::ranges::upper_bound(history, time_ms, {}, &TimedValue::time_ms);
  return after == history.begin() || is_stale_marker(after[-1].value) ? 0 : after[-1].value;
}

// Six pods have a counter, a gauge and a native histogram with the same value.
class RandomPods {
 public:
  // Mild faults end within `max_delay`. Among harsh ones, all pods rise by 10 per second.
  enum class Faults : uint8_t { mild, harsh };

  RandomPods(unsigned seed, Faults faults)
      : random_(seed),
        is_mild_(faults == Faults::mild),
        step_ms_(std::array{1000, 2000, 6000}[seed % 3]),
        bench(std::array{1s, 2s, 7s, 15s}[seed % 4]) {
    for (Pod& pod : pods_) replace(pod);
  }

  void run(int seconds) {
    // The end is calm for long enough that what came late has been added.
    const int calm_seconds = is_mild_ ? 60 : 700;
    // A crash would lose first samples that aren't on disk yet, and no later one makes up for them.
    const int first_crash = seconds - 30;
    for (; seconds > 0; --seconds) {
      bench.clock.advance(1s);
      for (Pod& pod : pods_) catch_up(pod, seconds > calm_seconds);
      bench.close();
      if (seconds <= calm_seconds) continue;
      if (happens(50)) bench.configure(happens(2));
      if (happens(150)) be_away([] {});
      if (happens(150)) bench.disk = bench.aggregator->state(), be_away([&] { bench.start(); });
      if (is_mild_ || seconds > first_crash) continue;
      if (happens(150)) be_away([&] { bench.start(); });
      if (!happens(150)) continue;
      bench.send(bench.aggregator->close_at_stop());
      be_away([&] { bench.start(); });
    }
  }

  double raw_sum(double (*of)(const History&, int64_t), int64_t time_ms) const {
    double sum = 0;
    for (const auto& [name, history] : raw_) sum += of(history, time_ms);
    return sum;
  }

 private:
  struct Pod {
    std::string name;
    int64_t next_ms = 0;
    int64_t fails_until_ms = 0;
    int64_t held_until_ms = 0;
    int calm_scrapes = 0;
    double value = 0;
    size_t delivered = 0;
  };

  bool happens(unsigned one_in) { return random_() % one_in == 0; }
  int64_t up_to(int64_t limit) {
    return static_cast<int64_t>(random_() % static_cast<uint64_t>(limit));
  }

  void replace(Pod& pod) {
    pod = {.name = fmt::format("p{}", raw_.size()),
           .next_ms = bench.now_ms() + 1 + up_to(step_ms_)};
    pod.value = 100'000;
    raw_[pod.name];
  }
  void be_away(const std::function<void()>& come_back) {
    const int64_t away_ms = 1000 * (4 + up_to(60));
    bench.clock.advance(away_ms * 1ms);
    for (Pod& pod : pods_) {
      const int64_t missed = (bench.now_ms() - pod.next_ms) / step_ms_ + 1;
      pod.next_ms += missed * step_ms_;
      pod.value += static_cast<double>(missed * step_ms_ / 100);
      pod.calm_scrapes = 0;
    }
    come_back();
  }
  void catch_up(Pod& pod, bool may_fail) {
    for (; pod.next_ms <= bench.now_ms(); pod.next_ms += step_ms_) {
      const bool is_calm = ++pod.calm_scrapes > 3 && may_fail;
      pod.value += static_cast<double>(is_mild_ ? up_to(step_ms_ / 50) : step_ms_ / 100);
      if (is_calm && is_mild_ && happens(60)) pod.value = static_cast<double>(up_to(10));
      const int64_t end_ms = pod.next_ms + up_to(is_mild_ ? 15'000 : 60'000);
      if (is_calm && happens(50)) (happens(2) ? pod.fails_until_ms : pod.held_until_ms) = end_ms;
      if (pod.next_ms <= std::max(pod.fails_until_ms, pod.held_until_ms)) pod.calm_scrapes = 0;
      const bool ends = pod.calm_scrapes > 3 && may_fail && is_mild_ && happens(100);
      const bool fails = ends || pod.next_ms <= pod.fails_until_ms;
      raw_[pod.name].push_back({pod.next_ms, fails ? stale_marker() : pod.value});
      if (!ends) continue;
      deliver(pod);
      return replace(pod);
    }
    if (bench.now_ms() > pod.held_until_ms) deliver(pod);
  }
  void deliver(Pod& pod) {
    for (const History& history = raw_[pod.name]; pod.delivered < history.size(); ++pod.delivered) {
      const auto [time_ms, value] = history[pod.delivered];
      for (int times = happens(10) ? 2 : 1; times > 0; --times) {
        bench.push_at(time_ms, {{"c_total,pod=" + pod.name, value}, {"g,pod=" + pod.name, value}});
        bench.push_histogram("h,pod=" + pod.name, time_ms, one_bucket(value, 3));
      }
    }
  }

  std::mt19937 random_;
  const bool is_mild_;
  const int64_t step_ms_;
  std::array<Pod, 6> pods_;
  std::map<std::string, History> raw_;

 public:
  Bench bench;
};

}  // namespace

TEST_CASE("each point of prometheus.aggregate agrees with the raw series through mild faults" *
          large_test()) {
  for (unsigned seed = 1; seed <= 12; ++seed) {
    RandomPods pods(seed, RandomPods::Faults::mild);
    const int64_t began_ms = pods.bench.now_ms();
    pods.run(450);
    const int64_t interval_ms = pods.bench.arguments().interval / 1ms;
    for (const auto& [name, history] : pods.bench.backend->histories) {
      INFO("seed ", seed, ", ", name);
      CHECK(std::ssize(history) >= (pods.bench.now_ms() - began_ms - 80'000) / interval_ms);
      for (const auto& [time_ms, value] : history) {
        INFO("at ", time_ms - began_ms);
        // The buckets of a native histogram are rounded to whole counts.
        const double raw = pods.raw_sum(name == "g" ? raw_value_at : raw_rise_until, time_ms);
        REQUIRE(std::abs(value - raw) <= (name == "h" ? 30 : 0.05));
      }
    }
    CHECK(pods.bench.backend->histories.size() == 3);
  }
}

TEST_CASE("a total of prometheus.aggregate has no spike and loses nothing through harsh faults" *
          large_test()) {
  for (unsigned seed = 1; seed <= 6; ++seed) {
    INFO("seed ", seed);
    RandomPods pods(seed, RandomPods::Faults::harsh);
    pods.run(1200);
    const History& history = pods.bench.backend->histories.at("c_total");
    CHECK(std::ranges::max(rates_of(history)) <= 60 * 1.3);
    CHECK(history.back().value ==
          doctest::Approx(pods.raw_sum(raw_rise_until, history.back().time_ms)).epsilon(1e-5));
  }
}

TEST_CASE("a new total begins with a zero where its counting began") {
  Bench bench(10s);
  const int64_t began_ms = bench.now_ms() + 9000;
  bench.pass(40, [&](int second) {
    if (second >= 9) bench.push({{"c_total,pod=a", 500 + 30 * second}});
  });
  const History& history = bench.backend->histories.at("c_total");
  CHECK(history.front().time_ms == began_ms);
  CHECK(history.front().value == 0);
  CHECK(rates_of(history) == std::vector<double>(3, 30));
}

TEST_CASE("a total gets its last increase, and then a staleness marker") {
  Bench bench(10s);
  bench.pass(60, [&](int second) {
    if (second < 3) bench.push({{"c_total,pod=a", second < 2 ? 4 * second : stale_marker()}});
  });
  const History& history = bench.backend->histories.at("c_total");
  REQUIRE(history.size() == 3);
  CHECK(history[1].value == 4);
  CHECK(is_stale_marker(history[2].value));
}

TEST_CASE("an absurd sample spoils one interval of a total") {
  for (const double absurd : {0x1p64, 1.7e308}) {
    Bench bench(1s);
    bench.pass(20, [&](int second) {
      const double bad = second == 5 || second == 7 ? absurd : 0;
      bench.push({{"c_total,pod=good", 10 * second}, {"c_total,pod=bad", bad}});
    });
    const std::vector<double> rates = rates_of(bench.backend->histories.at("c_total"));
    CHECK(std::ranges::count_if(rates, [](double rate) { return rate > 10.1; }) == 2);
    CHECK(std::vector(rates.end() - 8, rates.end()) == std::vector<double>(8, 10));
  }
}

TEST_CASE("a native histogram returns to the layout of its present inputs") {
  Bench bench(1s);
  SUBCASE("after a coarse one has ended") {
    bench.pass(60, [&](int second) {
      bench.push_histogram("h,pod=a", bench.now_ms(), one_bucket(10 * second, 5, 3));
      if (second < 2) bench.push_histogram("h,pod=b", bench.now_ms(), one_bucket(second, -1));
    });
    CHECK(bench.backend->last_histogram.schema == 5);
  }
  SUBCASE("after its bounds have changed") {
    bench.pass(20, [&](int second) {
      auto histogram = one_bucket(10 * second, NativeHistogram::custom_buckets_schema);
      histogram.custom_bounds = second < 10 ? std::vector{0.1, 0.5} : std::vector{0.2, 0.6};
      bench.push_histogram("h,pod=a", bench.now_ms(), histogram);
    });
    CHECK(bench.backend->last_histogram.custom_bounds == std::vector{0.2, 0.6});
  }
  CHECK(rates_of(bench.backend->histories.at("h")).back() == 10);
  CHECK(std::ranges::max(rates_of(bench.backend->histories.at("h"))) <= 11);
}

TEST_CASE("the buckets of a classic histogram are sent together, also if they arrive apart") {
  Bench bench(2s);
  auto& histories = bench.backend->histories;
  bench.pass(40, [&](int second) {
    bench.push({{"h_bucket,le=1,pod=a", 10 * second}});
    // The other bucket is three seconds late, except for its first sample.
    const int late = second == 0 ? 0 : second - 3;
    if (late >= 0)
      bench.push_at(bench.now_ms() - (second - late) * 1000, {{"h_bucket,le=2,pod=a", 20 * late}});
    REQUIRE(histories["h_bucket,le=1"].size() == histories["h_bucket,le=2"].size());
  });
  CHECK(rates_of(histories["h_bucket,le=1"]) == std::vector<double>(18, 10));
  CHECK(rates_of(histories["h_bucket,le=2"]) == std::vector<double>(18, 20));
}

TEST_CASE("the first sum of gauges has all targets, also after a long stop") {
  Bench bench(2s);
  const auto scrape = [&](int second) { bench.push({{fmt::format("g,pod={}", second % 6), 5}}); };
  bench.pass(30, scrape);
  bench.send(bench.aggregator->close_at_stop());
  const int64_t stopped_ms = bench.now_ms();
  bench.clock.advance(2h);
  bench.start();
  bench.pass(30, scrape);
  const History& history = bench.backend->histories.at("g");
  CHECK(history.size() >= 22);
  for (const auto& [time_ms, value] : history) {
    CHECK(value == 30);
    CHECK((time_ms <= stopped_ms || time_ms > stopped_ms + 2h / 1ms));
  }
}

TEST_CASE("a counter that is slower than stale_after is counted") {
  Bench bench(1s);
  bench.arguments().stale_after = 5s;
  bench.configure();
  bench.pass(200, [&](int second) {
    if (second % 8 == 0) bench.push({{"c_total,pod=a", 10 * second}, {"g,pod=a", 5}});
  });
  // Once its step is known, a gauge doesn't flicker.
  const History& gauge = bench.backend->histories.at("g");
  CHECK(std::ranges::count(gauge.end() - 180, gauge.end(), 5, &TimedValue::value) == 180);
  CHECK(gauge.back().time_ms - gauge.end()[-180].time_ms == 179'000);
  CHECK(bench.backend->histories.at("c_total").back().value == 1920);
  CHECK(rates_of(bench.backend->histories.at("c_total")).back() == 10);
}

TEST_CASE("a rule that is rolled back by restarts doesn't count the time between twice") {
  for (const int change : {0, 1, 2}) {
    INFO("change ", change);
    Bench bench(2s);
    bench.pass(120, [&](int second) {
      if (second == 30 || second == 70) {
        bench.send(bench.aggregator->close_at_stop(Closings::Occasion::usual));
        const bool is_changed = second == 30;
        bench.selector = !is_changed || change == 0 ? R"({pod!=""})"
                         : change == 1              ? R"({pod="a"})"
                                                    : "";
        bench.without = {"pod", is_changed && change == 0 ? "code" : "other"};
        bench.start();
      }
      // The first scrape after the start comes later than the first closing.
      if (second >= 30 && second < 33) return;
      for (const char* pod : {"a", "b"})
        bench.push({{fmt::format("c_total,code=1,pod={}", pod), 10 * second}});
    });
    double counted = 0;
    for (const auto& [name, history] : bench.backend->histories) {
      History values = history;
      std::erase_if(values, [](TimedValue point) { return is_stale_marker(point.value); });
      for (size_t i = 1; i < values.size(); ++i)
        counted += rise_between(values[i - 1].value, values[i].value);
    }
    // Each change of a series' place costs one gap, and the last interval is still open.
    CHECK(counted <= 20 * 119);
    CHECK(counted >= 20 * 112);
  }
}

TEST_CASE("a total that ends while a target is down has no spike in its last sample") {
  Bench bench(5s);
  std::vector<SeriesRef> scraped;
  for (const char* name : {"c_total,pod=a", "c_total,pod=b"})
    scraped.push_back(sample_text::series_named(bench.store, name));
  bench.pass(90, [&](int second) {
    if (second == 34) bench.selector = "other", bench.configure();
    bench.push({{"c_total,pod=a", 10 * second}});
    if (second <= 27) bench.push({{"c_total,pod=b", second < 27 ? 10 * second : stale_marker()}});
  });
  const History& history = bench.backend->histories.at("c_total");
  CHECK(std::ranges::max(rates_of(history)) == 20);
  CHECK(history.end()[-2].value == 330 + 260);
}

TEST_CASE("a restart with another interval shows neither a dip nor a spike") {
  for (const auto& [before, after] : {std::pair(5s, 7s), std::pair(7s, 3s), std::pair(6s, 2s)}) {
    for (int stop = 30; stop < 37; ++stop) {
      Bench bench(before);
      bench.pass(60, [&](int second) {
        if (second == stop) {
          bench.send(bench.aggregator->close_at_stop(Closings::Occasion::usual));
          bench.arguments().interval = after;
          bench.start();
        }
        bench.push({{"c_total,pod=a", 10 * second}});
      });
      for (const double rate : rates_of(bench.backend->histories.at("c_total"))) CHECK(rate == 10);
    }
  }
}

TEST_CASE("another interval skips no point that the samples tell, and sends no other") {
  for (const auto& [before, after] : {std::pair(60, 10), std::pair(10, 60), std::pair(20, 30)}) {
    for (int change = 180; change < 240; change += 7) {
      INFO(before, " to ", after, " at ", change);
      Bench bench(before * 1s);
      const int64_t began_ms = bench.now_ms();
      bench.pass(480, [&](int second) {
        if (second == change) {
          bench.send(bench.aggregator->close_at_stop(Closings::Occasion::usual));
          bench.arguments().interval = after * 1s;
          change % 2 == 0 ? bench.start() : bench.configure();
        }
        const std::string pod = ",pod=" + std::to_string(second % 15);
        if (second % 5 == 0) bench.push({{"c_total" + pod, second}, {"g" + pod, 5}});
      });
      for (const std::string name : {"c_total", "g"}) {
        History history = bench.backend->histories.at(name);
        std::erase_if(history,
                      [&](TimedValue point) { return point.time_ms < began_ms + 100'000; });
        for (const double rate : rates_of(history))
          CHECK(rate == doctest::Approx(name == "g" ? 0 : 3).epsilon(0.001));
        // Before the change, the inputs are only known at the ends of the former intervals.
        for (int64_t time_ms = began_ms + 120'000; time_ms < began_ms + 400'000; time_ms += 1000) {
          const bool is_known =
              time_ms >= began_ms + change * 1000 || time_ms % (before * 1000) == 0;
          if (!is_known || time_ms % (after * 1000) != 0) continue;
          CHECK_MESSAGE(contains(history, time_ms, &TimedValue::time_ms), name, time_ms - began_ms);
        }
      }
    }
  }
}

TEST_CASE("a sample from the far future doesn't hold up a result") {
  Bench bench(1s);
  bench.pass(10, [&](int second) {
    bench.push_at(second == 3 ? INT64_MAX : bench.now_ms(), {{"c_total,pod=a", 10 * second}});
  });
  CHECK(rates_of(bench.backend->histories.at("c_total")) == std::vector<double>(9, 10));
}

TEST_CASE("totals from other nodes get no more room than samples") {
  Bench other(1s);
  other.push(
      {{"a_total,pod=1", 1}, {"b_total,pod=1", 1}, {"b_total,pod=2", 1}, {"c_total,pod=1", 1}});
  Bench bench(1s);
  bench.arguments().max_series = 2;
  bench.configure();
  bench.aggregator->take_records(other.aggregator->state());
  size_t inputs = 0;
  CHECK(read_records(bench.aggregator->state(), [&](const Record& record, std::string_view) {
    inputs += record.inputs.size();
  }));
  CHECK(inputs == 2);
  bench.pass(1);
  CHECK(bench.problem.contains("max_series"));
}

}  // namespace alloy::prometheus::aggregate
