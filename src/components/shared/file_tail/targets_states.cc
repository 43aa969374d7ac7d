// This part of TailedTargets tells other threads how the targets are doing.
#include "components/shared/file_tail/targets.h"

namespace alloy::file_tail {

std::vector<TailState> TailedTargets::states() const {
  std::vector<TailState> states;
  const std::lock_guard lock(mutex_);
  for (const auto& [key, tail] : tails_) {
    if (!tail->has_begun()) continue;
    states.push_back({.key = key,
                      .is_running = tail->is_running(),
                      .position = tail->position(),
                      .durable = tail->durable(),
                      .size = tail->size(),
                      .lines = tail->counters().lines});
  }
  return states;
}

std::set<std::string> TailedTargets::problems() const {
  const std::lock_guard lock(mutex_);
  std::set<std::string> problems = search_problems_;
  for (const auto& [key, tail] : tails_)
    if (std::string problem = tail->problem(); !problem.empty())
      problems.insert(std::move(problem));
  return problems;
}

TailedTargets::Losses TailedTargets::losses() const {
  const std::lock_guard lock(mutex_);
  Losses losses = losses_;
  const auto count = [&](const Tail& tail) {
    losses.bytes += tail.counters().lost_bytes;
    losses.uncopied += tail.counters().uncopied;
    losses.zero_bytes += tail.counters().zero_bytes;
  };
  for (const auto& [key, tail] : retired_) count(*tail);
  for (const auto& [key, tail] : tails_) count(*tail);
  return losses;
}

}  // namespace alloy::file_tail
