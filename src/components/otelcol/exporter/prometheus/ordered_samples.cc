#include "components/otelcol/exporter/prometheus/ordered_samples.h"

namespace alloy::otelcol::exporter_prometheus {

void OrderedSamples::offer(const OfferedSample& offered) {
  const auto [known, is_first] = newest_.try_emplace(offered.series);
  int64_t& newest_ms = known->second;
  if (is_first) newest_ms = times_.newest(*offered.series);
  int64_t time_ms = offered.time_ms;
  if (time_ms == OfferedSample::now) time_ms = now_ms_;
  if (offered.if_late == IfLate::moved) time_ms = std::max(time_ms, newest_ms);
  if (time_ms < newest_ms && offered.if_late == IfLate::dropped) {
    ++late_;
    return;
  }
  if (offered.start_ms != OfferedSample::no_start) {
    created_.push_back({offered.series, offered.start_ms, time_ms});
    const int64_t sent_ms = newest_ms == SeriesTimes::none ? times_.unknown_until_ms() : newest_ms;
    if (offered.start_ms < time_ms && offered.start_ms > sent_ms) mark_start(offered);
  }
  // Samples from later than this have a wrong clock: those that follow may well be older.
  constexpr int64_t ahead_max_ms = int64_t{10} * 60 * 1000;
  if (time_ms <= now_ms_ + ahead_max_ms) newest_ms = std::max(newest_ms, time_ms);
  if (offered.histogram != nullptr) {
    histograms_.push_back({offered.series, time_ms, offered.histogram});
  } else {
    samples_.push_back({offered.series, time_ms, offered.value});
  }
}

void OrderedSamples::mark_start(const OfferedSample& offered) {
  if (offered.histogram == nullptr)
    return samples_.push_back({offered.series, offered.start_ms, 0});
  NativeHistogram& empty = zeros_.emplace_back();
  empty.reset_hint = NativeHistogram::ResetHint::yes;
  empty.schema = offered.histogram->schema;
  empty.zero_threshold = offered.histogram->zero_threshold;
  empty.custom_bounds = offered.histogram->custom_bounds;
  histograms_.push_back({offered.series, offered.start_ms, &empty});
}

}  // namespace alloy::otelcol::exporter_prometheus
