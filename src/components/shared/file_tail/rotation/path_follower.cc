#include "components/shared/file_tail/rotation/path_follower.h"

#include <algorithm>
#include <sys/stat.h>
#include <unistd.h>

#include "components/shared/file_tail/descriptor_limits.h"
#include "components/shared/file_tail/rotation/archives.h"
#include "components/shared/file_tail/rotation/file_table.h"
#include "components/shared/file_tail/rotation/inherited_position.h"
#include "components/shared/file_tail/rotation/rotation_evidence.h"
#include "components/shared/file_tail/start_position.h"

namespace alloy::file_tail {
namespace {

// A copy counts as complete once it hasn't grown for this long.
constexpr Duration growing_timeout = 1s;
constexpr int64_t usual_header_bytes = 4096;

}  // namespace

bool PathFollower::start() {
  turn_.is_hindered = false;
  if (!files_.empty() && !folder_.prepare_search()) return false;
  if (files_.empty() && !files_.has_finished_files() && files_.load_from_other_labels())
    folder_.find_paths();
  struct stat link = {};
  is_link_ = ::lstat(turn_.key.path.c_str(), &link) == 0 && S_ISLNK(link.st_mode);
  auto found = open_at_path();
  // An earlier process may have skipped the archive without checking who has read its content. If a
  // rotation has renamed it since, the target of its new name makes that check.
  if (turn_.is_compressed() && files_.size() == 1 && files_.last().position() == 0) {
    const KnownFile archive = files_.last().known();
    const auto renamed = folder_.find_renamed(archive.identity);
    if ((found && archive.is(*found)) ||
        (renamed && turn_.environment.is_target_key({renamed->path, turn_.key.labels})))
      files_.finish(files_.last());
  }
  const int64_t born = found ? found->info.born_ns : 0;
  const bool is_inherited = files_.empty() && take_inherited(found);
  if (files_.empty() && !files_.has_finished_files() && !turn_.is_hindered &&
      take_quiet_marks(turn_, found ? &*found : nullptr) && files_.load() &&
      !folder_.prepare_search())
    return false;
  if (!files_.empty())
    resume(std::move(found));
  else if (found && files_.has_finished_files())
    begin_next(*std::move(found), born);
  else if (found && !turn_.is_hindered)
    begin_first(*std::move(found));
  if (const int64_t saved = turn_.marks().inherited_ns(); is_inherited && born > 0 && born <= saved)
    note_left_out(saved);
  if (turn_.is_hindered) return false;
  copied_at_ = unsearched;
  files_.show();
  return true;
}

void PathFollower::follow() {
  if (is_skipped_) return;
  mark_early_copies();
  follow_path();
  if (files_.empty() || turn_.is_compressed()) return;
  const LogFile& last = files_.last();
  if (last.is_open() && last.is_untouched() && last.size() > last.position()) find_early_copies();
}

void PathFollower::follow_path() {
  check_content(WaitMode::wait);
  const auto info = inspect(turn_.key.path);
  turn_.is_missing = !info && info.error().kind() == ErrorKind::not_found;
  was_missing_ |= turn_.is_missing;
  if (info || turn_.is_missing) count_pruned(info ? info->inode : Inode());
  is_locked_out_ = !info && !turn_.is_missing;
  if (is_locked_out_) turn_.report_once("failed to tail file", info.error().message());
  if (turn_.is_missing && !files_.empty() && files_.last().is_open())
    files_.last().learn_beginning();
  if (turn_.is_missing) take_awaited(Inode());
  if (turn_.is_missing && !turn_.state.is_retired() && !awaited_) add_passed(nullptr);
  if (!info) {
    is_waiting_ = false;
    return;
  }
  const std::optional<FileInfo>& failed = turn_.failed;
  if (failed && failed->inode == info->inode && failed->size == info->size &&
      failed->modified_ns == info->modified_ns)
    return;
  turn_.failed.reset();
  const LogFile* last = files_.empty() ? nullptr : &files_.last();
  if (last != nullptr && !last->is_let_go() && last->inode() == info->inode) {
    is_waiting_ = was_missing_ = false;
    return awaited_.reset();
  }
  // The log may have been rotated just before its target was removed.
  if (turn_.state.is_retired() && turn_.state.size_at_retirement(info->inode) < 0) return;
  // Only a new file search can tell whether the path is still a target, as rules may have changed.
  if (turn_.state.is_lingering()) {
    const FileTable* table = turn_.environment.table;
    if (table != nullptr && table->is_awaited(turn_.key.path)) turn_.state.retire();
    is_waiting_ = true;
    return;
  }
  auto found = open_at_path();
  if (!found) return;
  // Targets with files check the free descriptors before their search. A removed target skips the
  // check, or it would end unread.
  if (last == nullptr && !turn_.state.is_retired() &&
      !check_free_descriptors(descriptor_limits().free_min)) {
    turn_.is_hindered = true;
    turn_.reported = lack_of_descriptors;
    return;
  }
  turn_.reported.clear();
  take_awaited(found->info.inode);
  last = files_.empty() ? nullptr : &files_.last();
  const int64_t born = found->info.born_ns;
  if (last != nullptr && (last->is_open() || last->is_let_go()))
    rotate(*std::move(found));
  else if (last != nullptr || turn_.state.current())
    begin_next(*std::move(found), born);
  else
    begin_first(*std::move(found));
}

void PathFollower::look_back() {
  mark_early_copies();
  add_readable();
  find_continuations();
  note_folder();
  note_outgrown_copies();
}

std::optional<FoundFile> PathFollower::open_at_path() {
  const std::string& path = turn_.key.path;
  auto file = open_file(path);
  turn_.is_missing = !file && file.error().kind() == ErrorKind::not_found;
  is_locked_out_ = !file && !turn_.is_missing;
  if (!file) {
    turn_.report_once("failed to tail file", file.error().message());
    return std::nullopt;
  }
  const auto info = inspect(file->get());
  if (!info) return std::nullopt;
  if (!info->is_regular) {
    turn_.report_once("failed to tail file",
                      info->is_directory ? "is directory" : "is no regular file");
    turn_.failed = *info;
    return std::nullopt;
  }
  return FoundFile{path, *std::move(file), *info};
}

// Opens the last file again, even if it has been renamed or deleted.
std::optional<FoundFile> PathFollower::reopen_last() const {
  Descriptor same(::dup(files_.last().descriptor()));
  const auto info = inspect(same.get());
  if (!same || !info) return std::nullopt;
  return FoundFile{turn_.key.path, std::move(same), *info};
}

// Imports another program's read position, and returns whether there was one.
bool PathFollower::take_inherited(const std::optional<FoundFile>& found) {
  return !files_.has_finished_files() &&
         mark_inherited_position(turn_, found ? &*found : nullptr, folder_) && files_.load();
}

void PathFollower::begin_first(FoundFile found) {
  auto taking = turn_.environment.open_files.lock_taking(turn_.settings->read.compression);
  // Keep the size first seen, so lines written while waiting for another target aren't skipped.
  if (first_seen_.inode != found.info.inode) first_seen_ = found.info;
  if (is_taken_over(found)) return;
  auto start = find_start_position(turn_, found);
  if (start) start->skipped_bytes = std::min(start->skipped_bytes, first_seen_.size);
  is_skipped_ = !start && !turn_.is_hindered;
  if (!start) return;
  if (!turn_.is_compressed()) folder_.find_paths();
  // Files that were rotated before now are ignored. The time comes from the folder, because file
  // times use its clock.
  int64_t begun = std::max(folder_.changed_ns().value_or(0), found.info.born_ns);
  if (begun < folder_.now_ns()) ++begun;  // New files will have a later timestamp.
  const FileInfo log = found.info;
  if (!files_.add(std::move(found), start->offset, begun)) return;
  if (start->skipped_bytes > 0 && !is_archive(files_.last().descriptor())) {
    if (const auto skipped = files_.last().skip_lines(start->skipped_bytes); !skipped)
      turn_.report_once("failed to find the last line", skipped.error().message());
  }
  taking.unlock();
  if (turn_.is_compressed()) return;
  if (start->is_new) {
    const int64_t since = turn_.marks().new_since_ns() + 1;
    // The oldest of the recently rotated files may have been created long before `since`.
    int64_t born = since;
    // A target that is older than the current log was created for the previous, rotated file.
    const bool is_wanted = !turn_.settings->tail_from_end && log.born_ns > created_ns_;
    for (const FoundFile& file : folder_.find_between(0, since)) {
      if (!is_clearly_rotated(name_in(file.path), folder_)) continue;
      born = was_log_at(since, file.info, log, is_wanted) ? file.info.born_ns : since;
    }
    // If this search is cut short, the next one starts from the same time.
    files_.last().mark().set_begun_ns(born);
    add_unseen({born, born, files_.last().modified_ns(), since});
    // If the log was rotated meanwhile, the next search has to find the files that this one missed.
    if (!turn_.state.is_at_path(files_.last().open_inode())) begun = born;
    if (files_.size() == 1 && !turn_.is_hindered) files_.last().mark().set_begun_ns(begun);
  }
  note_left_out(begun);
}

// Records the content of files rotated before the target began. They must not be read, even if they
// are compressed later into files with new timestamps.
void PathFollower::note_left_out(int64_t before_ns) {
  constexpr size_t noted_max = 8;  // Older rotated files are compressed already, or never will be.
  if (files_.empty() || turn_.is_hindered) return;
  std::vector<FoundFile> rotated = folder_.find_similar(0, before_ns - 1);
  const ReadHistory history = files_.history();
  std::erase_if(rotated, [&](const FoundFile& file) {
    const bool is_copy = file.info.born_ns >= files_.last().mark().born_ns() &&
                         is_beginning_of(file, files_.last().descriptor());
    return file.info.size == 0 || is_copy || history.knows(file) || is_archive(file.file.get()) ||
           (!is_clearly_rotated(name_in(file.path), folder_) &&
            !has_small_counter(name_in(file.path), folder_) && !folder_.is_unusual(file.path));
  });
  if (rotated.empty()) return;
  for (const FoundFile& file : std::span(rotated).last(std::min(rotated.size(), noted_max)))
    files_.mark_as_left_out(file);
  files_.make_last(files_.size() - 1);
}

// Begins a file that has come under the path after another one.
void PathFollower::begin_next(FoundFile found, int64_t begun_ns) {
  if (go_back_to(found)) return;
  if (files_.empty()) add_passed(&found);
  if (turn_.is_hindered) return;
  auto taking = turn_.environment.open_files.lock_taking(turn_.settings->read.compression);
  if (is_taken_over(found) || !files_.add(std::move(found), 0, begun_ns)) return;
  taking.unlock();
  was_missing_ = false;
  if (!turn_.is_compressed()) add_unseen();
}

// Resumes the file, or waits for its reader, if it has been read under this or another path.
bool PathFollower::is_taken_over(FoundFile& found) {
  const Takeover takeover = take_over(found, turn_, files_, growth_);
  is_waiting_ = takeover.has_to_wait;
  const FileInfo info = found.info;
  if (takeover.content_read > 0) {
    files_.add(std::move(found), takeover.content_read, info.born_ns);
    return true;
  }
  if (!takeover.read) return is_waiting_;
  const int64_t read = takeover.read->offset();
  files_.add(std::move(found), turn_.is_compressed() ? read : std::min(read, info.size),
             info.born_ns, takeover.read->identity());
  return true;
}

// Tells whether the file was under the path before and is still known. Links and names may be
// swapped and swapped back.
bool PathFollower::go_back_to(FoundFile& found) {
  for (size_t i = 0; i < files_.size(); ++i) {
    LogFile& file = files_[i];
    if ((!file.is_open() && !file.is_let_go()) || file.has_ended() || !file.known().is(found))
      continue;
    if (!file.is_open() && !files_.open(file, std::move(found))) return true;
    files_.note_place(file.open_inode());
    files_.make_last(i);
    is_waiting_ = was_missing_ = false;
    files_.show();
    return true;
  }
  return false;
}

// Adds the files that were created and rotated away since the path was last found missing.
void PathFollower::add_passed(const FoundFile* at_path) {
  const std::optional<ReadMark> mark = turn_.state.current();
  auto changed = folder_.changed_ns();
  if (!mark || turn_.is_compressed() || !changed ||
      (at_path == nullptr && *changed == passed_until_ns_) || !folder_.prepare_search())
    return;
  changed = folder_.changed_ns().value_or(*changed);
  const bool is_past = *changed < folder_.now_ns();
  // Deleted files switch to their rotated copies first, or a short copy would be taken for new
  // text.
  for (size_t i = 0; i < files_.size(); ++i) {
    LogFile& file = files_[i];
    if (!file.is_open() && !file.is_let_go()) continue;
    if (file.is_open()) file.look();
    auto copy = find_continuation(files_.history(), file.known(), Inode(), folder_);
    if (copy) move_to_copy(file, *std::move(copy));
  }
  ReadHistory history = files_.history();
  if (files_.empty()) {
    history.files.push_back({.identity = mark->identity(),
                             .seen_ns = mark->seen_ns(),
                             .modified_ns = mark->modified_ns(),
                             .position = mark->offset()});
  }
  const Window window =
      window_after(history.last(), at_path != nullptr ? at_path->info.born_ns : *changed, folder_);
  std::vector<Unread> unread = find_all_unread(history, window, at_path, {}, folder_);
  // Without a current log, only renamed files count, not files created under a rotated name.
  const auto is_moved = [](const Unread& each) {
    return each.file.info.changed_ns > each.file.info.modified_ns;
  };
  if (folder_.is_cut_short()) return;
  if (is_past) passed_until_ns_ = *changed;
  if (at_path != nullptr || std::ranges::all_of(unread, is_moved))
    files_.add_all(std::move(unread));
}

void PathFollower::add_unseen(const Window& window) {
  auto at_path = reopen_last();
  if (!at_path) return;
  const ReadHistory history = files_.history();
  std::vector<Unread> unread = find_all_unread(history, window, &*at_path, {}, folder_);
  // If the file has left the path, newer archives may belong after it, so they are left out.
  if (!unread.empty() && !turn_.state.is_at_path(at_path->info.inode))
    std::erase_if(unread,
                  [&](const Unread& each) { return each.file.info.born_ns > window.before_ns; });
  if (folder_.is_cut_short() || unread.empty()) return;
  at_path->info.modified_ns = window.before_ns;
  files_.insert_before_last(std::move(unread), *std::move(at_path));
}

// Checks whether the last file, wherever it is, still contains the data that was read.
void PathFollower::check_content(WaitMode wait_mode) {
  if (files_.empty() || !files_.last().is_open()) return;
  LogFile& last = files_.last();
  if (last.has_ended() && last.is_settled() && !turn_.is_compressed() && !last.is_doubtful())
    return;
  const int64_t modified_before = last.modified_ns();
  const int64_t whole_at = last.mark().modified_ns();
  const bool was_doubtful = last.is_doubtful();
  if (last.check() == LogFile::Check::other) return begin_content_anew(wait_mode);
  const bool is_modified = last.modified_ns() != modified_before;
  if (turn_.is_compressed()) return;
  if (last.is_untouched()) {
    // An unread file may have been copied and truncated unnoticed.
    if (last.size() > last.position() || is_modified || was_doubtful) add_unseen();
  } else if ((is_modified || was_doubtful) && last.position() < header_bytes_max) {
    // The first rotation into a subfolder doesn't change this folder's time.
    if (last.position() >= usual_header_bytes &&
        folder_.changed_ns().value_or(0) < last.mark().seen_ns())
      return;
    const ReadHistory history = files_.history();
    // After a kill during the search, the next run has to search from the same time.
    last.mark().set_modified_ns(whole_at);
    const auto now = reopen_last();
    folder_.find_paths();
    const bool is_new = now && has_begun_alike(history, *now, folder_);
    if ((!is_new && !turn_.is_hindered && last.is_as_checked()) ||
        !turn_.state.is_at_path(last.open_inode()))
      return last.mark().set_modified_ns(history.last().modified_ns);
    if (is_new)
      begin_content_anew(wait_mode);
    else
      last.doubt();
  }
}

// Handles a file that was truncated, and may have been written to since.
void PathFollower::begin_content_anew(WaitMode wait_mode) {
  LogFile& last = files_.last();
  last.doubt();  // The file is checked again unless all steps below succeed.
  if (!turn_.is_compressed()) last.revoke_check();
  if (!folder_.prepare_search()) return;
  auto found = reopen_last();
  if (!found) return;
  if (!last.is_being_rewritten() || turn_.state.is_retired()) wait_mode = WaitMode::none;
  Finding finding = after_truncation(files_.history(), *found, wait_mode, folder_);
  if (finding.kind == Finding::Kind::unknown) {
    // A copy that lacks the last lines can't be recognised once it is compressed.
    if (last.is_settled()) mark_copies_as_read(last, last.mark().modified_ns());
    return files_.make_last(files_.size() - 1);
  }
  // Rotation may overwrite an old copy of a log. The new copy is then begun like a new file.
  if (!finding.rest && is_past_of_a_target(turn_)) {
    files_.count_lost(last, last.has_ended() ? 0 : last.unread_before(),
                      "a rotated file was overwritten");
    last.end_here();
    growth_.forget_look();
    if (last.is_settled()) files_.finish(last);
    return;
  }
  const ShortenedFile rule = turn_.settings->read.shortened;
  const int64_t size = found->info.size;
  const int64_t old_end = std::max(last.position(), last.skipped_until());
  const bool skips = rule != ShortenedFile::from_beginning && !turn_.is_compressed() &&
                     size < old_end && last.content().head.matches(found->file.get());
  const auto copy = finding.rest ? std::optional(finding.rest->info) : std::nullopt;
  if (copy)
    files_.continue_in(last, *std::move(finding.rest));
  else
    end_without_copy(last, finding);
  files_.add_all(std::move(finding.unread));
  const bool is_begun = files_.add(*std::move(found), 0, finding.begun_ns);
  if (is_begun && skips)
    files_.last().skip_coming_lines(rule == ShortenedFile::from_old_end ? old_end : size);
  // After a kill before this line, the stored offset still finds the truncated file and its copy.
  if (copy) files_.set_inode(last, *copy);
  if (is_begun) files_.last().mark().set_seen_ns(finding.seen_ns.value_or(0));
  // Search again: a copy with the now proven name pattern was skipped if it was still open.
  if (is_begun && !folder_.proven_name().empty()) add_unseen();
}

// Handles a new file that has replaced the last one under the path.
void PathFollower::rotate(FoundFile found) {
  if (go_back_to(found)) return;
  is_waiting_ = awaits_its_log(found, turn_, growth_);
  if (is_waiting_) return;
  // The old file may have been truncated and written to just before it left the path.
  check_content(WaitMode::none);
  if (turn_.is_hindered || files_.empty() || !folder_.prepare_search()) return;
  LogFile& last = files_.last();
  if (last.is_open()) last.look();
  ReadHistory history = files_.history();
  history.was_missing = was_missing_;
  Finding finding = after_replacement(history, found, WaitMode::wait, folder_);
  if (finding.kind == Finding::Kind::unfinished_copy) {
    if (growth_.is_growing(found.info, growing_timeout, turn_.now())) {
      is_waiting_ = true;
      awaited_ = std::move(found);
      return;
    }
    finding = after_replacement(history, found, WaitMode::none, folder_);
  }
  if (finding.kind == Finding::Kind::copy) {
    // The lines in flight must be delivered first, so that a kill can't lose them.
    is_waiting_ = !last.is_settled();
    if (!is_waiting_) go_on_in_successor(std::move(found));
  } else if (finding.kind == Finding::Kind::new_content) {
    if (finding.rest) move_to_copy(last, *std::move(finding.rest));
    // The file's first bytes are recorded, so that it can be recognised after any rotation.
    if (last.is_open()) last.learn_beginning();
    files_.add_all(std::move(finding.unread));
    begin_next(std::move(found), finding.begun_ns);
  }
}

// Adds the file that was waiting to be read if it has been moved, since a search may miss it.
void PathFollower::take_awaited(Inode at_path) {
  std::optional<FoundFile> awaited = std::exchange(awaited_, std::nullopt);
  if (!awaited || awaited->info.inode == at_path || files_.empty()) return;
  awaited->info = inspect(awaited->file.get()).value_or(FileInfo());
  if (awaited->info.size > 0)
    rotate({awaited->path, Descriptor(::dup(awaited->file.get())), awaited->info});
  awaited_ = turn_.is_hindered ? std::move(awaited) : std::nullopt;
}

// Continues in the copy where the last file stopped. The last file stays open in case it is still
// written to.
void PathFollower::go_on_in_successor(FoundFile found) {
  LogFile& last = files_.last();
  const int64_t position = std::min(last.position(), found.info.size);
  Identity content = last.content();
  if (last.is_open()) {
    const int64_t common = common_end(last.descriptor(), found.file.get(), last.position());
    content.head = Head::of_file(last.descriptor(), common);
    content.print = Print::of_file(last.descriptor(), common);
    // The file may have been truncated since the comparison, so it is compared again.
    is_waiting_ = found.info.size >= last.position() && !is_continued_by(last.known(), found);
    if (is_waiting_) return;
    last.skip_to(common);
  }
  last.hand_over();
  growth_.reset();
  was_missing_ = false;
  const int64_t born = found.info.born_ns;
  files_.add(std::move(found), position, born, content);
}

// Advances the position's "last seen" time while the last file is intact and under the path. Any
// file created beside it until now is a copy of it, or was never under the path, such as an old log
// that was unpacked, restored or edited.
void PathFollower::note_folder() {
  if (files_.empty() || turn_.is_missing || is_waiting_ || turn_.is_hindered ||
      turn_.state.is_retired())
    return;
  const LogFile& last = files_.last();
  if (!last.is_open() || last.has_ended() || last.is_doubtful()) return;
  auto seen = later_seen_time(last.mark().seen_ns(), folder_);
  if (!seen) return;
  // A new file that is still empty may be about to come under the path, as with rotatelogs -L.
  const int64_t since = std::max(last.mark().seen_ns(), folder_.now_ns() - 10 * second_ns);
  for (const FoundFile& file : folder_.find_similar(since, *seen))
    if (file.info.size == 0) seen = std::min(*seen, file.info.born_ns);
  const auto there = inspect(turn_.key.path);
  if (!there || there->inode != last.open_inode() || !last.is_whole(*there)) return;
  // A short file may have been truncated and have got the same header again, or may do so next.
  const bool has_more = turn_.is_behind || there->modified_ns != last.modified_ns();
  if (last.position() < header_bytes_max && has_more) return;
  last.mark().set_seen_ns(*seen);
  copied_at_ = unsearched;
}

}  // namespace alloy::file_tail
