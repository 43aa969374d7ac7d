#include "components/prometheus/aggregate/results.h"

#include <algorithm>
#include <cmath>
#include <numeric>

namespace alloy::prometheus::aggregate {
namespace {

// Interpolates between the two nearest values, as PromQL's quantile() does.
double quantile_of(std::vector<double>& values, double rank) {
  std::ranges::sort(values);
  const double place = rank * static_cast<double>(values.size() - 1);
  const auto lower = static_cast<size_t>(place);
  const double weight = place - std::floor(place);
  return weight == 0 ? values[lower] : values[lower] * (1 - weight) + values[lower + 1] * weight;
}

// `values` must not be empty.
double compute(const Output& output, std::vector<double>& values) {
  const auto count = static_cast<double>(values.size());
  switch (output.function) {
    case Output::sum:
      return std::reduce(values.begin(), values.end());
    case Output::min:
      return std::ranges::min(values);
    case Output::max:
      return std::ranges::max(values);
    case Output::average:
      return std::reduce(values.begin(), values.end()) / count;
    case Output::count:
      return count;
    case Output::quantile:
      return quantile_of(values, output.rank);
  }
  return 0;
}

}  // namespace

Results::Results(Table& table, int64_t time_ms) : time_ms_(time_ms) {
  for (const SeriesRef& series : table.take_ended()) add(series, time_ms_, stale_marker());
  const auto now_s = static_cast<uint32_t>(time_ms / 1000);
  Active active;
  table.for_each_group([&](Group& group, std::span<const InputNumber> inputs) {
    // A backend refuses a second value for the same time, and values from before it.
    if (!group.is_here || group.progress.sent_ms >= time_ms_) return;
    active.values.clear();
    active.histograms.clear();
    bool is_native = false;
    for (const InputNumber number : inputs) {
      const Reading& reading = table.input(number).reading;
      if (reading.time_ms == never || table.is_idle(reading, now_s)) continue;
      const Buckets* histogram = table.histogram_of(number);
      is_native = is_native || histogram != nullptr;
      if (reading.has_ended) continue;
      active.values.push_back(histogram != nullptr ? histogram->count : reading.value);
      if (histogram != nullptr) active.histograms.push_back(histogram);
    }
    if (!active.values.empty()) is_native = !active.histograms.empty();
    add_group(group, active, is_native);
  });
}

void Results::add_group(Group& group, Active& active, bool is_native) {
  Progress& progress = group.progress;
  // The last increase of inputs that have ended is still sent. The marker follows an interval
  // later.
  const bool has_increase =
      is_native ? group.histograms->pending.count > 0 : progress.total.pending != 0;
  const bool goes_on = group.rule && (!active.values.empty() || has_increase);
  if (!goes_on && !progress.is_open) return;

  for (size_t i = 0; i < group.outputs.size(); ++i) {
    const SeriesRef& series = group.outputs[i];
    const bool is_sum = goes_on && group.rule->outputs[i].function == Output::sum;
    if (is_sum && is_native) {
      add_histogram_total(group, series, active);
    } else if (is_sum && group.kind() == Kind::counter) {
      add_total(group, series);
    } else if (goes_on && !active.values.empty()) {
      add(series, time_ms_, compute(group.rule->outputs[i], active.values));
    } else if (progress.is_open) {
      add(series, time_ms_, stale_marker());
    }
  }
  progress.sent_ms = time_ms_;
  progress.is_open = goes_on;
  if (!goes_on) return;
  // Without a sum, nobody has taken these.
  progress.total.pending = 0;
  if (group.histograms) group.histograms->pending = {};
}

// A new total begins with a zero. Otherwise, queries would miss the increase of its first interval.
void Results::add_total(Group& group, const SeriesRef& series) {
  Total<double>& total = group.progress.total;
  if (group.progress.sent_ms == never) add(series, time_ms_ - 1, 0);
  total.sent += total.pending;
  add(series, time_ms_, total.sent);
}

void Results::add_histogram_total(Group& group, const SeriesRef& series, const Active& active) {
  if (!active.histograms.empty() && active.histograms.front()->is_gauge) {
    Buckets sum;
    for (const Buckets* histogram : active.histograms) sum.add(*histogram);
    sum.is_gauge = true;
    return add(series, time_ms_, sum);
  }
  Total<Buckets>& total = *group.histograms;
  if (total.pending.count == 0 && !active.histograms.empty())
    total.pending = active.histograms.front()->emptied();
  if (group.progress.sent_ms == never) add(series, time_ms_ - 1, total.pending.emptied());
  // If the inputs have changed between custom and exponential buckets, the total begins again.
  if (!total.sent.add(total.pending)) total.sent = total.pending;
  add(series, time_ms_, total.sent);
}

void Results::add(const SeriesRef& series, int64_t time_ms, double value) {
  samples_.push_back({series_.emplace_back(series).get(), time_ms, value});
}

void Results::add(const SeriesRef& series, int64_t time_ms, const Buckets& histogram) {
  histograms_.push_back(
      {series_.emplace_back(series).get(), time_ms, &natives_.emplace_back(histogram.to_native())});
}

}  // namespace alloy::prometheus::aggregate
