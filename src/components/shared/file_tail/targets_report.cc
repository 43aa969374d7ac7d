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

// A log that waits for memory is marked like a quiet one, so its reader finds what has been written
// and rotated meanwhile, even after a restart. One that has gone instead is counted.
void TailedTargets::note_waiting(const Labels& wanted, std::span<const std::shared_ptr<Tail>> fresh,
                                 const HangingMounts& hanging) {
  MutexLock lock(mutex_);
  const bool is_short = room_.waiting() > 0;
  lock.unlock();
  if (!is_short && waiting_.empty()) return;
  auto former = std::exchange(waiting_, {});
  for (const auto& [key, labels] : wanted) {
    if (!is_short || hanging.concern(key.path) || find_target(key)) continue;
    const auto known = former.find(key.path);
    const FileInfo file =
        known != former.end() ? known->second : inspect(key.path).value_or(FileInfo());
    if (!file.is_regular) continue;
    waiting_.emplace(key.path, file);
    if (options_.quiet != nullptr && options_.marks->find(key).empty())
      options_.quiet->note(key.path, file.size);
  }
  // Such a mark expires if no search renews it.
  for (const auto& tail : fresh)
    if (const auto known = former.extract(tail->key().path)) tail->set_first_seen(known.mapped());
  size_t gone = 0;
  for (const auto& [path, file] : former) {
    if (hanging.concern(path)) waiting_.emplace(path, file);
    if (!waiting_.contains(path) && inspect(path).value_or(FileInfo()).inode != file.inode) ++gone;
  }
  if (gone == 0) return;
  options_.logger.warn("files have gone while they waited for memory", {{"count", gone}});
  lock.lock();
  losses_.vanished += gone;
}

bool TailedTargets::has_room_for_waiting() const {
  const MutexLock lock(mutex_);
  return room_.is_worth_a_pass(tails_.size() + retired_.size());
}

}  // namespace alloy::file_tail
