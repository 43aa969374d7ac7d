// Feeds an aggregator from many targets, and adds up their gauges as a query does.
#pragma once

#include "components/prometheus/aggregate/testing/bench.h"
#include "signals/batch_target.h"

namespace alloy::prometheus::aggregate::on_bench {

// Twenty targets are spread over the scrape interval. The component has its defaults.
struct Targets {
  void scrape_for(int seconds) {
    bench.pass(seconds, [this](int) {
      for (int64_t pod = 0; pod < count; ++pod)
        if (bench.now_ms() / 1000 % interval_s == pod * 7 % 20 * interval_s / 20) scrape(pod);
    });
  }
  void scrape(int64_t pod) {
    const Sample report{up.get(), bench.now_ms(), 1};
    const int64_t previous_ms = scraped_ms ? std::exchange((*scraped_ms)[pod], bench.now_ms()) : 0;
    const BatchFacts::PreviousTime previous = [](const Series&) { return never; };
    const BatchFacts scraped{.reports = {&report, 1},
                             .scrape_interval = interval_s * 1s,
                             .previous_scrape_ms = previous_ms,
                             .is_new_target = arriving.erase(pod) > 0,
                             .is_shared = is_shared};
    const BatchTargetScope scope(nullptr, nullptr,
                                 is_pushed ? BatchFacts{.previous_push_ms = &previous} : scraped);
    const auto seconds = static_cast<double>((bench.now_ms() - begin_ms) / 1000);
    const std::string own = fmt::format(",pod={}{}", pod, labels);
    // A scrape keeps its series, by which the aggregator remembers their places.
    for (const std::string& name : {"g" + own, "c_total" + own})
      kept[name] = sample_text::series_named(bench.store, name);
    if (has_gauge_histograms) {
      NativeHistogram histogram = one_bucket(5, 3);
      histogram.reset_hint = NativeHistogram::ResetHint::gauge;
      return bench.push_histogram("g" + own, bench.now_ms(), histogram);
    }
    const sample_text::Values values = {{"g" + own, 5}, {"c_total" + own, seconds}};
    if (!is_led_past && pod < first_raw) return bench.push_at(bench.now_ms() - lag_ms, values);
    REQUIRE(sample_text::send(*bench.backend, bench.store, bench.now_ms() - lag_ms, values));
  }
  void stop() {
    bench.aggregator->end_missed_switches(Closings::Occasion::stop);
    bench.send(bench.aggregator->close_at_stop(Closings::Occasion::usual));
  }
  // Until `exact_from_ms`, the sum may lack series, but has none twice.
  void check_gauges(int64_t exact_from_ms = 0) const {
    CHECK(bench.backend->histories.at("g").back().value == 100);
    for (int64_t time_ms = begin_ms + 60'000; time_ms < bench.now_ms(); time_ms += 1000)
      REQUIRE_MESSAGE(
          (time_ms < exact_from_ms ? gauges_at(time_ms) <= 100 : gauges_at(time_ms) == 100),
          (time_ms - begin_ms));
  }
  double gauges_at(int64_t time_ms) const { return bench.backend->gauges_at(time_ms); }
  void check_results() const {
    const History& gauge = bench.backend->histories.at("g");
    CHECK(gauge.back().time_ms > bench.now_ms() - 240'000);
    for (const auto& [time_ms, value] : gauge) CHECK_MESSAGE(value == 100, (time_ms - begin_ms));
    const std::vector<double> rates = rates_of(bench.backend->histories.at("c_total"));
    for (const double rate : std::span(rates).subspan(3)) CHECK(rate == doctest::Approx(20));
  }

  Bench bench{1min};
  const SeriesRef up = sample_text::series_named(bench.store, "up");
  const int64_t begin_ms = bench.now_ms();
  int64_t interval_s = 60;
  int64_t count = 20;
  std::string labels = {};
  std::map<std::string, SeriesRef> kept = {};
  bool is_led_past = false;
  int64_t first_raw = INT64_MAX;  // Only the targets from this one on are led past.
  bool is_shared = false;
  bool is_pushed = false;
  bool has_gauge_histograms = false;
  std::set<int64_t> arriving = {};  // These targets haven't been scraped by this process yet.
  int64_t lag_ms = 0;
  // If this is set, each scrape tells the time of the one before it.
  std::optional<std::map<int64_t, int64_t>> scraped_ms = {};
};

}  // namespace alloy::prometheus::aggregate::on_bench
