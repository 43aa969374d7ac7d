// A member without the component sends a target's gauges raw from its next scrape on, and can't
// wait for the end of an interval. So their sum gets a further point whenever one of them leaves.
#include <algorithm>

#include "components/prometheus/aggregate/table.h"

namespace alloy::prometheus::aggregate {

// Ends the gauge shortly before its next scrape is due, since that may come a little early.
void Table::end_at_next_scrape(InputNumber number, int64_t latest_ms) {
  Reading& last = inputs_[number].reading;
  if (last.time_ms == never || last.has_ended) return;
  const int64_t scraped_ms = std::min(last.time_ms, (last.arrived_s + int64_t{1}) * 1000);
  const int64_t end_ms = scraped_ms + expected_step(last, group_of(number)) * 9 / 10 + 1;
  count_end(number, {.time_ms = std::min(end_ms, latest_ms), .has_ended = true});
}

std::vector<Sample> Table::take_departures(Group& group, std::span<const InputNumber> inputs,
                                           int64_t until_ms, const InputValues& staying) {
  if (!may_go_raw(group) || !group.progress.is_open || !group.rule || !group.rule->keeps_name)
    return {};
  const auto output = std::ranges::find(group.rule->outputs, Output::sum, &Output::function);
  if (output == group.rule->outputs.end()) return {};
  const SeriesRef& sum = group.outputs[static_cast<size_t>(output - group.rule->outputs.begin())];

  std::vector<const Reading*> ended;
  for (const InputNumber number : inputs) {
    const Reading& last = inputs_[number].reading;
    if (last.has_ended && last.time_ms + 1 >= group.progress.next_ms() && last.time_ms < until_ms)
      ended.push_back(&last);
  }
  // The sums are built backwards in time, so each gauge is added at the time of its end.
  std::ranges::sort(ended, std::greater(),
                    [](const Reading* last) { return std::pair(last->time_ms, last->is_start); });
  std::vector<Sample> points;
  auto rest = staying.count > 0 ? std::optional(staying.sum) : std::nullopt;
  for (const Reading* last : ended) {
    if (last->is_start && last->time_ms + 1 < until_ms) {
      until_ms = last->time_ms + 1;
      points.push_back({sum.get(), until_ms, rest.value_or(stale_marker())});
    }
    rest = rest.value_or(0) + last->value;
  }
  std::ranges::reverse(points);
  if (!points.empty()) group.progress.sent_ms = points.back().timestamp_ms;
  return points;
}

}  // namespace alloy::prometheus::aggregate
