#include "components/shared/file_tail/rotation/rotation_detector.h"

#include <algorithm>
#include <utility>

#include "components/shared/file_tail/rotation/archives.h"
#include "components/shared/file_tail/rotation/rotation_evidence.h"

namespace alloy::file_tail {
namespace {

using Kind = Finding::Kind;

// Tells whether the file now has a rotated name. It is then no backup, and the file with its old
// name is new.
bool is_rotated_away(const KnownFile& file, Folder& folder) {
  const auto there = folder.find_renamed(file.identity);
  if (!there) return folder.find_archive_of(file).has_value();
  const std::string name = there->path.substr(there->path.rfind('/') + 1);
  // A backup may have any name, so a known rotation pattern only counts if just a header was read.
  if (file.position < header_bytes_max && has_proven_form(name, folder)) return true;
  std::vector<std::string> originals = folder.own_names();
  for (const std::string& own : folder.own_names())
    std::ranges::move(original_names(own), std::back_inserter(originals));
  return std::ranges::any_of(
      originals, [&](const std::string& original) { return is_rotated_name(original, name); });
}

// Tells whether the new file is a rewritten version of the last one.
Kind compare_with_last(const ReadHistory& history, const FoundFile& found, WaitMode wait_mode,
                       Folder& folder) {
  const KnownFile& last = history.last();
  if (last.has_ended || history.is_compressed) return Kind::new_content;
  // An atomic replacement never leaves the path empty. In other cases, a few equal lines don't
  // prove a copy, because a new file may begin with the same lines.
  const bool is_replaced = last.links == 0 && !history.was_missing;
  if (!is_replaced && !last.is_distinctive()) return Kind::new_content;
  if (is_rotated_away(last, folder)) return Kind::new_content;
  if (is_continued_by(last, found)) return Kind::copy;
  const int64_t size = found.text_size();
  if (!last.is_distinctive() || size >= last.position) return Kind::new_content;
  const Head head = last.identity.head;
  const bool may_become_copy = last.bytes ? is_beginning_of(found, *last.bytes)
                                          : size < head.size() || head.matches(found.bytes());
  if (!may_become_copy) return Kind::new_content;
  if (wait_mode == WaitMode::wait) return Kind::unfinished_copy;
  // The copy was truncated.
  return last.bytes && size >= int64_t{Head::size_max} ? Kind::copy : Kind::new_content;
}

// Updates the history, so that later searches treat the file as being read from `found`.
void assume_open_in(KnownFile& file, const FoundFile& found) {
  file.bytes = found.bytes();
  file.open_inode = found.info.inode;
  file.size = found.info.size;
  file.links = found.info.links;
}

// Finds the file if it has kept its inode but lost the content that was read. A newer file that
// reuses the inode number doesn't count.
std::optional<FoundFile> find_rewritten(const KnownFile& file, Folder& folder) {
  Identity identity = file.identity;
  identity.head = {};
  auto found = folder.find_renamed(identity);
  if (found && (file.is_untouched() || is_same_file(*found, file.identity))) found.reset();
  return found;
}

// Adds the file to `rewritten` if it has new, unread content. Returns whether it was rewritten.
bool add_rewritten(const ReadHistory& history, const KnownFile& file,
                   std::vector<FoundFile>& rewritten, Folder& folder) {
  auto anew = find_rewritten(file, folder);
  if (!anew) return false;
  const auto is_it = [&](const FoundFile& other) { return other.info.inode == anew->info.inode; };
  if (is_unread(history, *anew, folder) && std::ranges::none_of(rewritten, is_it))
    rewritten.push_back(*std::move(anew));
  return true;
}

// Tells whether the archive was made of a later file than the plain one, and doesn't continue it.
bool is_of_later_file(const FoundFile& archive, const FoundFile& plain) {
  const bool is_later =
      archive.kept_time_ns != 0
          ? archive.kept_time_ns > std::max(plain.info.born_ns, plain.info.modified_ns)
          : archive.info.born_ns > plain.info.changed_ns;
  return is_later && !is_beginning_of(plain, archive.bytes());
}

// Finds the copy or archive that has the rest of a known file. If only a header was read, all files
// of the log match, and the oldest one that isn't another known file is chosen.
std::optional<FoundFile> find_rest(const ReadHistory& history, const KnownFile& file,
                                   CopyWanted wanted, Folder& folder,
                                   const FileFilter& is_wanted = {}) {
  ReadHistory others = history;
  others.files.erase(others.files.begin() + (&file - history.files.data()));
  const auto is_it = [&](const FoundFile& found) {
    // Earlier files may have had the same content, but not the same modification time.
    const bool has_its_time = found.kept_time_ns > history.modified_ns + file_time_grain_ns &&
                              found.kept_time_ns / 1000 == file.modified_ns / 1000 &&
                              found.info.size == file.position;
    return !others.is_reading(found) &&
           (has_its_time || known_part(others, found) < found.text_size()) &&
           (!is_wanted || is_wanted(found));
  };
  const bool has_time =
      file.position < header_bytes_max && file.first_change_ns() <= folder.now_ns();
  const auto is_copy = [&](const FoundFile& found) {
    const bool is_older =
        has_time && std::max(found.info.born_ns, found.info.modified_ns) < file.first_change_ns();
    return !is_older && file.is_content_of(found) && is_it(found);
  };
  wanted.size_min = std::max(file.position, file.identity.print.end());
  auto copy = folder.find_copy(wanted, is_copy);
  // A copy may lack lines that were read but not delivered.
  if (!copy && std::exchange(wanted.size_min, file.position) > file.position)
    copy = folder.find_copy(wanted, is_copy);
  if (history.is_compressed || file.is_untouched()) return copy;
  // Older files are usually compressed first, but one may have been left out, or more rotations may
  // have come since the copy was opened.
  const bool is_recent = copy && has_time && copy->info.born_ns > wanted.since_ns;
  auto unpacked = folder.unpack_rest(file, [&](const FoundFile& found) {
    if (is_recent && is_of_later_file(found, *copy)) return false;
    return !(copy && is_beginning_of(found, copy->bytes())) && is_it(found);
  });
  if (!unpacked && !copy && !is_wanted) return folder.unpack_appended(file, is_it);
  return unpacked ? std::move(unpacked) : std::move(copy);
}

// An archive may have been made after the next copy of the log, so its time rules out no plain
// file.
Window widen_for_archive(Window window, const std::optional<FoundFile>& rest, int64_t seen_ns) {
  if (!rest || rest->info.links > 0) return window;
  window.begun_ns = std::min(window.begun_ns, seen_ns);
  window.after_ns = std::min(window.after_ns, seen_ns);
  return window;
}

// Tells whether `info` may be a copy of the file. A new file that reuses the inode may begin in the
// same way, so a few lines only count if it was renamed into place, as editors and rsync do.
bool may_be_copy(const FileInfo& info, const KnownFile& file) {
  if (info.inode.number != file.identity.inode.number) return true;
  return is_other_file(info, file.identity) &&
         (file.is_distinctive() || info.changed_ns > info.modified_ns);
}

// Tells whether the file under the path continues the last file of an earlier run.
bool is_still_at_path(const ReadHistory& history, const FoundFile& at_path, Folder& folder) {
  const KnownFile& last = history.last();
  if (!is_same_file(at_path, last.identity)) {
    // The file was truncated or replaced. The replacement may be a restored copy, but it is a new
    // file if the original was rotated away.
    const bool is_moved = folder.find_renamed(last.identity).has_value();
    const bool is_copy = !last.is_untouched() && may_be_copy(at_path.info, last) &&
                         last.is_content_of(at_path) &&
                         (!is_moved || (last.is_distinctive() && !is_rotated_away(last, folder)));
    if (!is_copy) return false;
  }
  return history.is_compressed || at_path.info.size >= last.position;
}

}  // namespace

Finding after_truncation(ReadHistory history, const FoundFile& at_path, WaitMode wait_mode,
                         Folder& folder) {
  KnownFile& last = history.files.back();
  const FileInfo& now = at_path.info;
  Window window = window_after_truncation(last, now, now.modified_ns, folder);
  Finding finding{
      .kind = Kind::new_content,
      .rest = find_rest(history, last, {.except = now.inode, .since_ns = window.after_ns}, folder)};
  std::optional<FoundFile>& copy = finding.rest;
  if (!copy && wait_mode == WaitMode::wait) return {};
  if (folder.is_cut_short()) return {};
  finding.has_copies = copy || !folder.find_between(window.begun_ns, no_time_limit).empty() ||
                       folder.has_archives(window.begun_ns);
  // Only later copies can have unread content. The window starts after the folder's last known
  // change, because a file with exactly that time may be a copy of data already read.
  const int64_t seen = window.after_ns + 1;
  window.begun_ns = window.after_ns = copy ? copy->info.born_ns : seen;
  window.written_ns = std::max(window.written_ns, window.after_ns);
  if (copy) assume_open_in(last, *copy);
  finding.unread =
      find_all_unread(history, widen_for_archive(window, copy, seen), &at_path, {}, folder);
  if (folder.is_cut_short()) return {};
  finding.begun_ns = copy ? now.modified_ns : std::max(now.modified_ns, window.after_ns);
  // Later copies have the file's current content. If the file is truncated again before it is read,
  // only these copies have that data.
  finding.seen_ns = finding.copies_read_until_ns = window.after_ns;
  return finding;
}

Finding after_replacement(ReadHistory history, const FoundFile& at_path, WaitMode wait_mode,
                          Folder& folder) {
  Finding finding{.kind = compare_with_last(history, at_path, wait_mode, folder),
                  .begun_ns = at_path.info.born_ns};
  if (finding.kind != Kind::new_content) return finding;
  KnownFile& last = history.files.back();
  finding.rest = find_continuation(history, last, at_path.info.inode, folder);
  if (finding.rest) assume_open_in(last, *finding.rest);
  const Window window = window_after(last, at_path.info.born_ns, folder);
  finding.unread = find_all_unread(history, window, &at_path, {}, folder);
  if (folder.is_cut_short()) return {};
  return finding;
}

Finding after_restart(ReadHistory history, const FoundFile* at_path,
                      std::vector<FoundFile> rewritten, Folder& folder) {
  KnownFile& last = history.files.back();
  if (last.modified_ns != 0)
    history.new_from_ns =
        std::max({history.modified_ns, last.modified_ns, last.begun_ns()}) + file_time_grain_ns;
  const bool is_begun_alike = at_path != nullptr && has_begun_alike(history, *at_path, folder);
  if (folder.is_cut_short()) return {};
  if (at_path != nullptr && !is_begun_alike && is_still_at_path(history, *at_path, folder))
    return {.kind = Kind::same_file};
  const Inode inode = at_path != nullptr ? at_path->info.inode : Inode();
  const int64_t born = at_path != nullptr ? at_path->info.born_ns : no_time_limit;
  const bool is_truncated = at_path != nullptr && !is_other_file(at_path->info, last.identity);
  Window window = is_truncated ? window_after_truncation(last, at_path->info, no_time_limit, folder)
                               : window_after(last, born, folder);
  Finding finding{.kind = Kind::new_content, .copies_read_until_ns = window.after_ns};
  // Copies made before the log was last seen contain only lines that were already read.
  if (is_truncated) window.begun_ns = ++window.after_ns;
  const int64_t seen = window.after_ns;
  std::optional<FoundFile>& rest = finding.rest;
  if (!is_begun_alike || !is_truncated) rest = folder.find_renamed(last.identity);
  // The search finds the log itself if its header was just rewritten after the truncation.
  if (rest && is_truncated && rest->info.modified_ns != at_path->info.modified_ns) rest.reset();
  if (!rest && !last.is_untouched()) {
    // The file may have been truncated, written to and then moved away, so it is older than its
    // copy. If it is gone, the file that replaced it may be in the same situation, and its inode is
    // unknown.
    const bool is_there = add_rewritten(history, last, rewritten, folder) || is_truncated;
    rest = find_rest(history, last, {.except = inode, .since_ns = window.after_ns}, folder);
    if (folder.is_cut_short()) return {};
    if (rest && is_there) {
      window.after_ns = rest->info.born_ns;
      window.written_ns = std::max(window.written_ns, window.after_ns);
    }
  }
  if (rest) {
    assume_open_in(last, *rest);
    history.new_from_ns =
        std::max(history.new_from_ns, rest->info.modified_ns + file_time_grain_ns);
    if (last.is_untouched()) last.identity.head = Head::of_file(rest->bytes(), rest->info.size);
  }
  finding.unread =
      find_all_unread(history, widen_for_archive(window, rest, seen), at_path, rewritten, folder);
  if (folder.is_cut_short()) return {};
  std::erase_if(rewritten, [&](const FoundFile& file) { return file.info.inode == inode; });
  finding.rewritten = std::move(rewritten);
  finding.begun_ns = is_truncated ? std::max(born, window.after_ns) : born;
  if (is_truncated) finding.seen_ns = window.after_ns;
  return finding;
}

std::optional<FoundFile> find_rotated_file(const ReadHistory& history, const KnownFile& file,
                                           std::vector<FoundFile>& rewritten, Folder& folder) {
  auto there = folder.find_renamed(file.identity);
  if (file.is_untouched()) return there;
  // After a kill, the file found may be the log's next file: same header, but its own read state.
  if (there && !history.last().is(*there)) return there;
  // If the file was truncated meanwhile, its unread rest is in a copy.
  add_rewritten(history, file, rewritten, folder);
  return find_rest(history, file, {.since_ns = file.first_change_ns()}, folder);
}

std::optional<FoundFile> find_continuation(const ReadHistory& history, const KnownFile& file,
                                           Inode at_path, Folder& folder) {
  if (file.has_ended || file.is_handed_over || file.links > 0 || history.is_compressed)
    return std::nullopt;
  // The copy must also contain the unread part, since the part that was read may be a header.
  const auto is_its_copy = [&](const FoundFile& copy) {
    return !history.knows(copy) && is_continued_by(file, copy) &&
           (!file.bytes ||
            begin_alike(*file.bytes, copy.bytes(), size_of_text(*file.bytes, file.size)));
  };
  auto plain = folder.find_copy({.size_min = file.position, .except = at_path}, is_its_copy);
  // A mirrored file's mtime precedes its creation, and the original's archive may have more lines.
  const bool is_mirrored = file.modified_ns != 0 && file.modified_ns < file.identity.born_ns;
  if (plain || !is_mirrored || file.is_unpacked || !file.is_distinctive()) return plain;
  return folder.unpack_rest(file, [&](const FoundFile& text) {
    return text.info.size > std::max(file.size, file.position) && is_its_copy(text);
  });
}

std::vector<FoundFile> find_read_copies(const ReadHistory& history, const KnownFile& file,
                                        int64_t before_ns, Folder& folder) {
  std::vector<FoundFile> copies = folder.find_between(file.begun_ns(), before_ns);
  const Head head = file.identity.head;
  std::erase_if(copies, [&](const FoundFile& copy) {
    const FileInfo& info = copy.info;
    if (info.inode == file.identity.inode || history.knows(copy) ||
        !is_clearly_rotated(name_in(copy.path), folder))
      return true;
    const int64_t size = copy.text_size();
    if (size > file.position) return true;
    // A short copy is judged by its time: if it was created before the first read, it may be a copy
    // of earlier content.
    return size >= head.size() ? !head.matches(copy.bytes()) : info.born_ns < file.first_read_ns;
  });
  return copies;
}

bool has_begun_alike(const ReadHistory& history, const FoundFile& at_path, Folder& folder) {
  const KnownFile& last = history.last();
  if (last.position >= header_bytes_max || history.is_compressed ||
      folder.changed_ns().value_or(0) < last.seen_ns || last.is_untouched() ||
      !last.is_content_of(at_path))
    return false;
  const auto goes_on_differently = [&](const FoundFile& other) {
    return other.info.changed_ns >= last.seen_ns &&
           is_clearly_rotated(name_before_compression(other.path), folder) &&
           ((other.text_size() > last.position && !is_beginning_of(other, at_path.bytes())) ||
            (at_path.info.modified_ns >= history.new_from_ns && is_written_again(other, at_path)));
  };
  if (find_rest(history, last, {.except = at_path.info.inode}, folder, goes_on_differently))
    return true;
  // Unless its name is known to be a rotated one, the file may be a worker's log with the same
  // header.
  const auto doubtful_part = [&](const FoundFile& other) -> std::optional<int64_t> {
    const bool is_left = last.is_content_of(other) && other.text_size() > last.position &&
                         !is_beginning_of(other, at_path.bytes()) && !history.knows(other) &&
                         !folder.is_being_written(other) && !folder.is_cut_short() &&
                         is_still_at_path(history, at_path, folder);
    return is_left ? std::optional(last.position) : std::nullopt;
  };
  const Window window = window_after(last, at_path.info.modified_ns, folder);
  folder.count_unattributed(last, window, doubtful_part);
  return false;
}

bool is_continued_by(const KnownFile& file, const FoundFile& found) {
  // For a small file, its unread part must match as well, because a new file may begin with the
  // same lines.
  const int64_t compared =
      file.bytes && !file.is_distinctive() ? std::max(file.size, file.position) : file.position;
  if (compared == 0 || found.info.size < compared || !file.is_content_of(found)) return false;
  return !file.bytes || begin_alike(*file.bytes, found.bytes(), compared);
}

bool is_other_file(const FileInfo& info, const Identity& identity) {
  const bool has_other_birth =
      info.is_birth_known && identity.born_ns != 0 && info.born_ns != identity.born_ns;
  return info.inode.number != identity.inode.number || has_other_birth;
}

}  // namespace alloy::file_tail
