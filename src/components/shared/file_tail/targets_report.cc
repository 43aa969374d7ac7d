// Tells others how the targets of a component are doing.
#include <fmt/format.h>

#include "components/shared/file_tail/targets.h"

namespace alloy::file_tail {

std::vector<TailState> TailedTargets::states() const {
  std::vector<TailState> states;
  const MutexLock lock(mutex_);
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
  const MutexLock lock(mutex_);
  std::set<std::string> problems = search_problems_;
  for (const auto& [key, tail] : tails_)
    if (std::string problem = tail->problem(); !problem.empty())
      problems.insert(std::move(problem));
  if (room_.waiting() > 0)
    problems.insert(fmt::format("{} files wait, because memory is short", room_.waiting()));
  return problems;
}

bool TailedTargets::has_room_for_waiting() const {
  const MutexLock lock(mutex_);
  return room_.is_worth_a_pass(tails_.size());
}

}  // namespace alloy::file_tail
