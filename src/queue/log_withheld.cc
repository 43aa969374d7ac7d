// Notes which records a reader withholds from some of its destinations.
#include <utility>

#include "queue/log.h"
#include "queue/reader.h"

namespace alloy::queue {

Cursor Log::end() const {
  const MutexLock lock(mutex_);
  return {next_sequence_, counted_};
}

Cursor Log::position_of(const std::string& key) const {
  const MutexLock lock(mutex_);
  const auto found = readers_.find(key);
  if (found == readers_.end()) return {next_sequence_, counted_};
  return found->second->progress.cursor();
}

void Log::pass_over(const std::string& key, const Cursor& until) {
  const MutexLock lock(mutex_);
  ReaderState& reader = *readers_.at(key);
  reader.progress.skip_to(until);
  settle(reader);
}

void Log::withhold(const std::string& key, std::vector<Withheld> withheld) {
  const Releaser releaser(*this);
  const MutexLock lock(mutex_);
  // After a crash, records that were only in memory would come back with other numbers.
  if (!withheld.empty()) flush_memory();
  replace_withheld(key, std::move(withheld));
}

void Log::replace_withheld(const std::string& key, std::vector<Withheld> withheld) {
  if (withheld.empty()) {
    if (withheld_.erase(key) > 0) (void)options_.files->remove(path_of(withheld_file_name(key)));
    return;
  }
  withheld_[key] = std::move(withheld);
  // The file is written before each new cursor file, which tidy() also makes after a failure.
  const auto found = readers_.find(key);
  if (found == readers_.end() || write_withheld(key, options_.folder)) return;
  found->second->file.reset();
  found->second->stored.reset();
}

Result<> Log::write_withheld(const std::string& key, const std::string& folder) {
  const std::string path = folder + "/" + withheld_file_name(key);
  const auto found = withheld_.find(key);
  return found != withheld_.end() ? store_withheld(*options_.files, path, found->second)
                                  : Result<>();
}

Result<> Log::recover_withheld(const std::string& key) {
  TRY(auto withheld, load_withheld(*options_.files, path_of(withheld_file_name(key))));
  // New records reuse the numbers of those lost in a power failure, and must not be withheld.
  bool is_changed = false;
  for (Withheld& each : withheld) {
    if (each.until.sequence <= next_sequence_) continue;
    each.until = {next_sequence_, counted_};
    is_changed = true;
  }
  if (!withheld.empty()) withheld_[key] = withheld;
  if (is_changed) replace_withheld(key, std::move(withheld));
  return {};
}

std::vector<Withheld> Log::withheld_by(const std::string& key) const {
  const uint64_t position = position_of(key).sequence;
  const MutexLock lock(mutex_);
  const auto found = withheld_.find(key);
  if (found == withheld_.end()) return {};
  std::vector<Withheld> withheld = found->second;
  std::erase_if(withheld, [&](const Withheld& each) { return each.until.sequence <= position; });
  return withheld;
}

std::optional<std::vector<uint64_t>> Reader::withheld_from(uint64_t sequence) const {
  const MutexLock lock(log_->mutex_);
  if (state_->removed) return std::nullopt;
  std::vector<uint64_t> destinations;
  if (const auto found = log_->withheld_.find(state_->key); found != log_->withheld_.end())
    for (const Withheld& each : found->second)
      if (sequence < each.until.sequence) destinations.push_back(each.destination);
  return destinations;
}

}  // namespace alloy::queue
