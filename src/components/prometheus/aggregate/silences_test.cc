// The intervals that a silent source has missed stay open for it, and take no memory each.
#include "components/prometheus/aggregate/testing/bench.h"
#include "signals/batch_target.h"

namespace alloy::prometheus::aggregate::on_bench {
namespace {

// Each bucket has the same count.
NativeHistogram level_buckets(uint32_t buckets, int64_t count) {
  NativeHistogram histogram;
  histogram.schema = 8;
  histogram.count = buckets * static_cast<uint64_t>(count);
  histogram.positive_spans = {{0, buckets}};
  histogram.positive_deltas.resize(buckets);
  histogram.positive_deltas.front() = count;
  return histogram;
}

size_t buckets_in(const Progress& progress) {
  size_t buckets = 0;
  const auto count = [&](const std::unique_ptr<Buckets>& histogram) {
    buckets += histogram ? histogram->positive.size() : 0;
  };
  for (const Window& window : progress.windows) count(window.increase.histogram);
  for (const OwnPoint& point : progress.own_points) count(point.amount.histogram);
  return buckets;
}

// Each series rises by 1 per second, or has that rise in each of its buckets. Gauges stay at 5.
void push_all(Bench& bench, int64_t second, uint32_t buckets = 160) {
  const auto value = static_cast<double>(second + 1);
  bench.push({{"c_total,pod=a", value}, {"own_total", value}, {"g,pod=a", 5}});
  for (const char* name : {"h,pod=a", "own"})
    bench.push_histogram(name, bench.now_ms(), level_buckets(buckets, second + 1));
  NativeHistogram gauge = level_buckets(buckets, 5);
  gauge.reset_hint = NativeHistogram::ResetHint::gauge;
  bench.push_histogram("level,pod=a", bench.now_ms(), gauge);
}

// Leaves the first samples after the silence in open intervals.
void pass_silence(Bench& bench, int seconds, uint32_t buckets = 160) {
  bench.selector = R"({__name__=~".+"})";
  bench.configure();
  bench.pass(41, [&](int second) { push_all(bench, second, buckets); });
  bench.pass(seconds);
  push_all(bench, 41 + seconds, buckets);
}

// Each counter of a pod rises by 10 per second, except for a bucket that stays empty.
struct FailingPods {
  FailingPods() {
    bench.arguments().max_delay = 2s;
    bench.arguments().stale_after = 1min;
    bench.configure();
  }
  void scrape(const std::string& pod, int second, bool fails) {
    if (std::exchange(has_failed[pod], fails) && fails) return;
    const Sample report{up.get(), bench.now_ms(), fails ? 0.0 : 1.0};
    const BatchTargetScope scope(nullptr, nullptr,
                                 {.reports = {&report, 1}, .scrape_interval = 1s});
    const double value = fails ? stale_marker() : 10 * (second - started_s);
    const std::string own = ",pod=" + pod;
    bench.push({{"c_total" + own, value},
                {"h_bucket,le=1" + own, fails ? value : 0},
                {"h_bucket,le=2" + own, value}});
    bench.push_histogram("n" + own, bench.now_ms(), one_bucket(value, schema));
  }
  std::vector<int64_t> times_of(const std::string& name) const {
    std::vector<int64_t> times;
    for (const TimedValue& point : bench.backend->histories.at(name))
      times.push_back(point.time_ms);
    return times;
  }
  History values_of(const std::string& name) const {
    History history = bench.backend->histories.at(name);
    std::erase_if(history, [](const TimedValue& point) { return is_stale_marker(point.value); });
    return history;
  }

  Bench bench{2s};
  const int64_t begin_ms = bench.now_ms();
  const SeriesRef up = sample_text::series_named(bench.store, "up");
  std::map<std::string, bool> has_failed;
  int started_s = -1000;
  int32_t schema = 3;
};

}  // namespace

TEST_CASE_FIXTURE(FailingPods, "a total that makes up for one target has no dip when all fail") {
  bool restarts = false;
  SUBCASE("in one process") { restarts = false; }
  SUBCASE("across a crash") { restarts = true; }
  bench.pass(100, [&](int second) {
    const bool all_fail = second >= 26 && second < 44;
    if (second == 34 && restarts) bench.start();
    scrape("a", second, all_fail || (second >= 8 && second < 18));
    scrape("b", second, all_fail);
  });
  for (const std::string name : {"c_total", "h_bucket,le=2", "n"}) {
    CAPTURE(name);
    History history = values_of(name);
    CHECK(history.back().value == 20 * (history.back().time_ms - begin_ms) / 1000);
    std::erase_if(history, [&](auto point) { return point.time_ms < begin_ms + 18'000; });
    CHECK(history.size() >= 40);
    CHECK(std::ranges::min(rates_of(history)) >= 20);
    CHECK(std::ranges::max(rates_of(history)) <= 23);
  }
  CHECK(times_of("h_bucket,le=1") == times_of("h_bucket,le=2"));
}

TEST_CASE_FIXTURE(FailingPods,
                  "all buckets make up for a target and end together if none returns") {
  bench.pass(300, [&](int second) {
    if (second > 70) return;
    scrape("a", second, second == 70 || (second >= 8 && second < 60));
    scrape("b", second, second == 70);
  });
  for (const std::string name : {"c_total", "h_bucket,le=2", "n"}) {
    CAPTURE(name);
    CHECK(values_of(name).back().value == 20 * 69);
    CHECK(is_stale_marker(bench.backend->histories.at(name).back().value));
  }
  CHECK(times_of("h_bucket,le=1") == times_of("c_total"));
  CHECK(times_of("h_bucket,le=2") == times_of("c_total"));
}

TEST_CASE_FIXTURE(FailingPods, "the marker of a total doesn't delay what was counted before it") {
  int event_s = 0;
  SUBCASE("in one process") { event_s = -1; }
  SUBCASE("across a crash in the silence") { event_s = 20; }
  bench.pass(60, [&](int second) {
    if (second == event_s) bench.start();
    for (const char* pod : {"a", "b"}) scrape(pod, second, second >= 11 && second < 30);
  });
  for (const std::string name : {"c_total", "h_bucket,le=2", "n"}) {
    CAPTURE(name);
    CHECK(values_of(name).size() + 1 == times_of(name).size());
    CHECK(std::ranges::min(rates_of(values_of(name))) == 20);
    CHECK(std::ranges::max(rates_of(values_of(name))) == 20);
  }
}

TEST_CASE_FIXTURE(FailingPods, "a total that begins at zero behind its marker has no spike") {
  bench.pass(90, [&](int second) {
    if (second == 30) schema = 4, started_s = 10;
    // The last sample is five seconds before the marker.
    if (second <= 10 || second >= 15) scrape("a", second, second >= 15 && second < 30);
  });
  CHECK(std::ranges::max(rates_of(values_of("n"))) <= 13);
  CHECK(values_of("n").back().value == 10 * (88 - started_s));
}

TEST_CASE("the stored totals after a silence have the same size however long it was") {
  std::vector<size_t> sizes;
  for (const int seconds : {20, 200}) {
    Bench bench(2s);
    pass_silence(bench, seconds);
    sizes.push_back(bench.aggregator->state().size());
  }
  CHECK(sizes[1] < sizes[0] * 11 / 10);
}

TEST_CASE("a result keeps a few copies of the buckets however many intervals a sample spans") {
  const Timing timing{.interval_ms = 1000, .stale_after_ms = 3'600'000};
  const Buckets buckets = Buckets::from(level_buckets(160, 100'000)).value();
  Progress progress;
  const Progress::Span span{.from_ms = 500, .to_ms = 2'000'500, .arrived_ms = 2'000'500};
  progress.trace_own({}, Amount::of(0, &buckets), Amount::of(0, &buckets), span, timing);
  for (int input = 0; input < 100; ++input) progress.spread(Amount::of(0, &buckets), span, timing);
  CHECK(buckets_in(progress) <= 6 * 160);
  CHECK(progress.take_until(1'000'000).size() == 100 * 160 * 49'975);
  CHECK(progress.take_until(INT64_MAX).size() == 100 * 160 * 50'025);
}

TEST_CASE("each interval of a silence gets its share, also of a large histogram") {
  for (const std::string_view event : {"none", "restart", "new interval"}) {
    CAPTURE(event);
    constexpr uint32_t buckets = 600;
    Bench bench(2s);
    pass_silence(bench, 200, buckets);
    if (event == "new interval") bench.arguments().interval = 4s;
    if (event != "none") {
      bench.disk = bench.aggregator->state();
      bench.start();
    }
    bench.pass(1);
    bench.pass(20, [&](int second) { push_all(bench, 242 + second, buckets); });
    const size_t points_min = event == "new interval" ? 70 : 125;
    for (const auto& [name, rate] : {std::pair{"c_total", 1U}, {"h", buckets}}) {
      CHECK(bench.backend->histories.at(name).size() > points_min);
      for (const double found : rates_of(bench.backend->histories.at(name)))
        REQUIRE(found == doctest::Approx(rate).epsilon(0.01));
    }
    for (const auto& [name, rate] : {std::pair{"own_total", 1U}, {"own", buckets}}) {
      // The points of a result's own series aren't stored.
      if (event == "none") CHECK(bench.backend->histories.at(name).size() > points_min);
      for (const double found : rates_of(bench.backend->histories.at(name)))
        REQUIRE(found == doctest::Approx(rate).epsilon(0.01));
    }
    for (const auto& [name, value] : {std::pair{"g", 5U}, {"level", 5 * buckets}}) {
      CHECK(bench.backend->histories.at(name).size() > points_min);
      for (const TimedValue& point : bench.backend->histories.at(name))
        REQUIRE(point.value == value);
    }
  }
}

TEST_CASE("another interval doesn't multiply the buckets of a silence, and makes no spike") {
  for (const std::string_view event : {"reload", "restart", "reload before the return"}) {
    CAPTURE(event);
    constexpr uint32_t buckets = 2000;
    Bench bench(2s);
    bench.selector = "h";
    bench.configure();
    const auto push = [&](int second) {
      bench.push_histogram("h,pod=a", bench.now_ms(), level_buckets(buckets, second + 1));
    };
    bench.pass(41, push);
    bench.pass(200);
    if (event != "reload before the return") push(241);
    const size_t bytes = (bench.disk = bench.aggregator->state()).size();
    bench.arguments().interval = 4s;
    event == "restart" ? bench.start() : bench.configure();
    CHECK(bench.aggregator->state().size() < 2 * bytes);
    bench.pass(1);
    bench.pass(20, [&](int second) { push(242 + second); });
    const History& history = bench.backend->histories.at("h");
    CHECK(history.size() < 40);
    CHECK(history.back().time_ms > bench.now_ms() - 10'000);
    for (const double found : rates_of(history))
      REQUIRE(found == doctest::Approx(buckets).epsilon(0.01));
  }
}

TEST_CASE("a release that knows no rows is told to send no point before their end") {
  SeriesStore store;
  const SeriesRef result = sample_text::series_named(store, "c_total");
  Progress progress;
  progress.skip_until(1000);
  progress.spread({200}, {.from_ms = 1000, .to_ms = 201'000, .arrived_ms = 201'000},
                  {.interval_ms = 1000});
  RecordWriter writer(store.pool());
  writer.begin({}, *result, nullptr);
  writer.add_progress(progress, 201'000);
  writer.add_windows(progress, 1000, 0);
  std::string bytes;
  writer.end(bytes);
  const auto first_point_ms = [&] {
    int64_t time_ms = never;
    REQUIRE(read_records(bytes, [&](const Record& record, std::string_view) {
      time_ms = record.progress->first_point_ms;
    }));
    return time_ms;
  };
  CHECK(first_point_ms() == 1000);
  // The tag of the rows becomes that of an unknown field.
  bytes.replace(bytes.rfind("\xea\x01"), 2, "\xfa\x7f");
  CHECK(first_point_ms() == 201'000);
}

TEST_CASE("the histograms that fill a silence are passed on in pieces") {
  constexpr uint32_t buckets = 2000;
  Bench bench(2s);
  pass_silence(bench, 100, buckets);
  Aggregator::Closed closed = bench.aggregator->close_at_stop();
  size_t histograms = 0;
  closed.results.for_each_batch([&](const Results::Batch& batch) {
    histograms += batch.histograms.size();
    CHECK(batch.histograms.size() <= 50);
  });
  CHECK(histograms >= 150);
}

TEST_CASE("the oldest intervals give their increase to the next one when too many wait") {
  const Timing timing{.interval_ms = 1000};
  Progress progress;
  for (int64_t from_ms = 500; from_ms < 20'000'000; from_ms += 200'000) {
    const int64_t to_ms = from_ms + 200'000;
    progress.spread({200}, {.from_ms = from_ms, .to_ms = to_ms, .arrived_ms = to_ms}, timing);
    REQUIRE(progress.windows.back().end_ms - progress.windows.front().first_ms() <
            windows_max * 1000);
  }
  CHECK(progress.first_point_ms == progress.windows.front().end_ms);
  CHECK(progress.take_until(INT64_MAX).value == 20'000);
}

}  // namespace alloy::prometheus::aggregate::on_bench
