// This part of PathFollower keeps track of the copies of a log that is truncated or deleted.
#include <algorithm>

#include "components/shared/file_tail/rotation/path_follower.h"
#include "components/shared/file_tail/rotation/rotation_evidence.h"

namespace alloy::file_tail {
namespace {

// logrotate closes its copy after the truncation. Until then, a copy whose name needs proof looks
// like the log of a worker, so a new file gets a second to be closed.
bool may_have_open_copy(const FileChain& files, const Window& window, Folder& folder) {
  if (folder.proven_name().empty()) return false;
  const int64_t now = folder.now_ns();
  const auto is_open_copy = [&](const FoundFile& file) {
    return has_proven_form(name_in(file.path), folder) && folder.is_being_written(file) &&
           !files.history().knows(file) && !is_beginning_of(file, files.last().descriptor());
  };
  return std::ranges::any_of(
      folder.find_between(std::max(window.after_ns, now - second_ns),
                          std::min(window.before_ns, now + file_time_grain_ns)),
      is_open_copy);
}

}  // namespace

// Searches for copies of earlier content of the last file. Nothing has been read from that file
// yet, so a truncation would have gone unnoticed.
void PathFollower::add_unseen() {
  folder_.find_paths();
  const Window window = window_after(files_.last().known(), files_.last().modified_ns(), folder_);
  if (!may_have_open_copy(files_, window, folder_)) return add_unseen(window);
  // Reading is delayed, because the first read would end the search for copies of the file.
  files_.last().revoke_check();
  files_.last().doubt();
}

void PathFollower::move_to_copy(LogFile& file, FoundFile copy) {
  const FileInfo info = copy.info;
  files_.continue_in(file, std::move(copy));
  files_.set_inode(file, info);
}

// The copy of a deleted file may come a while after the file that replaces it.
void PathFollower::find_continuations() {
  std::vector<LogFile*> deleted;
  for (size_t i = 0; i + 1 < files_.size(); ++i)
    if (files_[i].is_let_go() && files_[i].links() == 0) deleted.push_back(&files_[i]);
  if (deleted.empty()) return;
  const auto changed = folder_.changed_ns();
  if (!changed || std::exchange(folder_changed_ns_, *changed) == *changed) return;
  for (LogFile* file : deleted) {
    auto copy = find_continuation(files_.history(), file->known(), files_.last().inode(), folder_);
    if (copy) move_to_copy(*file, *std::move(copy));
  }
}

// Handles a truncation without a copy. The unread data is lost, but later data may have copies.
void PathFollower::end_without_copy(LogFile& truncated, const Finding& finding) {
  if (truncated.unread_before() > 0) {
    files_.count_lost(truncated, truncated.unread_before(),
                      "a file was truncated before it was read to its end");
  } else if (!finding.has_copies) {
    // Lines may have arrived just before the truncation, which can't be detected.
    ++turn_.counters.uncopied;
    turn_.logger().warn(
        "a file was truncated, and there is no copy of it: lines that came just before that are "
        "lost",
        {{"path", turn_.key.path}, {"position", truncated.position()}});
  }
  truncated.end_here();
  mark_copies_as_read(truncated, finding.copies_read_until_ns);
}

void PathFollower::mark_copies_as_read(const LogFile& file, int64_t before_ns) {
  for (const FoundFile& copy : find_read_copies(files_.history(), file.known(), before_ns, folder_))
    files_.mark_as_read(copy);
}

// Records copies that are now shorter than the log, as a truncation would prevent comparing them.
void PathFollower::note_outgrown_copies() {
  if (!copied_at_ || files_.empty()) return;
  const LogFile& last = files_.last();
  if (last.position() == 0) return;
  const bool has_read_on = std::exchange(compared_at_, last.position()) != last.position();
  if (!has_read_on && last.committed() == *copied_at_) return;
  copied_at_.reset();
  if (!last.is_open() || turn_.is_compressed()) return;
  folder_.find_paths();
  for (const FoundFile& copy : folder_.find_similar(last.mark().born_ns(), no_time_limit)) {
    if (copy.info.inode == last.open_inode() || !is_beginning_of(copy, last.descriptor())) continue;
    // If the log was truncated meanwhile, the copy was compared with new, unread text.
    if (!last.is_whole(inspect(last.descriptor()).value_or(FileInfo()))) return;
    const int64_t size = copy.text_size();
    const bool may_grow =
        copy.info.changed_ns + 10 * second_ns > folder_.now_ns() || folder_.is_being_written(copy);
    if (may_grow || size >= last.committed()) copied_at_ = last.committed();
    // A copy whose name isn't clearly a rotated one can't wait for the acknowledgement, as the
    // truncation may follow at once.
    const bool is_rotated = is_clearly_rotated(name_in(copy.path), folder_);
    if (size >= (is_rotated ? last.committed() : last.position()) || !ends_line_at(copy, size))
      continue;
    if (turn_.state.is_at_path(copy.info.inode)) continue;  // The log is a hard link to this file.
    if (is_rotated)
      files_.mark_as_read(copy);
    else if (!folder_.is_being_written(copy))
      files_.mark_as_possible_copy(copy);
    files_.make_last(files_.size() - 1);
  }
}

// A mark only has a hash of the first kilobyte, so it can't recognise a shorter copy. Such copies
// are compared before the first read, because the log may be truncated right after it.
void PathFollower::find_early_copies() {
  const LogFile& last = files_.last();
  early_ = {};
  for (FoundFile& copy : folder_.find_between(last.mark().born_ns(), no_time_limit)) {
    if (!is_clearly_rotated(name_in(copy.path), folder_)) continue;
    const int64_t size = copy.text_size();
    if (size >= int64_t{Head::size_max} || !ends_line_at(copy, size)) continue;
    if (early_.beginning.empty()) {
      early_.beginning.resize(Head::size_max);
      const ssize_t got = Bytes(last.descriptor()).read(early_.beginning.data(), Head::size_max, 0);
      early_.beginning.resize(static_cast<size_t>(std::max<ssize_t>(got, 0)));
    }
    if (size < std::ssize(early_.beginning) && is_beginning_of(copy, Bytes(early_.beginning)))
      early_.copies.push_back(std::move(copy));
  }
  // After a rotation, a seeming copy may really be the next log file, with only its header so far.
  if (early_.copies.empty() || !turn_.state.is_at_path(last.open_inode())) early_ = {};
}

void PathFollower::mark_early_copies() {
  if (early_.copies.empty()) return;
  const bool is_same_text = !files_.empty() && !files_.last().is_untouched() &&
                            files_.last().mark().head().matches(Bytes(early_.beginning));
  std::erase_if(early_.copies, [&](const FoundFile& copy) {
    if (!is_same_text || turn_.state.is_at_path(copy.info.inode)) return true;
    if (copy.text_size() >= files_.last().committed()) return false;
    files_.mark_as_read(copy);
    files_.make_last(files_.size() - 1);
    return true;
  });
  if (early_.copies.empty()) early_ = {};
}

}  // namespace alloy::file_tail
