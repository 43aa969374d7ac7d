// This part of Tail opens and closes its file, so that files take turns when descriptors are
// scarce.
#include <algorithm>
#include <utility>

#include "components/shared/file_tail/descriptor_limits.h"
#include "components/shared/file_tail/tail.h"

namespace alloy::file_tail {

void Tail::open() {
  const DescriptorLimits limits = descriptor_limits();
  const int next = open_file("/dev/null").value_or(Descriptor()).get();
  if (files_.empty() ? !check_free_descriptors(limits.free_min) : next >= limits.opened) {
    watch_unopened(Opening::waits);
    return await_descriptor();
  }
  const bool is_started = path_.start();
  watch_unopened(is_started ? Opening::was_tried : Opening::waits);
  if (next >= limits.opened && close_unread()) return;
  show_problem();
  // Setting is_open_ or wants_open_ hands the target to work(), which retries if necessary.
  (is_started ? is_open_ : wants_open_) = true;
}

void Tail::await_descriptor() {
  set_problem(std::string(lack_of_descriptors));
  is_open_ = has_read_ = false;
  wants_open_ = true;
}

// Counts a log that has left its path while it waited for its first descriptor, unless it was
// found elsewhere.
void Tail::watch_unopened(Opening opening) {
  if (opening == Opening::waits) {
    if (unopened_ || !files_.empty()) return;
    const auto info = inspect(turn_.key.path);
    if (info && info->is_regular && info->size > 0) unopened_ = *info;
    return;
  }
  const std::optional<FileInfo> waited = std::exchange(unopened_, std::nullopt);
  if (!waited) return;
  const auto is_its = [&](ReadMark mark) {
    return !mark.is_only_known() && !is_other_file(*waited, mark.identity());
  };
  const auto now = inspect(turn_.key.path);
  const bool is_there = now && now->inode == waited->inode &&
                        (!now->is_birth_known || now->born_ns == waited->born_ns);
  if (is_there || files_.size() > 1 ||
      std::ranges::any_of(turn_.marks().find_inode(waited->inode), is_its))
    return;
  ++turn_.counters.vanished;
  turn_.logger().error("a file is gone before a descriptor was free for it",
                       {{"path", turn_.key.path}, {"bytes", waited->size}});
}

// Closes a newly opened file that took one of the reserved descriptors. Its stored identity lets us
// find the file, or report it missing, if it is rotated before it is read.
bool Tail::close_unread() {
  if (files_.size() != 1 || files_.last().descriptor() < descriptor_limits().opened) return false;
  files_.last().learn_beginning();
  files_.close_last();
  await_descriptor();
  return true;
}

bool Tail::has_scarce_descriptor() const {
  constexpr int always_kept = 16;
  const int descriptor = files_.empty() ? -1 : files_.last().descriptor();
  return descriptor >= always_kept && descriptor >= descriptor_limits().kept;
}

// Closes a fully read file to free its descriptor. On a change, it resumes as after a restart.
bool Tail::give_way() {
  if (files_.size() != 1 || turn_.is_behind || turn_.has_lost_folder || turn_.has_news ||
      is_retired() || !has_scarce_descriptor())
    return false;
  const LogFile& file = files_.last();
  // Files that wait for a search would otherwise hold the descriptors that the search needs.
  if (turn_.is_hindered) {
    if (!file.is_settled() || (file.links() == 0 && file.position() < file.text_size()))
      return false;
    files_.close_last();
    is_open_ = has_read_ = false;
    wants_open_ = true;
    return true;
  }
  const bool awaits_line_end = !file.has_ended() && file.position() < file.text_size() &&
                               turn_.settings->partial_line_timeout > Duration::zero();
  const auto info = inspect(turn_.key.path);
  if (!is_current(file) || !file.is_settled() || file.is_doubtful() || awaits_line_end ||
      (file.awaits_text() && file.text_size() == file.size()) || !info ||
      info->inode != file.inode() || info->size != file.size() ||
      info->modified_ns != file.modified_ns() ||
      file_time_now() - info->changed_ns < file_time_grain_ns)
    return false;
  closed_ = *info;
  // A watch needs no descriptor, and lets new lines be read before the file may be deleted.
  if (FileEvents* events = file.is_watched() ? turn_.environment.read.events : nullptr) {
    auto watch = events->watch(file.descriptor(), files_.waker());
    if (watch) closed_watch_.emplace(*std::move(watch));
  }
  files_.close_last();
  is_open_ = false;
  return true;
}

bool Tail::stays_closed() {
  if (!closed_) return false;
  begin_turn();
  begin_look();
  const auto now = inspect(turn_.key.path);
  if (!is_retired() && now && now->inode == closed_->inode && now->size == closed_->size &&
      now->changed_ns == closed_->changed_ns) {
    complete_look();
    return true;
  }
  closed_.reset();
  closed_watch_.reset();
  has_read_ = false;
  wants_open_ = true;
  return false;
}

}  // namespace alloy::file_tail
