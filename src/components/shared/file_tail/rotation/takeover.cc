#include "components/shared/file_tail/rotation/takeover.h"

#include <algorithm>
#include <unistd.h>
#include <utility>

#include "components/shared/file_tail/rotation/archives.h"
#include "components/shared/file_tail/rotation/backups.h"
#include "components/shared/file_tail/rotation/rotation_detector.h"
#include "components/shared/file_tail/start_position.h"
#include "components/shared/file_tail/tail.h"

namespace alloy::file_tail {
namespace {

bool is_past_of(const Tail& log, const std::string& path) {
  return is_clearly_rotated_name(name_in(log.key().path), name_before_compression(path),
                                 log.proven_name());
}

// If a pattern excludes a log that another target reads, that target also gets its rotated files.
std::shared_ptr<Tail> find_excluded_log(const std::string& path, const Turn& turn) {
  if (!turn.settings->leaves_out({path, turn.key.labels})) return nullptr;
  for (const std::shared_ptr<Tail>& log : turn.environment.targets_of(path))
    if (is_past_of(*log, turn.key.path)) return log;
  return nullptr;
}

// Returns the target of the log that the path may have been rotated from. app-2.1.log fits both
// app.log and app-2.log, and belongs to the longer name unless that is a rotated file itself.
std::shared_ptr<Tail> find_log(const Turn& turn) {
  std::shared_ptr<Tail> log;
  for (const std::string& path : original_paths(turn.key.path)) {
    const bool is_closer =
        log == nullptr || (path.size() > log->key().path.size() && !is_past_of(*log, path));
    if (!is_closer) continue;
    auto target = turn.environment.find_target({path, turn.key.labels});
    if (target == nullptr) target = find_excluded_log(path, turn);
    if (target != nullptr) log = std::move(target);
  }
  return log;
}

// Tells whether the file is a copy of the log's current content, which may be truncated next.
bool is_copy_of_log(const FoundFile& found, const Tail& log) {
  const auto file = open_file(log.key().path);
  if (!file) return false;
  const auto info = inspect(file->get());
  return info && info->inode != found.info.inode && may_be_copy_of(found.info, *info) &&
         is_beginning_of(found, file->get());
}

// Tells whether the file is certainly a copy of the log, and so is left to the log's reader. A few
// equal lines may also be the banner of another log, or the output of an earlier job.
bool is_certain_copy(const FoundFile& found, const Turn& turn, const Tail& log) {
  if (turn.is_compressed()) return false;
  if (found.info.size >= int64_t{Head::size_max}) return true;
  const auto is_read = [&](ReadMark mark) {
    return mark.offset() >= found.info.size && is_same_file(found, mark);
  };
  if (found.info.size == 0 || !is_past_of_a_target(turn) ||
      std::ranges::any_of(turn.marks().find_inode(found.info.inode, turn.key.labels), is_read))
    return false;
  const auto live = open_found(log.key().path);
  return live && !is_written_again(found, *live);
}

// Tells whether an archive that begins like the file was made of it before its last lines came.
bool is_earlier_state(const FileInfo& content, ReadMark mark) {
  return mark.head().size() == int64_t{Head::size_max} && content.modified_ns >= mark.begun_ns() &&
         content.modified_ns <= mark.modified_ns() && content.size < mark.print().end();
}

// Skips a copy of the log's current content, but waits until the log's own reader has sent it.
Takeover take_over_copy(const FoundFile& copy, const Tail& log) {
  const Tail::Durable sent = log.durable();
  if (sent.bytes >= copy.info.size && log.is_at_path(sent.inode))
    return {.content_read = copy.info.size};
  return {.has_to_wait = true};
}

bool begins_like(const Tail& log, std::string_view beginning, int64_t written_ns) {
  const auto live = open_found(log.key().path);
  const auto mark = log.current();
  // A first mark postdates its text, so a copy is only too old if it predates the log's mtime too.
  if (live && mark && written_ns < std::min(mark->begun_ns(), live->info.modified_ns)) return false;
  std::string text(beginning.size(), '\0');
  return live && live->bytes().read(text.data(), text.size(), 0) > 0 && text == beginning;
}

// Finds out how much of a compressed target the plain targets have read, or waits for them.
Takeover take_over_content(const FoundFile& found, Turn& turn, GrowthWatch& growth) {
  OpenFiles& open_files = turn.environment.open_files;
  if (growth.original && open_files.has(*growth.original)) return {.has_to_wait = true};
  growth.original.reset();
  // An archive can't be compared before it is complete.
  const auto is_written = has_writer(found.file.get());
  const Duration age(file_time_now() - found.info.changed_ns);
  if (is_written.value_or(age < 1s) && growth.is_growing(found.info, 2s, turn.now()))
    return {.has_to_wait = true};
  if (!turn.settings->is_compressed_target) return {};

  ArchiveReader archive({{found.path, Descriptor(::dup(found.file.get())), found.info},
                         turn.settings->read.compression});
  const std::vector<ReadMark> marks = turn.marks().find_beginning(archive.beginning());
  const std::shared_ptr<Tail> log = find_log(turn);
  const bool may_grow = is_written == true || age < GrowthWatch::wait_max;
  // No fingerprint matches a short copy of a log that has grown since, so compare the log itself.
  if (log != nullptr && archive.beginning().size() < Head::size_max && !archive.has_failed() &&
      is_past_of_a_target(turn)) {
    const FoundFile text = archive.content();
    if (text.info.size > 0 && is_copy_of_log(text, *log)) return take_over_copy(text, *log);
  }
  // No mark knows the text of a log yet if its target is only about to read it.
  const bool may_be_copy = is_past_of_a_target(turn) && log != nullptr && !archive.has_failed() &&
                           begins_like(*log, archive.beginning(), found.info.modified_ns);
  if (marks.empty() && !may_be_copy) return {.has_to_wait = archive.has_failed() && may_grow};
  if (is_written == true && log != nullptr) return {.has_to_wait = true};
  const FoundFile content = archive.content(turn.environment.is_stopped);
  if ((archive.has_failed() && may_grow) || turn.environment.is_stopped())
    return {.has_to_wait = true};
  const std::string plain_path = folder_of(found.path) += name_before_compression(found.path);
  int64_t read = 0;
  for (const ReadMark mark : marks) {
    if (mark.is_only_known()) continue;
    const bool is_of_log = log != nullptr && turn.marks().has_path(mark, log->key().path);
    const bool is_related = is_of_log || turn.marks().has_path(mark, plain_path);
    // Read the offset only once, since its reader may advance it during the comparison.
    const int64_t offset = mark.offset();
    const int64_t end = mark.print().end();
    // Logs may share a header, so a file with an unrelated name needs a longer match.
    const int64_t part_min = log != nullptr ? header_bytes_max : int64_t{Head::size_max};
    if (!is_related && end < std::min(content.info.size, part_min)) continue;
    if (!has_content_of(content, mark.identity()) &&
        !(is_of_log && is_earlier_state(content.info, mark)))
      continue;
    const bool is_open = open_files.has(mark);
    const bool is_current = is_of_log && log->current() == mark && log->is_at_path(mark.inode());
    if (offset >= content.info.size || (!is_open && end >= int64_t{Head::size_max}))
      read = std::max(read, offset);
    else if (is_open && (!is_current || is_copy_of_log(content, *log)))
      growth.original = mark;
  }
  if (growth.original && read < content.info.size) return {.has_to_wait = true};
  growth.original.reset();
  if (read == 0 && may_be_copy && is_copy_of_log(content, *log))
    return take_over_copy(content, *log);
  return {.content_read = read};
}

std::vector<ReadMark> find_marks_by_text(const FoundFile& found, const Turn& turn) {
  std::string beginning(Head::size_max, '\0');
  if (found.bytes().read(beginning.data(), beginning.size(), 0) <= 0) return {};
  std::vector<ReadMark> marks = turn.marks().find_beginning(beginning);
  const uint64_t labels = ReadMarks::key_of(turn.key.labels);
  std::erase_if(marks, [&](ReadMark mark) { return mark.labels_key() != labels; });
  return marks;
}

// An archive has one record that identifies its unpacked text, and another with the read offset.
int64_t delivered_of_text(ReadMark text, const Turn& turn) {
  int64_t offset = 0;
  for (const ReadMark mark : turn.marks().find_inode(text.inode(), turn.key.labels))
    if (mark.born_ns() == text.born_ns()) offset = std::max(offset, mark.offset());
  return offset;
}

// A rotated file that was unpacked, restored or moved to another volume keeps its text. A short
// text must also have kept its time, because a job may print it again.
Takeover take_over_restored(const FoundFile& found, Turn& turn, GrowthWatch& growth) {
  const FileInfo& info = found.info;
  const std::shared_ptr<Tail> log = is_past_of_a_target(turn) ? find_log(turn) : nullptr;
  const bool is_recreated = info.born_ns > std::min(info.modified_ns, turn.marks().new_since_ns());
  // gunzip writes the text first, and then sets the time and removes the archive.
  const bool is_unpacked = info.modified_ns < info.born_ns || inspect(found.path + ".gz");
  if (!is_recreated || (log == nullptr && !is_unpacked)) return {};
  if (is_unpacked && has_writer(found.file.get()) == true &&
      growth.is_growing(info, 2s, turn.now()))
    return {.has_to_wait = true};
  Takeover takeover;
  for (const ReadMark mark : find_marks_by_text(found, turn)) {
    const bool is_of_archive = mark.is_only_known();
    const int64_t offset = is_of_archive ? delivered_of_text(mark, turn) : mark.offset();
    if (offset < info.size || info.born_ns <= mark.modified_ns() ||
        (log == nullptr && !is_of_archive))
      continue;
    const bool is_long = info.size >= int64_t{Head::size_max};
    if (offset == info.size && has_content_of(found, mark.identity()) &&
        (mark.modified_ns() == info.modified_ns ||
         (is_long && (is_of_archive || turn.marks().has_path(mark, log->key().path)))))
      return {.content_read = info.size};
    // The file can only be compared once it is complete.
    takeover.has_to_wait |= is_long && mark.is_finished() &&
                            Duration(file_time_now() - info.changed_ns) < GrowthWatch::wait_max &&
                            has_writer(found.file.get()) != false;
  }
  return takeover;
}

// Returns the target of the log that the file is a backup of, or null.
std::shared_ptr<Tail> find_original(const FoundFile& found, const Turn& turn) {
  for (const auto& [path, is_called_backup] : possible_originals(turn.key.path)) {
    auto log = turn.environment.find_target({path, turn.key.labels});
    if (log == nullptr) continue;
    const auto info = inspect(path);
    const bool is_copied = info && is_made_by_copying(found.info, *info);
    if (is_called_backup || (is_copied && is_copy_of_log(found, *log))) return log;
  }
  return nullptr;
}

// The log's own reader ignores backups, so this target reads the part that it hasn't read.
Takeover take_over_backup(const FoundFile& found, const Tail& log, Turn& turn,
                          GrowthWatch& growth) {
  if (has_writer(found.file.get()) == true && growth.is_growing(found.info, 2s, turn.now()))
    return {.has_to_wait = true};
  if (found.info.size > 0 && is_copy_of_log(found, log)) return take_over_copy(found, log);
  int64_t read = 0;
  for (const ReadMark mark : find_marks_by_text(found, turn)) {
    if (turn.marks().has_path(mark, log.key().path) && mark.head().size() == Head::size_max &&
        (has_content_of(found, mark.identity()) || is_earlier_state(found.info, mark)))
      read = std::max(read, std::min(mark.offset(), found.info.size));
  }
  return {.content_read = read};
}

// The log's target doesn't search every folder. A copy in one that it skips counts as a backup.
std::optional<Takeover> take_over_distant(const FoundFile& found, Turn& turn, GrowthWatch& growth) {
  const auto originals = distant_originals(turn.environment.directories, turn.key.path);
  // Searching by content scans all read positions, too slow for thousands of new logs.
  if (originals.empty() || find_log(turn) != nullptr) return std::nullopt;
  const std::vector<ReadMark> marks = find_marks_by_text(found, turn);
  if (marks.empty()) return std::nullopt;
  std::optional<Takeover> best;
  for (const std::string& path : originals) {
    const auto log = turn.environment.find_target({path, turn.key.labels});
    if (log == nullptr) continue;
    // A short text may be another log's too, so this log must have lost it since the copy was made.
    const auto was_moved_here = [&](ReadMark mark) {
      const std::optional<ReadMark> next = log->current();
      return turn.marks().has_path(mark, path) && mark.offset() == found.info.size &&
             mark.modified_ns() <= found.info.born_ns && next && next != mark &&
             next->begun_ns() >= found.info.born_ns && has_content_of(found, mark.identity());
    };
    Takeover takeover;
    if (found.info.size >= int64_t{Head::size_max})
      takeover = take_over_backup(found, *log, turn, growth);
    else if (std::ranges::any_of(marks, was_moved_here))
      takeover.content_read = found.info.size;
    if (takeover.has_to_wait) return takeover;
    if (takeover.content_read > best.value_or(Takeover()).content_read) best = takeover;
  }
  return best;
}

// Grafana Alloy stores positions by path. A file that was renamed since then is listed under its
// old path, so it is recognised by its size.
bool was_read_by_predecessor(const FoundFile& found, const Turn& turn) {
  const int64_t saved_ns = turn.marks().inherited_ns();
  const FileInfo& info = found.info;
  if (std::max(info.born_ns, info.modified_ns) > saved_ns || info.changed_ns <= saved_ns ||
      stored_position(turn) == info.size || !is_past_of_a_target(turn))
    return false;
  const std::shared_ptr<Tail> log = find_log(turn);
  return std::ranges::any_of(turn.environment.positions.all(), [&](const auto& entry) {
    const auto& [key, position] = entry;
    const bool is_own = key.labels == turn.key.labels ||
                        (turn.settings->has_legacy_positions && key.labels == "{}");
    // A stored position stays with its own path as long as the file there has that size.
    return is_own && position == std::to_string(info.size) && log != nullptr &&
           is_past_of(*log, key.path) && folder_of(key.path) == folder_of(found.path) &&
           inspect(key.path).value_or(FileInfo()).size != info.size;
  });
}

std::vector<ReadMark> find_marks_of_file(const FoundFile& found, const Turn& turn,
                                         const std::string& labels) {
  std::vector<ReadMark> marks = turn.marks().find_inode(found.info.inode, labels);
  std::erase_if(marks, [&](ReadMark mark) {
    return mark.head().empty() || mark.is_only_known() || !is_same_file(found, mark);
  });
  return marks;
}

// Resumes after the data that the target of an excluded log has sent under its own labels.
std::optional<Takeover> take_over_excluded(const FoundFile& found, Turn& turn) {
  const std::shared_ptr<Tail> log = turn.is_compressed() ? nullptr : find_log(turn);
  if (log == nullptr || log->key().labels == turn.key.labels) return std::nullopt;
  const std::vector<ReadMark> marks = find_marks_of_file(found, turn, log->key().labels);
  if (marks.empty()) return std::nullopt;
  if (!turn.environment.open_files.has(marks.back())) return Takeover{.read = marks.back()};
  log->ask_for(found.info.inode);
  turn.environment.wake(log);
  return Takeover{.has_to_wait = true};
}

// logrotate's `copy` leaves files that only have the beginning of a log. The log's target has no
// marks for them if that log has been rotated since, but it reads the longer file.
std::optional<Takeover> take_over_earlier_state(const FoundFile& found, const Turn& turn,
                                                GrowthWatch& growth) {
  const std::shared_ptr<Tail> log = find_log(turn);
  if (log == nullptr || !is_past_of(*log, found.path) || found.info.size == 0) return std::nullopt;
  const RotationContext around = find_context(turn.environment.directories, log->key().path);
  const int64_t born = found.info.born_ns, size = found.info.size;
  for (const ReadMark mark : turn.marks().find(log->key())) {
    if (mark.is_only_known() || mark.head().empty() || log->is_at_path(mark.inode())) continue;
    // The mark of an unpacked file has the time of its archive as its birth time.
    if (born <= mark.born_ns() && (!mark.is_finished() || mark.offset() >= size) &&
        mark.head().matches(found.bytes()) && begins_archive(found, mark.born_ns(), around))
      return Takeover{.content_read = size};
    if (born < mark.born_ns() || (mark.is_finished() && born > mark.modified_ns())) continue;
    const auto longer = find_renamed(around, mark.identity());
    const bool is_whole = longer && may_be_whole_copy(found.info, longer->info);
    const bool is_part =
        longer ? (is_whole || longer->info.size > size) && is_beginning_of(found, longer->bytes())
               : mark.head().matches(found.bytes()) && is_earlier_state(found.info, mark);
    if (!is_part) continue;
    // A whole copy is younger than the log's last line, but has the log as it was then.
    const int64_t copied = is_whole ? longer->info.modified_ns : born;
    if (copied <= mark.modified_ns()) return Takeover{.content_read = found.info.size};
    // After a restart, the mark's time is outdated until the log's target reads on in the file.
    if (longer && copied <= longer->info.modified_ns &&
        growth.is_growing(found.info, GrowthWatch::wait_max, turn.now()))
      return Takeover{.has_to_wait = true};
  }
  return std::nullopt;
}

// Recognises old rotated files that the first search missed, because they were renamed during it.
bool is_old_generation(const FoundFile& found, const Turn& turn) {
  const FileInfo& info = found.info;
  const int64_t first_run = turn.marks().first_run_ns() - file_time_grain_ns;
  const auto is_its_log = [&](const std::string& log) {
    return is_clearly_rotated_name(log, name_in(found.path));
  };
  return (turn.settings->tail_from_end || turn.settings->skips_first_quiet) &&
         std::max(info.born_ns, info.modified_ns) < first_run && info.changed_ns >= first_run &&
         (turn.state.current() || stored_position(turn) == 0) &&
         std::ranges::any_of(original_names(name_in(found.path)), is_its_log);
}

// A log that is skipped for its age has no target that would track its copies and renames.
std::optional<Takeover> take_over_quiet(const FoundFile& found, Turn& turn, GrowthWatch& growth) {
  const std::vector<ReadMark> marks = find_quiet_marks(turn, found);
  if (marks.empty()) return std::nullopt;
  // A log that has changed is about to get a target, which reads the new lines of its copies.
  const auto has_woken = [&](const std::string& log) {
    return std::ranges::any_of(marks, [&](ReadMark mark) {
      return !mark.is_finished() && mark.handed_on_ns() == 0 && turn.marks().has_path(mark, log) &&
             inspect(log).value_or(FileInfo()).modified_ns > mark.modified_ns();
    });
  };
  if (find_log(turn) == nullptr && std::ranges::any_of(original_paths(found.path), has_woken) &&
      growth.is_growing(found.info, GrowthWatch::wait_max, turn.now()))
    return Takeover{.has_to_wait = true};
  std::optional<ArchiveReader> archive;
  std::optional<FoundFile> unpacked;
  if (turn.is_compressed()) unpacked = archive.emplace(found).content(turn.environment.is_stopped);
  const FoundFile& text = unpacked ? *unpacked : found;
  bool may_become_copy = false;
  for (const ReadMark mark : marks) {
    if (!mark.is_only_known() && is_same_file(found, mark.identity()))
      return Takeover{.read = mark};
    if (has_content_of(text, mark.identity())) return Takeover{.content_read = mark.print().end()};
    may_become_copy |= text.info.size < mark.print().end() &&
                       (text.info.size < mark.head().size() || mark.head().matches(text.bytes()));
  }
  if (turn.environment.is_stopped() || (may_become_copy && has_writer(found.file.get()) != false &&
                                        growth.is_growing(found.info, 2s, turn.now())))
    return Takeover{.has_to_wait = true};
  return std::nullopt;
}

// Finds out how much of a file was read, if no position with its labels names its inode.
Takeover take_over_text(const FoundFile& found, Turn& turn, GrowthWatch& growth) {
  if (const auto excluded = take_over_excluded(found, turn)) return *excluded;
  if (const auto log = find_original(found, turn))
    return take_over_backup(found, *log, turn, growth);
  if (const auto distant = take_over_distant(found, turn, growth)) return *distant;
  if (was_read_by_predecessor(found, turn) || is_old_generation(found, turn))
    return {.content_read = found.info.size};
  if (const auto earlier = take_over_earlier_state(found, turn, growth)) return *earlier;
  return take_over_restored(found, turn, growth);
}

// ext4 truncates a file first and updates its time only once the blocks are freed. Until then, the
// log's reader can't tell that the rotated copy was made before the truncation.
bool may_be_in_truncation(const Tail& log, const FoundFile& copy) {
  if (Duration(file_time_now() - copy.info.modified_ns) > GrowthWatch::wait_max) return false;
  const auto info = inspect(log.key().path);
  return info && info->size == 0 && info->modified_ns <= copy.info.born_ns &&
         is_past_of(log, copy.path);
}

bool has_to_await(const std::shared_ptr<Tail>& log, const FoundFile& found, Turn& turn,
                  GrowthWatch& growth) {
  // A known file such as db-5433.log that was truncated needn't wait for db.log.
  const auto is_it = [&](ReadMark own) { return !is_other_file(found.info, own.identity()); };
  if (std::ranges::any_of(turn.marks().find(turn.key), is_it) && !is_past_of_a_target(turn))
    return false;
  // Two workers may write the same lines to app.log and app-2.log.
  const auto live = inspect(log->key().path);
  const bool is_twin = live && has_grown_beside(found.info, *live) && !is_past_of(*log, found.path);
  // The log's target ignores an archive until the uncompressed original is gone.
  const bool is_unfinished =
      turn.is_compressed()
          ? inspect(folder_of(found.path) += name_before_compression(found.path)).has_value()
          : !is_twin && is_copy_of_log(found, *log);
  const bool waits = is_unfinished
                         ? is_certain_copy(found, turn, *log) ||
                               growth.is_growing(found.info, GrowthWatch::wait_max, turn.now())
                         : !turn.is_compressed() && may_be_in_truncation(*log, found) &&
                               growth.is_growing(found.info, 2s, turn.now());
  if (waits) {
    growth.forget_look();
    return true;
  }
  // An old file that has waited as a copy must be seen by the log's target after the truncation.
  const bool is_old =
      !growth.awaits_log && found.info.changed_ns < turn.marks().new_since_ns() &&
      std::ranges::none_of(turn.marks().find_inode(found.info.inode), &ReadMark::is_possible_copy);
  if (is_old || growth.is_seen_by(*log, found.info)) return false;
  turn.environment.wake(log);
  return true;
}

}  // namespace

bool is_past_of_a_target(const Turn& turn) {
  const std::shared_ptr<Tail> log = find_log(turn);
  return log != nullptr && is_past_of(*log, turn.key.path);
}

bool may_be_past_of_a_target(const Turn& turn) { return find_log(turn) != nullptr; }

bool is_known_to_its_log(ReadMark file, const Turn& turn) {
  const std::shared_ptr<Tail> log = find_log(turn);
  const auto has_read_it = [&](ReadMark mark) {
    // After a start, the log's target may not yet know that app.1.log is one of its rotated names.
    const bool was_the_log = mark.inode() == file.inode() && mark.born_ns() == file.born_ns();
    return !mark.is_only_known() && mark.head().bits() == file.head().bits() &&
           (was_the_log || is_past_of(*log, turn.key.path));
  };
  if (log == nullptr) return false;
  if (std::ranges::any_of(turn.marks().find(log->key()), has_read_it)) return true;
  // The log's target resumes in an archive with this content; see DiskFolder::unread_by_others().
  const auto has_it = [&](const Archive& archive) {
    return ArchiveReader(archive.file).has_content_of(file.identity());
  };
  const RotationContext around = find_context(turn.environment.directories, log->key().path);
  return is_past_of(*log, turn.key.path) &&
         std::ranges::any_of(find_archives(around, file.modified_ns() - second_ns), has_it);
}

bool awaits_its_log(const FoundFile& found, Turn& turn, GrowthWatch& growth) {
  const std::shared_ptr<Tail> log = find_log(turn);
  if (log != nullptr) return growth.awaits_log = has_to_await(log, found, turn, growth);
  // If both targets are removed, the log's may end first. The file stays for the log's next reader.
  if (turn.state.is_retired() && growth.awaits_log) return true;
  // No search has reported this file yet, and the search that does will report its log too.
  const auto has_marks = [&](const std::string& path) {
    return !turn.marks().find({path, turn.key.labels}).empty();
  };
  return turn.state.is_lingering() && std::ranges::any_of(original_paths(turn.key.path), has_marks);
}

Takeover take_over(const FoundFile& found, Turn& turn, const FileChain& own, GrowthWatch& growth) {
  const Inode inode = found.info.inode;
  const std::string final_path = final_path_of(turn.key.path, found.info);
  const bool is_draft =
      !final_path.empty() && turn.environment.find_target({final_path, turn.key.labels});
  if (is_draft || awaits_its_log(found, turn, growth)) return {.has_to_wait = true};
  if (const auto other = turn.environment.open_files.find_other(found, turn.tail)) {
    // Each link to a file is read separately. Both paths are checked, to rule out a recent rename.
    // A link that has just taken the place of another one goes on where that one ends.
    if (!other->is_retired() && other->is_at_path(inode) && turn.state.is_at_path(inode)) return {};
    other->ask_for(inode);
    turn.environment.wake(other);
    return {.has_to_wait = true};
  }
  std::vector<ReadMark> marks = find_marks_of_file(found, turn, turn.key.labels);
  std::erase_if(marks, [&](ReadMark mark) { return own.has(mark); });
  const auto or_quiet = [&](const Takeover& read) {
    const bool is_settled = read.has_to_wait || read.content_read > 0 || read.read;
    return is_settled ? read : take_over_quiet(found, turn, growth).value_or(read);
  };
  if (marks.empty() && !turn.is_compressed()) return or_quiet(take_over_text(found, turn, growth));
  // Unfinished positions belong to targets from before the restart, which must not reread the file
  // if they return. They are marked as finished first, in case the process is killed.
  for (ReadMark& mark : marks)
    if (!mark.is_finished()) mark.set_finished();
  // The target of an archive's temporary name has skipped it, and knows nothing of its text.
  if (!marks.empty() && (marks.back().offset() > 0 || !turn.is_compressed()))
    return {.read = marks.back()};
  const bool may_be_read = turn.settings->is_compressed_target || turn.state.current();
  return may_be_read ? or_quiet(take_over_content(found, turn, growth)) : Takeover();
}

}  // namespace alloy::file_tail
