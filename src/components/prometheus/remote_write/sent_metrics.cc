#include "components/prometheus/remote_write/sent_metrics.h"

#include <algorithm>

#include "signals/metrics/series_grouping.h"

namespace alloy::prometheus::remote_write {
namespace {

constexpr size_t sent_names_bytes_max = 4 << 20;
constexpr size_t bytes_per_sent_name = 80;
constexpr size_t asked_match_bytes_max = 64 << 10;

}  // namespace

SentMetrics::SentMetrics(const SeriesStore& store, ClusterCalls& calls,
                         std::function<bool()> may_tell)
    : store_(store),
      may_tell_(std::move(may_tell)),
      answering_(calls.serve(call, [this](std::string_view match) { return confirm(match); })) {}

void SentMetrics::note(std::span<const Sample> samples) {
  const MutexLock lock(mutex_);
  std::pair<std::string_view, std::string_view> last;
  for (const Sample& sample : samples) {
    if (bytes_ >= sent_names_bytes_max) return;
    if (is_stale_marker(sample.value)) continue;
    const std::string_view name = store_.label(*sample.series, metric_name_label);
    const std::string_view job = store_.label(*sample.series, "job");
    if (std::exchange(last, {job, name}) == std::pair(job, name)) continue;
    auto names = jobs_.find(job);
    if (names == jobs_.end()) names = jobs_.try_emplace(std::string(job)).first;
    if (names->second.contains(name)) continue;
    names->second.emplace(name);
    bytes_ += bytes_per_sent_name + name.size() + job.size();
  }
}

// Other labels than these two may have any value.
Result<> SentMetrics::confirm(std::string_view match) const {
  if (!may_tell_()) return fail("the pages of this node need authentication");
  if (match.size() > asked_match_bytes_max) return fail("the selector is too long");
  TRY(const SeriesSelector selector,
      match.empty() ? SeriesSelector() : SeriesSelector::parse(match));
  const auto accepts = [&](std::string_view label, std::string_view value) {
    return std::ranges::all_of(selector.matchers(), [&](const LogSelector::Matcher& matcher) {
      return matcher.label != label || matcher.accepts(value);
    });
  };
  const auto accepts_name = [&](const std::string& name) {
    return accepts(metric_name_label, name);
  };
  const MutexLock lock(mutex_);
  for (const auto& [job, names] : jobs_)
    if (accepts("job", job) && std::ranges::any_of(names, accepts_name)) return {};
  return fail("no such metric has been sent");
}

}  // namespace alloy::prometheus::remote_write
