// This part of PathFollower resumes where an earlier run, or an earlier search, has stopped.
#include <algorithm>

#include <fmt/format.h>

#include "components/shared/file_tail/rotation/path_follower.h"
#include "components/shared/file_tail/start_position.h"

namespace alloy::file_tail {

void PathFollower::resume(std::optional<FoundFile> found) {
  // A kill may have interrupted the insertion of files before the current one.
  for (size_t i = 0; found && i + 1 < files_.size(); ++i) {
    if (!files_[i].is_untouched() || !files_[i].known().is(*found)) continue;
    if (files_.last().inode() == found->info.inode)
      files_.finish(files_[i]);
    else
      files_.make_last(i);
    break;
  }
  std::vector<FoundFile> rewritten;
  Copies copies;
  resume_rotated(rewritten, copies);
  if (turn_.is_hindered) return;
  Finding finding =
      after_restart(files_.history(), found ? &*found : nullptr, std::move(rewritten), folder_);
  if (finding.kind == Finding::Kind::new_content) {
    resume_new_content(std::move(finding), std::move(found), copies);
  } else if (finding.kind == Finding::Kind::same_file) {
    LogFile& last = files_.last();
    const FileInfo info = found->info;
    if (last.is_untouched()) {
      KnownFile known = last.known();
      known.modified_ns = std::max(known.modified_ns, files_.history().modified_ns);
      folder_.count_unknown_archives(known);
    }
    // If opening fails, it is retried later.
    const bool is_open = files_.open(last, *std::move(found));
    // A file of which nothing was read has no copy and may have been replaced.
    if (is_open && last.is_untouched())
      add_unseen();
    else if (is_open)
      copies.emplace_back(&last, info);
  }
  if (turn_.is_hindered) return;
  // Saved read positions switch to the copies last, once the originals' new content has its own. If
  // the program is killed earlier, they still lead to the originals, and from there to the copies.
  for (const auto& [file, copy] : copies) {
    ReadMark mark = file->mark();
    if (mark.inode() == copy.inode && !is_other_file(copy, mark.identity())) continue;
    // The read record takes the copy's inode, so its start must not precede the copy's birth time.
    mark.set_begun_ns(std::max(mark.begun_ns(), copy.born_ns));
    files_.set_inode(*file, copy);
  }
}

// Resumes the files that an earlier run had not finished when another file replaced them.
void PathFollower::resume_rotated(std::vector<FoundFile>& rewritten, Copies& copies) {
  if (files_.size() < 2) return;
  folder_.keep_listing();
  for (size_t i = 0; i + 1 < files_.size();) {
    const ReadHistory history = files_.history();
    auto there = find_rotated_file(history, history.files[i], rewritten, folder_);
    if (folder_.is_cut_short()) break;
    if (there && resume_in(files_[i], *std::move(there), copies))
      ++i;
    else
      give_up(files_[i], "a rotated file is gone before it was read to its end");
  }
  folder_.drop_listing();
}

// Rotated files vanish at the next rotation; their log's target finds any late lines.
void PathFollower::give_up(LogFile& file, std::string_view why) {
  const bool is_read_archive =
      turn_.is_compressed() && !may_have_unread_archive(turn_.marks().find(turn_.key));
  if (is_read_archive || (is_known_to_its_log(file.mark(), turn_) &&
                          turn_.marks().undelivered_bytes(file.mark()) == 0))
    files_.finish(file);
  else
    files_.drop(file, why);
}

bool PathFollower::resume_in(LogFile& file, FoundFile found, Copies& copies) {
  const FileInfo info = found.info;
  if (!files_.open(file, std::move(found))) return false;
  file.learn_beginning();  // It may get compressed before it is read.
  copies.emplace_back(&file, info);
  return true;
}

void PathFollower::resume_new_content(Finding finding, std::optional<FoundFile> found,
                                      Copies& copies) {
  LogFile& last = files_.last();
  const bool is_gone = !finding.rest;
  const bool is_kept =
      is_gone && last.is_untouched() && folder_.has_kept_empty_file(files_.history());
  if (finding.rest) resume_in(last, *std::move(finding.rest), copies);
  for (FoundFile& anew : finding.rewritten) {
    // The next search begins at this time, and late writes may be younger than the next file.
    int64_t begun = anew.info.modified_ns;
    if (found && found->info.is_birth_known)
      begun = std::min(begun, std::max(found->info.born_ns, anew.info.born_ns));
    files_.add(std::move(anew), 0, begun);
  }
  files_.add_all(std::move(finding.unread));
  // The missing file is dropped last, because only its mark leads to the others until they have
  // marks.
  if (is_gone) {
    folder_.count_unknown_archives(last.known());
    mark_copies_as_read(last, finding.copies_read_until_ns);
    if (is_kept)
      files_.finish(last);
    else
      give_up(last, "the file is gone before it was read to its end");
  }
  if (!found) return;
  const Inode at_path = found->info.inode;
  begin_next(*std::move(found), finding.begun_ns);
  const bool is_begun = !files_.empty() && files_.last().inode() == at_path;
  if (is_begun && finding.seen_ns) files_.last().mark().set_seen_ns(*finding.seen_ns);
}

// While the process is frozen, a rotation may go on until it deletes the file that is open here.
// The files after it may then be gone too, as after a stop, and nothing else would show that.
void PathFollower::count_pruned(Inode at_path) {
  if (files_.empty() || turn_.is_compressed()) return;
  const LogFile& last = files_.last();
  if (!last.is_open() || !last.is_watched() || last.inode() == at_path) return;
  const auto info = inspect(last.descriptor());
  if (!info || info->links > 0 || last.known().is_unpacked ||
      std::exchange(deleted_sequence_, last.mark().sequence()) == last.mark().sequence())
    return;
  const std::string name = fmt::format("/{} (deleted)", name_in(behind_links(turn_.key.path)));
  if (folder_.now_ns() - info->changed_ns < 2 * second_ns ||
      real_path_of(last.descriptor()).ends_with(name))
    return;
  KnownFile file = last.known();
  if (file.is_untouched()) file.identity.head = Head::of_file(last.descriptor(), info->size);
  folder_.find_paths();
  const auto is_copy = [&](const FoundFile& copy) { return file.is_content_of(copy); };
  if (file.is_untouched() || folder_.find_archive_of(file) ||
      folder_.find_copy({.size_min = info->size}, is_copy))
    return;
  ++turn_.counters.vanished;
  turn_.logger().warn("rotated files were deleted unseen, and may have had unread lines",
                      {{"path", turn_.key.path}});
}

// Repeats a search that met an unreadable file, once that file can be opened.
void PathFollower::add_readable() {
  if (!folder_.has_unreadable() || files_.empty() || turn_.is_hindered || turn_.state.is_retired())
    return;
  const std::optional<FoundFile> at_path = reopen_last();
  const std::optional<Window> window = at_path ? folder_.take_readable() : std::nullopt;
  if (!window) return;
  folder_.find_paths();
  const size_t last = files_.size() - 1;
  files_.add_all(find_all_unread(files_.history(), *window, &*at_path, {}, folder_));
  files_.make_last(last);
  turn_.has_news = true;
}

}  // namespace alloy::file_tail
