// Tells others how the targets of a component are doing.
#include <fmt/format.h>

#include "components/shared/file_tail/start_position.h"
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

// Inspects a log that has to wait to be read. The size in the result is the part that needs no
// reading.
std::optional<TailedTargets::WaitingLog> TailedTargets::look_at_waiting(
    const PositionKey& key, const TailSettings& settings) const {
  WaitingLog log{.file = inspect(key.path).value_or(FileInfo()),
                 .has_marks = !options_.marks->find(key).empty()};
  if (!log.file.is_regular) return std::nullopt;
  log.needs_mark = !log.has_marks && (settings.tail_from_end || settings.skips_first_quiet);
  if (log.has_marks ? has_unread_rest(key)
                    : !settings.tail_from_end || is_young(log.file, *options_.marks))
    log.file.size = 0;
  return log;
}

// Returns how many waiting logs have disappeared with unread text that is now lost.
size_t TailedTargets::follow_waiting(const Labels& wanted, const HangingMounts& hanging) {
  size_t gone = 0;
  std::vector<std::string> missing;
  for (auto& [path, log] : waiting_) {
    if (hanging.concern(path)) continue;
    const auto now = inspect(path);
    const bool is_other =
        now ? now->inode != log.file.inode : now.error().kind() == ErrorKind::not_found;
    if (const auto next = wanted.lower_bound({path, ""});
        next == wanted.end() || next->first.path != path) {
      if (is_other || (now && now->size > log.file.size)) ++gone;
    } else if (is_other && now) {
      // A saved position would find the rotated file.
      if (!log.has_marks && !log.needs_mark) ++gone;
      log.file = *now;
      log.file.size = 0;
    } else if (is_other && !log.has_marks && !log.needs_mark) {
      missing.push_back(path);
    }
  }
  for (const std::string& path : missing) waiting_.erase(path);
  return gone + missing.size();
}

// A waiting log that is to be read from its end gets a mark, so that its reader finds the lines
// written meanwhile, even after a restart. A log that disappears unread is counted.
void TailedTargets::note_waiting(const Labels& wanted, std::span<const std::shared_ptr<Tail>> fresh,
                                 const HangingMounts& hanging) {
  MutexLock lock(mutex_);
  const bool is_short = room_.waiting() > 0;
  const auto settings = settings_;
  renew_waiting_at_ = is_short ? options_.clock.steady() + 5min : SteadyTime::max();
  lock.unlock();
  const size_t gone = follow_waiting(wanted, hanging);
  const auto former = std::exchange(waiting_, {});
  for (const auto& tail : fresh)
    if (const auto known = former.find(tail->key().path); known != former.end())
      tail->set_first_seen(known->second.file);
  for (const auto& [path, log] : former)
    if (hanging.concern(path)) waiting_.emplace(path, log);
  for (const auto& [key, labels] : wanted) {
    if (!is_short || hanging.concern(key.path) || find_target(key)) continue;
    const auto known = former.find(key.path);
    const auto log = known == former.end() ? look_at_waiting(key, *settings) : known->second;
    if (!log) continue;
    waiting_.emplace(key.path, *log);
    if (log->needs_mark && options_.quiet != nullptr)
      options_.quiet->note(key.path, log->file.size);
  }
  if (gone == 0) return;
  options_.logger.warn("files or their targets have gone while they waited for memory",
                       {{"count", gone}});
  lock.lock();
  losses_.vanished += gone;
}

bool TailedTargets::has_room_for_waiting() const {
  const MutexLock lock(mutex_);
  return options_.clock.steady() >= renew_waiting_at_ ||
         room_.is_worth_a_pass(tails_.size() + retired_.size());
}

}  // namespace alloy::file_tail
