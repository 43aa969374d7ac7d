#include "components/shared/file_tail/unread_files.h"

#include <algorithm>
#include <iterator>

#include "components/shared/file_tail/rotation/rotation_evidence.h"

namespace alloy::file_tail {
namespace {

// The maximum difference between the clocks of machines that copy files with their times to each
// other.
constexpr int64_t clocks_apart_max = 3600 * second_ns;

// Tells whether a time comes from a clock that was set back afterwards: a folder can't change in
// the future or earlier than before. Times that count as before a change are one or two nanoseconds
// later.
bool is_of_other_clock(int64_t noted, int64_t changed, int64_t now) {
  return noted > changed + 2 || noted > now + second_ns;
}

// Returns how much of the file was already read from another one if this is its copy (unpacked,
// restored or synchronised). A short text proves nothing, because files may begin in the same way.
int64_t part_read_before(const ReadHistory& history, const FoundFile& found) {
  int64_t known = 0;
  const auto compare = [&](const Identity& content) {
    if (content.print.end() >= int64_t{Head::size_max} && has_content_of(found, content))
      known = std::max(known, content.print.end());
  };
  for (const Identity& finished : history.finished) compare(finished);
  for (const KnownFile& file : history.files) {
    compare(file.identity);
    const bool may_be_part = file.bytes && file.is_distinctive() &&
                             found.info.size >= int64_t{Head::size_max} &&
                             found.info.size < file.position;
    if (may_be_part && is_beginning_of(found, *file.bytes, file.position)) known = found.info.size;
  }
  return known;
}

}  // namespace

Window window_after(const KnownFile& last, int64_t before_ns, Folder& folder) {
  const int64_t changed = folder.changed_ns().value_or(no_time_limit / 2);
  // Without a note, as in marks of earlier releases, the file's own beginning has to do.
  const int64_t noted = last.seen_ns != 0 ? last.seen_ns : last.begun_ns();
  const bool is_valid =
      !is_of_other_clock(noted, last.seen_ns != 0 ? changed : noted, folder.now_ns());
  const int64_t begun = std::min(last.begun_ns(), noted);
  // A file of which nothing was read may have had other content from the start.
  const int64_t written = last.is_untouched() && last.modified_ns != 0
                              ? std::min(begun, last.modified_ns) - 1
                              : std::max(noted, last.modified_ns);
  if (is_valid) return {begun, noted, before_ns, written};
  for (const int64_t time : {last.begun_ns(), last.identity.born_ns})
    if (time <= changed) return {time, time, before_ns, 0};
  return {0, 0, before_ns, 0};
}

// The file was whole when it was last seen to be changed, so whatever had been made beside it by
// then is a copy of what was read.
Window window_after_truncation(const KnownFile& last, const FileInfo& now, int64_t before_ns,
                               Folder& folder) {
  Window window = window_after(last, before_ns, folder);
  const auto changed = folder.changed_ns();
  if (changed && !last.is_untouched() && last.modified_ns <= now.modified_ns)
    window.after_ns = std::max(window.after_ns, std::min(last.modified_ns, *changed));
  return window;
}

std::optional<int64_t> later_seen_time(int64_t seen_ns, Folder& folder) {
  const auto changed = folder.changed_ns();
  if (!changed) return std::nullopt;
  const int64_t now = folder.now_ns();
  int64_t later = *changed;
  if (later > now + second_ns)
    later = now;  // The time comes from another machine or from a clock that was set back.
  else if (later < now)
    ++later;  // Nothing can be made with that time any more.
  if (later <= seen_ns && !is_of_other_clock(seen_ns, *changed, now)) return std::nullopt;
  return later;
}

bool is_unread(const ReadHistory& history, const FoundFile& found, Folder& folder) {
  return !history.knows(found) && !folder.is_read_elsewhere(found);
}

std::vector<Unread> find_unread(const ReadHistory& history, const Window& window,
                                const FoundFile* at_path, Folder& folder) {
  std::vector<Unread> unread;
  for (FoundFile& file : folder.find_between(window.begun_ns, window.before_ns)) {
    const FileInfo& info = file.info;
    if (info.size == 0 || !is_unread(history, file, folder)) continue;
    if (at_path != nullptr && info.inode == at_path->info.inode) continue;
    if (at_path != nullptr && may_be_copy_of(info, at_path->info) &&
        is_beginning_of(file, at_path->bytes(), at_path->info.size))
      continue;
    const int64_t known = part_read_before(history, file);
    if (known >= info.size) continue;
    // Nothing was written to it since, so that it only got another inode.
    const bool is_old =
        info.born_ns < window.after_ns || info.modified_ns + clocks_apart_max < window.after_ns;
    if (is_old && known == 0) continue;
    unread.push_back({std::move(file), known});
  }
  return unread;
}

std::vector<Unread> find_all_unread(const ReadHistory& history, const Window& window,
                                    const FoundFile* at_path, std::span<const FoundFile> taken,
                                    Folder& folder) {
  // These come before the archives, since any of them may be compressed meanwhile.
  std::vector<Unread> rotated = find_unread(history, window, at_path, folder);
  std::erase_if(rotated, [&](const Unread& unread) {
    return std::ranges::any_of(
        taken, [&](const FoundFile& other) { return other.info.inode == unread.file.info.inode; });
  });
  RotationEvidence evidence(history.last(), window.before_ns, folder);
  // A file that begins with what was read needs no other evidence.
  std::erase_if(rotated, [&](const Unread& unread) {
    return folder.is_excluded(unread.file) || (unread.offset == 0 && !evidence.admits(unread.file));
  });
  if (history.is_compressed) return rotated;
  std::vector<Bytes> found;
  for (const FoundFile& file : taken) found.push_back(file.bytes());
  for (const Unread& each : rotated) found.push_back(each.file.bytes());
  if (at_path != nullptr) found.push_back(at_path->bytes());
  std::vector<Unread> unread = folder.unpack_unread(
      history, window, found,
      [&](const FoundFile& archive) { return evidence.admits_archive(archive); });
  std::ranges::move(rotated, std::back_inserter(unread));
  return unread;
}

}  // namespace alloy::file_tail
