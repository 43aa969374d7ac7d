// Runs an aggregator second by second, and keeps every point that it sends.
#pragma once

#include <doctest/doctest.h>

#include "components/prometheus/aggregate/aggregator.h"
#include "components/prometheus/remote_write/series_tracker.h"
#include "components/prometheus/shared/testing/sample_text.h"

namespace alloy::prometheus::aggregate::on_bench {

struct TimedValue {
  int64_t time_ms = 0;
  double value = 0;
};
using History = std::vector<TimedValue>;

// Keeps all samples, and refuses what a backend would. A native histogram stands for its count.
struct StrictBackend final : MetricsReceiver, remote_write::KnowsActiveSeries {
  explicit StrictBackend(const SeriesStore& series_store) : store(series_store) {}
  Result<> receive(const MetricBatch& batch) override {
    for (const auto& [series, time_ms, value] : batch.samples) add(*series, {time_ms, value});
    for (const auto& [series, time_ms, histogram] : batch.histograms) {
      REQUIRE(find_problem(*histogram) == "");
      REQUIRE_FALSE(histogram->is_float);
      add(*series, {time_ms, static_cast<double>(histogram->count)});
      last_histogram = *histogram;
    }
    return {};
  }
  bool is_active(const Series& series) override {
    const auto found = histories.find(sample_text::name_of(store, series));
    return knows_series && found != histories.end() && !is_stale_marker(found->second.back().value);
  }
  // Adds up the series `g` as a query at that time does.
  double gauges_at(int64_t time_ms) const {
    double sum = 0;
    for (const auto& [name, history] : histories) {
      const auto next = std::ranges::upper_bound(history, time_ms, {}, &TimedValue::time_ms);
      if (name.starts_with('g') && next != history.begin() && !is_stale_marker(next[-1].value))
        sum += next[-1].value;
    }
    return sum;
  }
  void add(const Series& series, TimedValue point) {
    History& history = histories[sample_text::name_of(store, series)];
    // A backend ignores a sample that it already has.
    if (!history.empty() && history.back().time_ms == point.time_ms && takes_repeated_markers &&
        is_stale_marker(history.back().value) && is_stale_marker(point.value))
      return;
    CHECK_MESSAGE((history.empty() || history.back().time_ms < point.time_ms),
                  sample_text::name_of(store, series), " ", point.value, " at ", point.time_ms);
    history.push_back(point);
  }

  const SeriesStore& store;
  std::map<std::string, History> histories;
  NativeHistogram last_histogram;
  bool takes_repeated_markers = false;
  bool knows_series = true;  // A writer forgets them at a restart.
};

// Nothing sleeps on a bench, so time needn't wait for other threads, as that of ManualClock does.
struct BenchClock final : Clock {
  WallTime wall() const override { return began + elapsed; }
  SteadyTime steady() const override { return SteadyTime(elapsed); }
  Task<Wake> sleep_until(SteadyTime, StopToken) override { co_return Wake::stopped; }
  void advance(Duration by) { elapsed += by; }

  const WallTime began = ManualClock().wall();
  Duration elapsed{};
};

// Gives an aggregator a clock, a disk and a backend. It adds up over the label `pod`.
class Bench : private ComponentHost {
 public:
  explicit Bench(Duration interval) : arguments_{.forward_to = {backend}, .interval = interval} {
    services_.add<SeriesStore>(store);
    start();
  }
  ~Bench() override { aggregator->shut_down(); }

  int64_t now_ms() const { return to_unix_milliseconds(clock.wall()); }
  Arguments& arguments() { return arguments_; }
  void limit_memory(MemoryBudget& memory) {
    services_.add<MemoryBudget>(memory);
    start();
  }
  void configure(bool has_other_rule = false) {
    std::vector<RulePointer> rules;
    for (const std::string& match : {std::string("unused"), selector}) {
      if (match.empty()) continue;
      const RuleArguments rule{
          .match = match, .without = without, .type = type, .end_input = ends_input};
      rules.push_back(std::make_shared<const Rule>(Rule::create(rule).value()));
    }
    if (!has_other_rule) rules.erase(rules.begin());
    for (const RuleArguments& rule : rules_before)
      rules.insert(rules.begin(), std::make_shared<const Rule>(Rule::create(rule).value()));
    aggregator->configure(rules, arguments_);
  }
  // Unless it has just saved, this is a crash.
  void start() {
    if (aggregator) aggregator->shut_down();
    metrics_ = std::make_unique<MetricRegistry>();
    aggregator = std::make_unique<Aggregator>(Options{.metrics = *metrics_,
                                                      .executor = executor_,
                                                      .clock = clock,
                                                      .services = services_,
                                                      .stability_min = Stability::experimental,
                                                      .host = *this});
    configure();
    aggregator->restore_passed_series(passed_on_disk);
    aggregator->restore(disk);
  }
  void send(Aggregator::Closed closed) {
    disk = std::move(closed.state);
    passed_on_disk = aggregator->passed_series();
    problem = closed.problem;
    REQUIRE(aggregator->send(closed.results).has_value());
  }
  void close() {
    aggregator->end_missed_switches(Closings::Occasion::usual);
    if (auto closed = aggregator->close_intervals()) send(*std::move(closed));
  }
  // Calls `each` with the number of the second.
  void pass(int seconds, const std::function<void(int)>& each = {}) {
    for (int second = 0; second < seconds; ++second) {
      if (each) each(second);
      clock.advance(1s);
      close();
    }
  }
  void push(const sample_text::Values& values) { push_at(now_ms(), values); }
  void push_at(int64_t time_ms, const sample_text::Values& values) {
    REQUIRE(sample_text::send(*aggregator, store, time_ms, values).has_value());
  }
  void push_histogram(std::string_view name, int64_t time_ms, const NativeHistogram& histogram) {
    const SeriesRef series = sample_text::series_named(store, name);
    const HistogramSample sample{series.get(), time_ms, &histogram};
    REQUIRE(aggregator->receive({.histograms = {&sample, 1}}).has_value());
  }

  SeriesStore store;
  BenchClock clock;
  const std::shared_ptr<StrictBackend> backend = std::make_shared<StrictBackend>(store);
  std::string selector = R"({pod!=""})";
  std::vector<std::string> without = {"pod"};
  std::string type = "auto";
  bool ends_input = false;
  std::vector<RuleArguments> rules_before;
  std::string disk;
  std::string passed_on_disk;
  std::string problem;

 private:
  void set_exports(std::shared_ptr<const void>) override {}
  void set_health(HealthState, std::string) override {}

  Executor executor_{1};
  Services services_;
  Arguments arguments_;
  std::unique_ptr<MetricRegistry> metrics_;

 public:
  std::unique_ptr<Aggregator> aggregator;
};

inline double rise_between(double before, double after) {
  return after < before ? after : after - before;
}

// Returns the rate per second between each two values.
inline std::vector<double> rates_of(History history) {
  std::erase_if(history, [](const TimedValue& point) { return is_stale_marker(point.value); });
  std::vector<double> rates;
  for (size_t i = 1; i < history.size(); ++i) {
    rates.push_back(rise_between(history[i - 1].value, history[i].value) * 1000 /
                    static_cast<double>(history[i].time_ms - history[i - 1].time_ms));
  }
  return rates;
}

inline NativeHistogram one_bucket(double count, int32_t schema, int32_t index = 1) {
  NativeHistogram histogram;
  histogram.schema = schema;
  histogram.sum = count;
  if (is_stale_marker(count) || count == 0) return histogram;
  histogram.count = static_cast<uint64_t>(count);
  histogram.positive_spans = {{index, 1}};
  histogram.positive_deltas = {static_cast<int64_t>(count)};
  return histogram;
}

}  // namespace alloy::prometheus::aggregate::on_bench
