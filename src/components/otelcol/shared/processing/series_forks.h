// A split backlog goes through a processor twice, in either order: once for the remaining
// destinations, and once as a copy for a destination that returns. Both must give the same results,
// so the copy works on a fork of each series' state from the start of the backlog.
#pragma once

#include <numeric>

#include "components/otelcol/shared/processing/backlog_copy.h"
#include "components/otelcol/shared/processing/series_steps.h"

namespace alloy::otelcol {

// `State` is a LastPoint. The lock of the table guards this object too.
template <class State>
class SeriesForks {
 public:
  SeriesForks(const Options& options, SeriesSteps<State> steps)
      : clock_(options.clock),
        steps_(std::move(steps)),
        forks_(options.services.find<MemoryBudget>()) {}

  // Calls `pass(batch)`, which updates the series, and undoes the updates if the batch is retried.
  Result<> attempt(otlp::Batch batch, const Outputs& outputs, SeriesTable<State>& table,
                   const auto& pass) {
    now_ = clock_.steady();
    forks_.forget(now_ - 24h);
    is_copy_ = is_backlog_copy(batch, outputs);
    const auto* const client = batch.client.get();
    backlog_ = client != nullptr
                   ? std::reduce(client->withheld_from.begin(), client->withheld_from.end())
                   : 0;
    SeriesTable<State>& changed = is_copy_ ? forks_ : table;
    const auto begun = steps().begin(batch, changed, now_);
    return steps().end(begun, pass(batch), changed, now_);
  }
  // Returns the state on which the point at `time` builds: the series' common one, or a copy for a
  // backlog. Null, as `common` or as the result, means that a limit is reached.
  State* choose(const otlp::Digest& key, State* common, uint64_t time) {
    constexpr size_t forks_max = 1'000'000;
    if (common == nullptr || backlog_ == 0 || (!is_copy_ && common->backlog == backlog_))
      return common;
    State* fork = forks_.find(key, now_);
    const bool begins =
        fork == nullptr ||
        (is_copy_ ? fork->time < common->time && common->time < time : fork->time < time);
    if (fork == nullptr) fork = forks_.find_or_add(key, now_, forks_max);
    if (begins && fork != nullptr) *fork = *common;
    return is_copy_ ? fork : common;
  }
  // Advances the series to its next state, and returns the previous one; see SeriesSteps.
  const State& step(const otlp::Digest& key, State& last, State next, uint64_t point_time = 0) {
    next.backlog = backlog_;
    return steps().step(key, last, std::move(next), point_time);
  }

 private:
  SeriesSteps<State>& steps() { return is_copy_ ? fork_steps_ : steps_; }

  Clock& clock_;
  SeriesSteps<State> steps_;
  SeriesSteps<State> fork_steps_;
  SeriesTable<State> forks_;
  // The following three members describe the current batch.
  SteadyTime now_;
  bool is_copy_ = false;
  uint64_t backlog_ = 0;
};

}  // namespace alloy::otelcol
