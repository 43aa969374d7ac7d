// This part of takeover.h decides how long a target waits for a file that may be becoming a copy.
#include <utility>

#include "components/shared/file_tail/rotation/takeover.h"
#include "components/shared/file_tail/target_state.h"

namespace alloy::file_tail {

bool GrowthWatch::is_growing(const FileInfo& file, Duration timeout, SteadyTime now) {
  if (!watched_ || watched_->inode != file.inode)
    watched_ = {.inode = file.inode, .size = file.size, .found_at = now, .grown_at = now};
  if (std::exchange(watched_->size, file.size) != file.size) watched_->grown_at = now;
  return now - watched_->grown_at < timeout && now - watched_->found_at < wait_max;
}

bool GrowthWatch::is_seen_by(const TargetState& log, const FileInfo& file) {
  if (!asked_ || asked_->log != &log || asked_->look > log.last_look() ||
      asked_->file.inode != file.inode ||
      (file.is_birth_known && asked_->file.born_ns != file.born_ns))
    asked_ = {.log = &log, .file = file, .look = log.last_look()};
  return log.last_complete_look() > asked_->look;
}

}  // namespace alloy::file_tail
