#include "components/prometheus/aggregate/closing.h"

#include <algorithm>
#include <cmath>

namespace alloy::prometheus::aggregate {
namespace {

// Describes the inputs of a group that aren't idle.
struct InputSummary {
  int64_t complete_ms = INT64_MAX;  // All awaited inputs are known up to this time.
  int64_t newest_ms = never;
  int64_t raw_ms = INT64_MAX;  // The next time at which an input switches to unaggregated.
  uint32_t arrived_s = 0;      // When the last sample arrived.
  uint32_t step_ms = 0;        // The longest sample interval of any input.
  bool has_live = false;       // At least one input series hasn't ended.
  bool has_histogram = false;
  bool has_laggard = false;

  bool is_waiting() const { return complete_ms != INT64_MAX; }
};

// A gauge keeps its value until its next sample, which may come a little early.
int64_t known_until(const Reading& reading, const Group& group) {
  if (group.is_total()) return reading.time_ms;
  if (reading.has_ended) return INT64_MAX;
  // With replicas, a gauge is only known up to its last sample, as another replica may end it.
  return reading.time_ms + (group.has_replicas ? 0 : group.step_of(reading) * 9 / 10);
}

std::vector<InputSummary> summarize_inputs(Table& table, uint32_t now_s) {
  const std::span<const Input> inputs = table.inputs();
  const std::span<Group> groups = table.groups();
  std::vector<InputSummary> summaries(groups.size());
  for (InputNumber number = 1; number < inputs.size(); ++number) {
    if (constexpr size_t lead = 12; number + lead < inputs.size()) {
      const GroupNumber soon = inputs[number + lead].group;
      __builtin_prefetch(&summaries[soon]);
      __builtin_prefetch(&groups[soon].rule);
      __builtin_prefetch(&groups[soon].form);
    }
    const Reading& reading = inputs[number].reading;
    if (reading.time_ms == never || table.is_idle(inputs[number], now_s)) continue;
    table.end_gauge_if_overdue(number, now_s);
    const Group& group = groups[inputs[number].group];
    InputSummary& summary = summaries[inputs[number].group];
    summary.newest_ms = std::max(summary.newest_ms, reading.time_ms);
    summary.arrived_s = std::max(summary.arrived_s, reading.arrived_s);
    summary.step_ms = std::max(summary.step_ms, uint32_t{reading.step_ms});
    if (table.is_awaited(reading, group, now_s)) {
      summary.complete_ms = std::min(summary.complete_ms, known_until(reading, group));
      if (table.is_lagging(reading)) summary.has_laggard = true;
    }
    if (reading.has_ended && reading.is_start && reading.time_ms >= int64_t{now_s} * 1000 &&
        reading.time_ms >= group.progress.sent_ms && !group.is_total())
      summary.raw_ms = std::min(summary.raw_ms, reading.time_ms + 1);
    if (reading.has_ended) continue;
    summary.has_live = true;
    if (group.form != Group::Form::number && !summary.has_histogram)
      summary.has_histogram = table.histogram_of(number) != nullptr;
  }
  return summaries;
}

// A total's last point includes all counts, so it can't be older than those of former inputs.
void include_former_inputs(std::span<const Group> groups, int64_t now_ms,
                           std::span<InputSummary> summaries) {
  for (size_t i = 1; i < groups.size(); ++i) {
    const int64_t counted_ms = groups[i].progress.newest_ms;
    if (summaries[i].newest_ms != never && counted_ms <= now_ms)
      summaries[i].newest_ms = std::max(summaries[i].newest_ms, counted_ms);
  }
}

// Maps the owner key of a classic histogram to the time up to which its values are known.
using KnownUntil = std::unordered_map<uint64_t, int64_t>;

void lower_to(KnownUntil& known, const Group& part, int64_t time_ms) {
  int64_t& until_ms = known.try_emplace(part.head.owner_key, time_ms).first->second;
  until_ms = std::min(until_ms, time_ms);
}

KnownUntil review_gathering(Table& table, uint32_t now_s) {
  const auto pending = table.gathering().review(
      now_s, [&](InputNumber part) { return table.input(part).reading.time_ms; });
  table.count_released();
  KnownUntil known;
  for (const auto& [part, oldest_ms, arrived_s] : pending) {
    Reading last = table.input(part).reading;
    last.arrived_s = arrived_s;
    if (table.is_awaited(last, table.group_of(part), now_s))
      lower_to(known, table.group_of(part), last.time_ms != never ? last.time_ms : oldest_ms);
  }
  return known;
}

// The parts of a classic histogram wait for each other, and for samples that are held back.
void join_parts(std::span<const Group> groups, KnownUntil known,
                std::span<InputSummary> summaries) {
  for (size_t i = 1; i < groups.size(); ++i) {
    if (groups[i].is_part && groups[i].is_total() && summaries[i].is_waiting())
      lower_to(known, groups[i], summaries[i].complete_ms);
  }
  for (size_t i = 1; i < groups.size(); ++i) {
    if (!groups[i].is_part || !groups[i].is_total() || summaries[i].newest_ms == never) continue;
    if (const auto found = known.find(groups[i].head.owner_key); found != known.end())
      summaries[i].complete_ms = found->second;
  }
}

// The amount that a summed counter has counted after its last complete interval. The series of a
// classic histogram share one Remainder, since their points must have the same time.
struct Remainder {
  int64_t from_ms = never;  // The end of the last complete interval.
  int64_t newest_ms = never;
  double rate = 0;  // The increase per ms in the last complete interval.
  double increase = 0;

  void add(const Progress& progress, const InputSummary& inputs) {
    Remainder own{.from_ms = progress.unsent_from_ms(), .rate = progress.rate};
    for (const Window& window : progress.windows) {
      own.increase += window.increase.size();
      if (window.end_ms > inputs.complete_ms || window.end_ms < progress.next_ms() ||
          own.from_ms == never || window.end_ms <= own.from_ms)
        continue;
      own = {.from_ms = window.end_ms,
             .rate = own.increase / static_cast<double>(window.end_ms - own.from_ms)};
    }
    from_ms = std::max(from_ms, own.from_ms);
    newest_ms = std::max(newest_ms, inputs.newest_ms);
    rate += own.rate;
    increase += own.increase;
  }
};

uint64_t family_of(const Group& group) { return group.is_part ? group.head.owner_key : group.hash; }

std::unordered_map<uint64_t, Remainder> find_remainders(std::span<Group> groups,
                                                        std::span<const InputSummary> summaries) {
  std::unordered_map<uint64_t, Remainder> remainders;
  for (size_t i = 1; i < groups.size(); ++i) {
    if (!groups[i].result || !groups[i].is_total() || !summaries[i].is_waiting()) continue;
    groups[i].progress.cut_after(summaries[i].complete_ms);
    remainders[family_of(groups[i])].add(groups[i].progress, summaries[i]);
  }
  return remainders;
}

// Picks the timestamp of a last point with all remaining counts. Closing the incomplete intervals
// instead would show a dip, and leaving them open would lose their counts if the disk is ephemeral.
void date_remainder(const Remainder& rest, const Progress& progress, int64_t complete_ms,
                    int64_t interval_ms, int64_t now_ms, Closing& closing) {
  // A point whose time is derived from the counter's rate may lie in the pause after an earlier
  // stop.
  const bool follows_stop = progress.before_stop_ms != never && progress.is_open;
  const int64_t earliest_ms =
      std::max({complete_ms, rest.from_ms + 1, follows_stop ? never : closing.from_ms});
  const double duration_ms = rest.increase / rest.rate;
  if (!std::isfinite(duration_ms) || rest.from_ms == never || earliest_ms >= rest.newest_ms ||
      rest.newest_ms > now_ms)
    return;
  const auto longest_ms = static_cast<double>(rest.newest_ms - rest.from_ms);
  closing.until_ms = complete_ms;
  closing.last_ms = std::max<int64_t>(
      rest.from_ms + std::llround(std::clamp(duration_ms, 0.0, longest_ms)), earliest_ms);
  // Late increases from before the point are spread over an equal or longer time after it.
  const int64_t pause_ms = std::max(closing.last_ms - earliest_ms, interval_ms / 2);
  closing.resume_ms = std::max(rest.newest_ms, closing.last_ms + pause_ms);
  closing.is_ready = true;
}

// An empty bucket has nothing to add, but needs the same points as the others of its histogram.
bool has_late_increases(const Group& group) {
  const Progress& progress = group.progress;
  return !progress.late.is_zero() ||
         (group.is_part && group.is_total() && !progress.is_own && progress.is_open &&
          progress.late_until_ms > progress.sent_ms);
}

class Closer {
 public:
  Closer(Table& table, int64_t now_ms, Closings::Occasion occasion)
      : table_(table),
        timing_(table.timing()),
        now_ms_(now_ms),
        is_stop_(occasion == Closings::Occasion::stop) {}

  Closing close(const Group& group, const InputSummary& inputs) {
    const Progress& progress = group.progress;
    Closing closing{.from_ms = progress.next_ms(), .until_ms = std::min(inputs.newest_ms, now_ms_)};
    if (!is_stop_ && (awaits_further_inputs(group, inputs) || awaits_type(group, inputs)))
      return {.has_live = inputs.has_live};
    // At a stop, a singleton skips gauge sums that it never sent, since only some would be ready.
    if (is_stop_ && table_.is_singleton() && !group.is_total() && !progress.is_open) return {};
    if (inputs.is_waiting() && !is_stop_) {
      // One input that is far behind must not hold up the others without a limit.
      const int64_t oldest_ms = closing.until_ms - timing_.stale_after_ms - timing_.delay_max_ms;
      closing.until_ms = std::min(std::max(inputs.complete_ms, oldest_ms), now_ms_);
    }
    group.is_total() ? close_total(group, inputs, closing) : close_gauge(group, inputs, closing);
    if (closing.last_ms < closing.from_ms) closing.last_ms = never;
    if (!inputs.has_live && !inputs.is_waiting() && !is_stop_ && !has_late_increases(group)) {
      // The staleness marker is dated early, so that a returning sender's backlog can follow it,
      // but not so early that backends refuse it.
      constexpr int64_t age_max_ms = 20 * 60'000;
      const int64_t end_ms = std::max({group.ended_ms, inputs.newest_ms + 1, now_ms_ - age_max_ms});
      if (inputs.newest_ms == never || timing_.end_from(end_ms) <= now_ms_)
        closing.marker_ms = end_ms;
    }
    const int64_t scraped_ms = std::max(inputs.newest_ms, progress.sent_ms) - inputs.step_ms;
    // The results that took over these gauges only show them from the end of the interval on. The
    // last member with the old rules may finish its scrapes after it has announced its departure.
    if (!group.is_total() && closing.marker_ms != never && progress.is_open &&
        table_.may_have_moved(group, scraped_ms - transit_max_ms) && is_aggregated(group))
      closing.marker_ms = timing_.end_from(closing.marker_ms);
    if (table_.may_have_moved(group, scraped_ms)) follow_rollout(group, inputs, closing);
    if (const int64_t switch_ms = time_ahead(group, inputs); switch_ms != never) {
      const bool ends = !inputs.has_live && group.ended_ms <= switch_ms;
      closing.until_ms = ends ? switch_ms - 1 : switch_ms;
      closing.marker_ms = ends ? switch_ms : never;
      closing.is_ready = closing.is_ahead = true;
    }
    closing.has_live = inputs.has_live;
    closing.is_ready = closing.is_ready || closing.last_ms != never ||
                       (closing.marker_ms != never && progress.is_open);
    return closing;
  }

 private:
  // An upstream aggregation sends each result late, once it is complete, and backlogs arrive in the
  // same way. A new result doesn't know which inputs are still to come, so it waits a while for all
  // of them. It also waits for a member that doesn't answer, whose series it has never seen.
  bool awaits_further_inputs(const Group& group, const InputSummary& inputs) const {
    if (group.progress.sent_ms != never || !inputs.is_waiting()) return false;
    const int64_t waited_ms = now_ms_ - int64_t{group.first_arrived_s} * 1000;
    if (table_.awaits_member(now_ms_) && waited_ms < timing_.stale_after_ms) return true;
    const int64_t turn_ms = std::max<int64_t>(inputs.step_ms, timing_.interval_ms);
    return (group.head.has_results || group.has_had_backlog) &&
           waited_ms < turn_ms + timing_.delay_max_ms;
  }

  // If counters are mistaken for gauges, each one that comes or goes is a spike in their sum.
  bool awaits_type(const Group& group, const InputSummary& inputs) const {
    return table_.may_get_type(group, now_ms_) && !group.is_total() && !group.is_unchanged() &&
           !group.progress.is_open && inputs.is_waiting() && group.rises > 4 * group.falls;
  }

  // Gauges that switch from a sum to raw are sent ahead of the switch. Queries would add the sum's
  // last point to them, so its next point is sent ahead too. Returns that point's time, or `never`.
  int64_t time_ahead(const Group& group, const InputSummary& inputs) {
    if (is_stop_ || !group.progress.is_open || group.is_total() || group.is_own_input) return never;
    const auto is_near = [this](int64_t time_ms) {
      return time_ms > now_ms_ && time_ms <= now_ms_ + timing_.lead_ms();
    };
    if (is_near(inputs.raw_ms) && inputs.raw_ms % timing_.interval_ms == 0 &&
        inputs.complete_ms >= inputs.raw_ms - timing_.interval_ms)
      return inputs.raw_ms;
    // The sum of a removed rule needs no advance notice, since it has no input left to wait for.
    const bool ends = !inputs.has_live && is_near(group.ended_ms) &&
                      !table_.rules().with_key(group.head.rule_key) && !is_aggregated(group);
    return ends ? group.ended_ms : never;
  }

  void follow_rollout(const Group& group, const InputSummary& inputs, Closing& closing) {
    if (!group.is_unchanged() || now_ms_ <= (inputs.arrived_s + int64_t{2}) * 1000 + inputs.step_ms)
      return;
    // A node with the old rules can't know where the series went, and only gauges need a marker.
    closing.may_pass_elsewhere = table_.rules().with_key(group.head.rule_key)
                                     ? (group.is_total() ? group.ended_ms < group.progress.newest_ms
                                                         : closing.marker_ms == never)
                                     : !is_aggregated(group);
  }

  // Tells whether the current rules produce a metric with the same name as this group's result.
  bool is_aggregated(const Group& group) {
    const auto name_of = [&](const Group& one) {
      return table_.store().label(*one.result, metric_name_label);
    };
    if (!names_) {
      names_.emplace();
      for (const Group& one : table_.groups())
        if (one.result && table_.rules().with_key(one.head.rule_key)) names_->insert(name_of(one));
    }
    if (names_->contains(name_of(group))) return true;
    const RulePointer rule = table_.rules().first_match(table_.store().labels_of(*group.result));
    return rule && rule->keeps_name;
  }

  void close_total(const Group& group, const InputSummary& inputs, Closing& closing) const {
    const Progress& progress = group.progress;
    const bool is_over = is_stop_ || !inputs.is_waiting();
    // If all inputs fell silent at the same moment, the total at that moment is known.
    const bool is_level =
        !is_over && inputs.complete_ms >= inputs.newest_ms - timing_.interval_ms / 10 &&
        now_ms_ - int64_t{inputs.arrived_s} * 1000 > timing_.interval_ms * 3 / 2 + 1000;
    if ((is_over || is_level) && inputs.newest_ms <= now_ms_)
      closing.until_ms = closing.last_ms = inputs.newest_ms;
    // The input series may have been evicted to free memory.
    if (inputs.newest_ms == never) closing.until_ms = now_ms_;
    // Points with only late increases would close intervals for series that may still return. Any
    // series with a known scrape interval may, since a failure and a removal send the same marker.
    if (!inputs.is_waiting() && inputs.newest_ms <= now_ms_ && inputs.step_ms == 0 &&
        has_late_increases(group)) {
      const int64_t end_ms = timing_.end_from(std::max(progress.late_until_ms, closing.from_ms));
      closing.last_ms = std::max(closing.last_ms, std::min(timing_.end_until(now_ms_), end_ms));
      closing.makes_up = true;
    }
    const auto next =
        std::ranges::lower_bound(progress.windows, closing.from_ms, {}, &Window::end_ms);
    closing.is_ready =
        next != progress.windows.end() && next->end_from(closing.from_ms) <= closing.until_ms;
  }

  void close_gauge(const Group& group, const InputSummary& inputs, Closing& closing) const {
    if (inputs.newest_ms == never) return;
    const Progress& progress = group.progress;
    if (!inputs.is_waiting()) {
      closing.until_ms = std::min(timing_.end_from(inputs.newest_ms), now_ms_);
      if (!inputs.has_live)
        closing.until_ms = std::min(std::max(group.ended_ms, inputs.newest_ms + 1) - 1, now_ms_);
    } else if (!progress.is_open && progress.began_ms != never) {
      // The first sum waits until each target has been scraped once.
      const int64_t began_ms = std::max(progress.began_ms, table_.common_begin());
      closing.from_ms = std::max(closing.from_ms, began_ms + std::max(inputs.step_ms, 1U));
    }
    // The first sample of a gauge that comes from another result may still be on its way.
    const int64_t transit_ms = group.head.has_results
                                   ? inputs.step_ms + timing_.delay_max_ms
                                   : std::min(timing_.delay_max_ms, transit_max_ms);
    const int64_t oldest_ms = timing_.end_from(std::max(closing.from_ms, progress.began_ms));
    if (inputs.has_live && !is_stop_ && !group.is_unchanged() &&
        table_.may_have_moved(group, oldest_ms - inputs.step_ms))
      closing.until_ms = std::min(closing.until_ms, now_ms_ - transit_ms);
    if (is_stop_ && inputs.newest_ms >= closing.from_ms && inputs.newest_ms <= now_ms_)
      closing.last_ms = inputs.newest_ms;
    closing.is_ready = oldest_ms <= closing.until_ms;
  }

  Table& table_;
  std::optional<std::set<std::string_view>> names_;  // The names are views into the series store.
  const Timing& timing_;
  const int64_t now_ms_;
  const bool is_stop_;
};

}  // namespace

Closings::Closings(Table& table, int64_t now_ms, Occasion occasion)
    : groups(table.groups().size()) {
  const auto now_s = static_cast<uint32_t>(now_ms / 1000);
  KnownUntil known = review_gathering(table, now_s);
  auto summaries = summarize_inputs(table, now_s);
  include_former_inputs(table.groups(), now_ms, summaries);
  join_parts(table.groups(), std::move(known), summaries);
  std::unordered_map<uint64_t, Remainder> remainders;
  if (occasion == Occasion::stop) remainders = find_remainders(table.groups(), summaries);
  Closer closer(table, now_ms, occasion);
  for (size_t i = 1; i < groups.size(); ++i) {
    Group& group = table.groups()[i];
    if (!group.result || !group.is_here || !group.has_state) continue;
    const InputSummary& inputs = summaries[i];
    group.step_ms = inputs.step_ms;
    if (group.first_arrived_s == 0) group.first_arrived_s = inputs.arrived_s;
    if (inputs.has_live && !inputs.has_histogram) group.form = Group::Form::number;
    groups[i] = closer.close(group, inputs);
    if (occasion == Occasion::stop && group.is_total() && inputs.is_waiting())
      date_remainder(remainders[family_of(group)], group.progress, inputs.complete_ms,
                     table.timing().interval_ms, now_ms, groups[i]);
    ready += groups[i].is_ready ? 1U : 0U;
    is_urgent = is_urgent || groups[i].is_ahead;
    has_switches = has_switches || inputs.raw_ms != INT64_MAX;
    ++here;
    groups[i].is_held_back = inputs.has_laggard;
    const int64_t due_ms = table.timing().end_until(now_ms);
    if (!inputs.is_waiting() || groups[i].until_ms >= due_ms) continue;
    ++waiting;
    unready += groups[i].is_ready ? 0U : 1U;
    if (groups[i].until_ms != never) lag_ms = std::max(lag_ms, now_ms - groups[i].until_ms);
  }
}

}  // namespace alloy::prometheus::aggregate
