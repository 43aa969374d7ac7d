#include "components/prometheus/aggregate/results.h"

#include <algorithm>
#include <cmath>

namespace alloy::prometheus::aggregate {
namespace {

// A silent sender's results may all be interpolated at once, so points are at least this far apart.
constexpr int64_t filling_step_min_ms = 60'000;
// A backend may refuse older points.
constexpr int64_t filled_max_ms = 15 * 60'000;

// Interpolates between the two nearest values, as PromQL's quantile() does.
double quantile_of(std::vector<double>& values, double rank) {
  std::ranges::sort(values);
  const double place = rank * static_cast<double>(values.size() - 1);
  const auto lower = static_cast<size_t>(place);
  const double weight = place - std::floor(place);
  return weight == 0 ? values[lower] : values[lower] * (1 - weight) + values[lower + 1] * weight;
}

// `values` must not be empty.
double compute(const Output& output, InputValues& values) {
  switch (output.function) {
    case Output::sum:
      return values.sum;
    case Output::min:
      return values.min;
    case Output::max:
      return values.max;
    case Output::average:
      return values.sum / values.count;
    case Output::count:
      return values.count;
    case Output::quantile:
      return quantile_of(values.all, output.rank);
  }
  return 0;
}

// Tells whether a total is too large to show the increase.
bool is_too_large(double total, double increase) {
  constexpr double error_max = 1e-3;
  return !(std::abs(total) <= exact_count_max) ||
         std::abs(total + increase - total - increase) > std::abs(increase) * error_max;
}

bool is_worse_than(const Buckets& total, const Buckets& increase) {
  return total.is_coarser_than(increase) || is_too_large(total.count, increase.count) ||
         is_too_large(total.sum, increase.sum);
}

}  // namespace

Results::Results(Table& table, const Closings& closings, int64_t now_ms)
    : timing_(table.timing()), parts_(1) {
  for (const EndedOutput& ended : table.take_ended())
    add(ended.series, ended.time_ms, stale_marker());
  if (closings.ready == 0) return;
  const auto now_s = static_cast<uint32_t>(now_ms / 1000);
  table.for_each_group([&](Group& group, std::span<const InputNumber> inputs) {
    const Closing& closing = closings.groups[static_cast<size_t>(&group - table.groups().data())];
    if (!closing.is_ready) return;
    if (!family_.empty() && family_.back()->head.owner_key != group.head.owner_key)
      end_family(table.store());
    family_.push_back(&group);
    Subject subject{.table = table, .group = group, .inputs = inputs};
    const bool needs_inputs = !group.is_total() || group.form != Group::Form::number ||
                              (group.rule && group.rule->has_statistics());
    if (!needs_inputs) inputs = {};
    table.prefetch_inputs(inputs);
    subject.live.reserve(inputs.size());
    for (const InputNumber number : inputs) {
      const Reading& reading = table.input(number).reading;
      if (reading.time_ms == never || reading.has_ended ||
          table.is_idle(table.input(number), now_s))
        continue;
      subject.live.push_back(number);
      const Buckets* histogram = table.histogram_of(number);
      if (histogram == nullptr || !table.is_awaited(reading, group, now_s)) continue;
      if (!subject.layout) subject.layout = histogram->emptied();
      subject.layout->coarsen_to(*histogram);
    }
    add_group(subject, closing, now_ms);
  });
  end_family(table.store());
}

// Sets the metric types of the outputs. Totals that lack the buckets or the count of their
// histogram are plain counters.
void Results::end_family(const SeriesStore& store) {
  constexpr size_t samples_per_batch = 10'000;
  const auto has_suffix = [&](std::string_view suffix) {
    return std::ranges::any_of(family_, [&](const Group* group) {
      return group->is_part && store.label(*group->result, metric_name_label).ends_with(suffix);
    });
  };
  const bool is_whole = has_suffix("_bucket") && has_suffix("_count");
  Part& part = parts_.back();
  for (const Group* group : family_) {
    const bool is_histogram = group->form != Group::Form::number || (is_whole && group->is_part);
    for (size_t i = 0; i < group->outputs.size(); ++i) {
      const std::string_view name = store.label(*group->outputs[i], metric_name_label);
      if (!part.types.families().empty() && part.types.families().back().name == name) continue;
      keep(group->outputs[i]);
      const bool counts = group->is_total() && group->rule->outputs[i].function == Output::sum;
      const FamilyType counting = is_histogram ? FamilyType::histogram : FamilyType::counter;
      part.types.add(name, counts ? counting : FamilyType::gauge);
    }
  }
  family_.clear();
  if (part.points.size() + part.filled < samples_per_batch) return;
  part.points.shrink_to_fit();
  parts_.emplace_back();
}

void Results::add_group(Subject& subject, const Closing& closing, int64_t now_ms) {
  Group& group = subject.group;
  Progress& progress = group.progress;
  const int64_t sent_before_ms = progress.sent_ms;
  add_intervals(subject, closing);
  // Fills the time spent waiting for silent series with points, or queries would miss the increase.
  if (closing.makes_up && closing.last_ms != never && progress.is_open) {
    const Timing& timing = subject.table.timing();
    const int64_t step_ms = timing.end_from(filling_step_min_ms);
    const int64_t from_ms = std::max(progress.next_ms(), closing.last_ms - filled_max_ms);
    for (int64_t end_ms = timing.end_from(from_ms); end_ms < closing.last_ms; end_ms += step_ms) {
      InputValues none;
      add_point(subject, end_ms, progress.take_until(end_ms), none);
    }
  }
  if (closing.last_ms > progress.sent_ms) {
    InputValues values;
    for (const InputNumber number : subject.live) subject.table.add_value(number, values);
    const int64_t before_ms = progress.closed_ms();
    add_point(subject, closing.last_ms, progress.take_until(INT64_MAX), values);
    if (closing.resume_ms != never) {
      progress.before_stop_ms = before_ms;
      progress.skip_until(closing.resume_ms);
    }
  }
  if (closing.marker_ms == never || !progress.is_open) return;
  // A counter that has ended sends its last value at once, not at the end of its interval.
  if (group.is_total() && group.has_own_values() && !progress.own_points.empty()) {
    InputValues none;
    const int64_t last_ms = std::max(progress.own_points.back().time_ms, progress.sent_ms);
    add_point(subject, last_ms, progress.take_until(INT64_MAX), none);
  }
  const int64_t marker_ms = std::max(closing.marker_ms, progress.sent_ms + 1);
  if (marker_ms > now_ms && !closing.is_ahead) return;
  add_departures(subject, marker_ms, {});
  // Floats may be sent before histograms, so a float marker waits until those have left.
  if (group.form != Group::Form::number && progress.sent_ms != sent_before_ms) return;
  // Queries drop a series after their lookback time; a staleness marker would then hide its last
  // point.
  if (now_ms - progress.sent_ms < lookback_ms - subject.table.timing().interval_ms ||
      group.ended_ms >= progress.sent_ms) {
    for (const SeriesRef& series : group.outputs) add(series, marker_ms, stale_marker());
  }
  // A staleness marker has no value, so the next point gets all counts since the last real point.
  if (group.is_total()) {
    progress.before_stop_ms = progress.closed_ms();
    progress.skip_until(marker_ms + 1);
  }
  progress.sent_ms = marker_ms;
  progress.is_open = false;
}

void Results::add_intervals(Subject& subject, const Closing& closing) {
  Progress& progress = subject.group.progress;
  const Timing& timing = subject.table.timing();
  if (closing.until_ms < closing.from_ms) return;
  for (const InputNumber number : subject.live)
    subject.table.add_last_value(number, closing.from_ms, closing.until_ms + 1);
  // Cut the progress at window boundaries, so that each window is sent whole or not at all, and its
  // points lie on one straight line.
  progress.cut_after(closing.from_ms - 1);
  progress.cut_after(closing.until_ms);
  if (!progress.late.is_zero()) {
    progress.cut_after(progress.late_until_ms - 1);
    progress.cut_after(progress.late_until_ms + timing.interval_ms - 1);
  }
  // Intervals are separated where gauges may leave between points, or where `interval` has changed.
  progress.separate_until(subject.table.may_go_raw(subject.group) ? closing.until_ms
                                                                  : progress.former_until_ms);
  // An interval without a point hands its increase to the next one. That is no spike, because the
  // time between the two points is longer by as much.
  Amount increase;
  auto sent_end = progress.windows.begin();
  for (auto window = sent_end; window != progress.windows.end(); ++window) {
    if (window->end_ms > closing.until_ms) break;
    if (window->end_ms < closing.from_ms || window->end_ms % timing.interval_ms != 0 ||
        !progress.has_point_at(window->end_ms))
      continue;
    for (; sent_end < window; ++sent_end) increase.add(sent_end->increase);
    ++sent_end;
    increase.add(window->increase.take(share_of(1, window->intervals)));
    end_vacant_gauge(subject, closing, window->first_ms());
    add_departures(subject, window->first_ms(), window->values);
    add_point(subject, window->first_ms(), std::exchange(increase, {}), window->values);
    if (window->intervals > 1)
      add_point(subject, window->end_ms, std::move(window->increase), window->values, Gap::filled);
  }
  progress.windows.erase(progress.windows.begin(), sent_end);
  end_vacant_gauge(subject, closing, closing.until_ms + 1);
  if (!subject.group.is_total())
    progress.sent_ms = std::max(progress.sent_ms, timing.end_until(closing.until_ms));
}

// Ends a gauge's sum while all its input series count in other results, so none counts twice.
void Results::end_vacant_gauge(Subject& subject, const Closing& closing, int64_t before_ms) {
  Group& group = subject.group;
  if (group.is_total() || !group.progress.is_open || group.form != Group::Form::number) return;
  const int64_t due_ms = subject.table.timing().end_from(group.progress.next_ms());
  if (due_ms < closing.from_ms || due_ms >= before_ms || group.is_unchanged() ||
      !group.progress.has_point_at(due_ms) ||
      !subject.table.may_have_moved(group, group.progress.sent_ms))
    return;
  add_departures(subject, due_ms, {});
  for (const SeriesRef& series : group.outputs) add(series, due_ms, stale_marker());
  group.progress.sent_ms = due_ms;
}

void Results::add_departures(Subject& subject, int64_t until_ms, const InputValues& staying) {
  // The point or staleness marker that is added next keeps these points' series alive.
  for (const auto& [series, time_ms, value] :
       subject.table.take_departures(subject.group, subject.inputs, until_ms, staying))
    parts_.back().points.push_back({series, time_ms, value});
}

void Results::add_point(Subject& subject, int64_t time_ms, Amount increase, InputValues& values,
                        Gap gap) {
  Group& group = subject.group;
  const bool is_total = group.is_total();
  if (!is_total && values.count == 0) return;
  const SeriesRef* total = nullptr;
  for (size_t i = 0; i < group.outputs.size(); ++i) {
    const Output& output = group.rule->outputs[i];
    const bool is_sum = output.function == Output::sum;
    const bool lacks_values = values.count == 0 || (output.function == Output::quantile &&
                                                    values.all.size() != values.count);
    if (is_sum && is_total) {
      total = &group.outputs[i];
    } else if (is_sum && values.histogram) {
      values.histogram->is_gauge = true;
      group.last_values[i] = values.histogram->count;
      add(group.outputs[i], time_ms, *values.histogram);
      if (gap == Gap::filled) fill_gap();
    } else if (!lacks_values) {
      group.last_values[i] = compute(output, values);
      add(group.outputs[i], time_ms, group.last_values[i]);
      if (gap == Gap::filled) fill_gap();
    }
  }
  const bool is_own = is_total ? group.has_own_values() : group.is_unchanged();
  if (std::exchange(group.progress.is_own, is_own) && !is_own) group.progress.must_restart = true;
  if (!is_own) group.progress.own_points.clear();
  if (is_total && is_own) {
    add_own_points(group, time_ms, total);
  } else if (is_total) {
    add_total(subject, time_ms, std::move(increase), total);
    if (gap == Gap::filled && total != nullptr) fill_gap();
  } else {
    // The backend's last value now differs from the earlier total, so the total must restart.
    group.progress.sent = {};
    group.progress.must_restart = true;
  }
  group.progress.sent_ms = time_ms;
  group.progress.began_ms = group.progress.before_stop_ms = never;
  group.progress.is_open = true;
}

void Results::add_own_points(Group& group, int64_t until_ms, const SeriesRef* series) {
  Progress& progress = group.progress;
  progress.late = {};
  progress.pin_own_point(timing_.end_from(progress.next_ms()));
  progress.pin_own_point(timing_.end_until(until_ms));
  bool has_added = false;
  auto point = progress.own_points.begin();
  for (; point != progress.own_points.end() && point->time_ms <= until_ms; ++point) {
    if (series == nullptr || point->time_ms < progress.next_ms()) continue;
    const Amount& own = progress.sent = point->amount.copy();
    progress.sent_ms = point->time_ms;
    own.histogram ? add(*series, point->time_ms, *own.histogram)
                  : add(*series, point->time_ms, own.value);
    if (std::exchange(has_added, true) && point->gap == Gap::filled) fill_gap();
    group.last_values[static_cast<size_t>(series - group.outputs.data())] = own.size();
  }
  // Interpolating up to the next point needs the point before it, so that one is kept.
  if (point != progress.own_points.begin() && point != progress.own_points.end() &&
      point->gap == Gap::filled)
    --point;
  progress.own_points.erase(progress.own_points.begin(), point);
}

// A total begins with a zero where counting began. It restarts at zero, which queries take for a
// reset, when it can't show the increase as exactly as the inputs do.
void Results::add_total(Subject& subject, int64_t time_ms, Amount increase,
                        const SeriesRef* series) {
  Progress& progress = subject.group.progress;
  Amount& total = progress.sent;
  const int64_t since_ms = progress.unsent_from_ms();
  if (since_ms != never && since_ms < time_ms)
    progress.rate = increase.size() / static_cast<double>(time_ms - since_ms);
  increase.add(progress.take_late(time_ms));
  const bool is_native = subject.group.form == Group::Form::histogram;
  if (is_native) {
    if (!increase.histogram || increase.histogram->count == 0 || !increase.histogram->is_valid()) {
      const Buckets* own = subject.live.empty() ? nullptr  //
                                                : subject.table.histogram_of(subject.live.front());
      const Buckets* like = total.histogram ? total.histogram.get() : own;
      if (subject.layout) like = &*subject.layout;
      increase.histogram = std::make_unique<Buckets>(like != nullptr ? like->emptied() : Buckets());
    }
    if (subject.layout) increase.histogram->coarsen_to(*subject.layout);
  }
  if (!std::isfinite(increase.value)) increase.value = 0;

  const auto add_sample = [&](int64_t at_ms) {
    if (series == nullptr) return;
    is_native ? add(*series, at_ms, *total.histogram) : add(*series, at_ms, total.value);
    parts_.back().points.back().zero_ms = progress.zero_ms;
    subject.group.last_values[static_cast<size_t>(series - subject.group.outputs.data())] =
        is_native ? total.histogram->count : total.value;
  };
  const bool is_new = progress.sent_ms == never;
  const bool restarts =
      std::exchange(progress.must_restart, false) ||
      (is_native ? !total.histogram || is_worse_than(*total.histogram, *increase.histogram)
                 : is_too_large(total.value, increase.value));
  if (is_new || restarts) {
    // A total's initial zero can't precede a staleness marker, so earlier increases count as late.
    if (since_ms < progress.sent_ms) {
      progress.before_stop_ms = never;
      progress.spread(increase.take(share_of(progress.sent_ms - since_ms, time_ms - since_ms)),
                      {.from_ms = since_ms, .to_ms = progress.sent_ms}, timing_);
    }
    // A clear drop shows the reset without a zero sample, which would make irate() 0 for an
    // interval.
    const bool falls = !is_new && !is_native && progress.is_open &&
                       (increase.value < total.value / 2 || total.value == 0);
    total = {};
    if (is_native) total.histogram = std::make_unique<Buckets>(increase.histogram->emptied());
    const int64_t zero_ms = std::max(progress.sent_ms + 1, progress.began_ms);
    progress.zero_ms = std::max(zero_ms, int64_t{0});
    if (!is_new) ++subject.group.restarts;
    if (!falls && zero_ms >= 0 && zero_ms < time_ms) add_sample(zero_ms);
  }
  total.add(increase);
  add_sample(time_ms);
}

// A late closing has several points of each series, and one reference is enough for them.
const Series* Results::keep(const SeriesRef& series) {
  if (series_.empty() || series_.back().get() != series.get()) series_.push_back(series);
  return series.get();
}

void Results::add(const SeriesRef& series, int64_t time_ms, double value) {
  parts_.back().points.push_back({keep(series), time_ms, value});
}

void Results::add(const SeriesRef& series, int64_t time_ms, const Buckets& histogram) {
  parts_.back().points.push_back({.series = keep(series),
                                  .time_ms = time_ms,
                                  .histogram = &natives_.emplace_back(histogram.to_native())});
}

void Results::fill_gap() {
  Part& part = parts_.back();
  Point& point = part.points.back();
  const auto last =
      std::find_if(part.points.rbegin() + 1, part.points.rend(),
                   [&](const Point& earlier) { return earlier.series == point.series; });
  // No points are interpolated across a reset.
  if (last == part.points.rend() || last->zero_ms != point.zero_ms ||
      (last->histogram == nullptr) != (point.histogram == nullptr))
    return;
  point.distance = static_cast<uint32_t>(last - part.points.rbegin());
  point.filled = static_cast<uint32_t>((point.time_ms - 1) / timing_.interval_ms -
                                       last->time_ms / timing_.interval_ms);
  part.filled += point.filled;
}

// Removed points stay in the list, because other points refer to them by their distance.
size_t Results::remove(const std::function<bool(const Series&)>& is_chosen) {
  size_t removed = 0;
  for (Part& part : parts_) {
    for (Point& point : part.points) {
      if (point.series == nullptr || !is_chosen(*point.series)) continue;
      point.series = nullptr;
      removed += 1 + size_t{point.filled};
    }
  }
  return removed;
}

// Collects points into a batch, and passes it on early if it has created many histograms.
class Results::Batcher {
 public:
  Batcher(DeclaredTypes& types, const std::function<void(const Batch&)>& visit)
      : batch_{.samples = {}, .histograms = {}, .starts = {}, .types = &types}, visit_(visit) {}

  void add(const Point& point) {
    if (point.histogram != nullptr) {
      batch_.histograms.push_back({point.series, point.time_ms, point.histogram});
    } else {
      batch_.samples.push_back({point.series, point.time_ms, point.value});
    }
    if (point.zero_ms != never)
      batch_.starts.push_back({point.series, point.zero_ms, point.time_ms});
  }

  void add_between(const Point& from, const Point& to, const Timing& timing) {
    std::optional<Amount> total = amount_of(from);
    const std::optional<Amount> last = amount_of(to);
    if (!total || !last) return;
    // For a gauge, both ends of the gap have the same value, which may be infinite.
    const bool is_level =
        to.histogram != nullptr ? *to.histogram == *from.histogram : !(to.value > from.value);
    Amount rest = is_level ? Amount() : last->since(*total);
    Point point = from;
    for (uint32_t left = to.filled; left > 0; --left) {
      const int64_t last_ms = std::exchange(point.time_ms, timing.end_from(point.time_ms + 1));
      if (!is_level) {
        total->add(rest.take(share_of(point.time_ms - last_ms, to.time_ms - last_ms)));
        point.value = std::min(total->value, to.value);
        if (total->histogram) point.histogram = &made_.emplace_back(total->histogram->to_native());
      }
      add(point);
      if (total->histogram) note_size_of(*total->histogram);
    }
  }

  void flush() {
    if (!batch_.samples.empty() || !batch_.histograms.empty()) visit_(batch_);
    batch_.samples.clear();
    batch_.histograms.clear();
    batch_.starts.clear();
    made_.clear();
    buckets_ = 0;
  }

 private:
  // Returns nothing if absurd counts have added up to infinity.
  static std::optional<Amount> amount_of(const Point& point) {
    if (point.histogram == nullptr) return Amount{.value = point.value};
    const std::optional<Buckets> buckets = Buckets::from(*point.histogram);
    return buckets ? std::optional(Amount::of(0, &*buckets)) : std::nullopt;
  }

  void note_size_of(const Buckets& histogram) {
    constexpr size_t buckets_per_batch = 1 << 16;
    buckets_ += histogram.positive.size() + histogram.negative.size() + histogram.bounds.size();
    if (buckets_ >= buckets_per_batch) flush();
  }

  Batch batch_;
  const std::function<void(const Batch&)>& visit_;
  std::deque<NativeHistogram> made_;
  size_t buckets_ = 0;
};

void Results::for_each_batch(const std::function<void(const Batch&)>& visit) {
  for (Part& part : parts_) {
    Batcher batcher(part.types, visit);
    for (size_t i = 0; i < part.points.size(); ++i) {
      const Point& point = part.points[i];
      if (point.series == nullptr) continue;
      if (point.filled > 0) batcher.add_between(part.points[i - point.distance], point, timing_);
      batcher.add(point);
    }
    batcher.flush();
  }
}

}  // namespace alloy::prometheus::aggregate
