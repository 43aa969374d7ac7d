#include "components/shared/file_tail/unread_files.h"

#include <algorithm>
#include <iterator>

#include "components/shared/file_tail/rotation/archives.h"
#include "components/shared/file_tail/rotation/rotation_evidence.h"

namespace alloy::file_tail {
namespace {

// The maximum difference between the clocks of machines that copy files with their times to each
// other.
constexpr int64_t clocks_apart_max = 3600 * second_ns;

// Tells whether the clock was set back after `noted`: that time is then after the folder's last
// change, or in the future. Valid noted times may be up to two nanoseconds after the change.
bool is_of_other_clock(int64_t noted, int64_t changed, int64_t now) {
  return noted > changed + 2 || noted > now + second_ns;
}

// Returns a fingerprint of all the text of an open file, or else of the part that was read.
Identity content_of(const KnownFile& file) {
  const Identity& read = file.identity;
  if (!file.bytes || file.is_untouched() || file.size < file.position ||
      !read.describes(*file.bytes))
    return read;
  return {.inode = {},
          .head = read.head,
          .print = Print::of_file(*file.bytes, size_of_text(*file.bytes, file.size))};
}

// An unpacked file lacks the text that was read earlier, so only the remaining text is compared.
bool ends_within(const FoundFile& found, const KnownFile& file) {
  const int64_t read = file.identity.print.end();
  const int64_t size = found.text_size();
  return read >= int64_t{Head::size_max} && has_content_of(found, file.identity) &&
         common_end(found.bytes(), *file.bytes, read, size) >= size;
}

// An archive unpacked during downtime is created after the log, but keeps its content's mtime.
bool is_in_window(const FileInfo& file, const Window& window, const ReadHistory& history) {
  return file.born_ns <= window.before_ns ||
         (file.modified_ns >= history.new_from_ns && file.modified_ns <= window.before_ns);
}

void insert_by_time(std::vector<Unread>& files, Unread added) {
  const auto is_later = [&](const Unread& each) {
    return each.file.info.modified_ns > added.file.info.modified_ns;
  };
  const auto place = std::ranges::find_if(files, is_later);
  files.insert(place, std::move(added));
}

bool is_long_part_of_any(const FoundFile& file, std::span<const FoundFile> others) {
  return std::ranges::any_of(others, [&](const FoundFile& other) {
    return file.text_size() >= header_bytes_max && is_beginning_of(file, other.bytes());
  });
}

// One search may find an unread log and its copies. If they share more than a header can be, each
// is read from where those before it end.
void skip_overlaps(std::vector<Unread>& files) {
  const FoundFile* longest = nullptr;
  for (auto& [file, offset] : files) {
    const int64_t size = file.text_size();
    const int64_t end = longest != nullptr ? std::min(longest->text_size(), size) : 0;
    // Runs of a job may differ only in the middle. An unpacked file has its text from `offset` on.
    const int64_t compared = std::min(end, offset + (int64_t{1} << 20));
    if (end >= header_bytes_max && end > offset &&
        has_content_of(*longest, {.head = Head::of_file(file.bytes(), end),
                                  .print = Print::of_file(file.bytes(), end)}) &&
        common_end(longest->bytes(), file.bytes(), offset, compared) == compared)
      offset = end;
    if (offset < size) longest = &file;
  }
}

}  // namespace

Window window_after(const KnownFile& last, int64_t before_ns, Folder& folder) {
  const int64_t changed = folder.changed_ns().value_or(no_time_limit / 2);
  const int64_t noted = last.searched_until_ns();
  const bool is_valid =
      !is_of_other_clock(noted, last.seen_ns != 0 ? changed : noted, folder.now_ns());
  const int64_t begun = std::min(last.begun_ns(), noted);
  // If nothing was read from the file, it may have had other content ever since it was found.
  const int64_t written = last.is_untouched() && last.modified_ns != 0
                              ? std::min(begun, last.modified_ns) - 1
                              : std::max(noted, last.modified_ns);
  if (is_valid) return {begun, noted, before_ns, written};
  for (const int64_t time : {last.begun_ns(), last.identity.born_ns})
    if (time <= changed) return {time, time, before_ns, 0};
  return {0, 0, before_ns, 0};
}

// The file was intact at its last known modification, so any file created beside it until then is a
// copy of data already read.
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
    ++later;  // The timestamp is in the past, so no new file can get it.
  if (later <= seen_ns && !is_of_other_clock(seen_ns, *changed, now)) return std::nullopt;
  return later;
}

bool is_unread(const ReadHistory& history, const FoundFile& found, Folder& folder) {
  return !history.knows(found) && !folder.is_read_elsewhere(found);
}

bool is_written_again(const FoundFile& rotated, const FoundFile& later) {
  return later.info.size == rotated.info.size && later.info.size == later.text_size() &&
         later.info.size < header_bytes_max && later.info.modified_ns > rotated.info.modified_ns &&
         name_before_compression(rotated.path) != name_in(later.path);
}

int64_t known_part(const ReadHistory& history, const FoundFile& found) {
  const int64_t size = found.text_size();
  for (const Identity& file : history.finished)
    if (file.print.end() >= size && is_same_file(found, file)) return size;
  // Files may begin with the same few lines. A short match only counts if it is an archive's whole
  // content, because nothing else identifies an archive's original.
  const bool is_short = size < int64_t{Head::size_max};
  if (is_short && found.packed == nullptr) return 0;
  const bool is_new = size < header_bytes_max && found.kept_time_ns >= history.new_from_ns;
  std::vector<Identity> contents = history.finished;
  for (const KnownFile& file : history.files) {
    const bool is_earlier = file.links > 0 && found.info.born_ns < file.identity.born_ns;
    if (file.bytes && !(is_short && is_earlier) &&
        (is_beginning_of(found, *file.bytes) || (file.links == 0 && ends_within(found, file))))
      return is_new ? 0 : size;
    contents.push_back(content_of(file));
  }
  // The offsets are sorted, because seeking backwards in an archive is slow.
  std::ranges::sort(contents, {}, [](const Identity& each) { return each.print.end(); });
  int64_t known = 0;
  for (const Identity& content : contents) {
    const int64_t end = content.print.end();
    if (end >= std::min(size, int64_t{Head::size_max}) && has_content_of(found, content))
      known = end;
  }
  return is_new && known == size ? 0 : known;
}

std::vector<Unread> find_all_unread(const ReadHistory& history, const Window& window,
                                    const FoundFile* at_path, std::span<const FoundFile> taken,
                                    Folder& folder) {
  RotationEvidence evidence(history.last(), window.before_ns, folder);
  std::vector<Unread> plain;
  const auto new_part = [&](const FoundFile& file) -> std::optional<int64_t> {
    const FileInfo& info = file.info;
    const bool is_packed = file.packed != nullptr;
    const auto has_it = [&](const FoundFile& other) {
      const bool may_be_copy = &other == at_path ? may_be_copy_of(info, other.info)
                                                 : is_packed || info.born_ns > window.before_ns;
      return info.inode == other.info.inode ||
             (may_be_copy && is_beginning_of(file, other.bytes()) &&
              !(info.modified_ns >= history.new_from_ns && is_written_again(file, other)));
    };
    if ((at_path != nullptr && has_it(*at_path)) || std::ranges::any_of(taken, has_it) ||
        std::ranges::any_of(plain, has_it, &Unread::file) || is_long_part_of_any(file, taken))
      return std::nullopt;
    const int64_t known = known_part(history, file);
    return known < file.text_size() ? std::optional(known) : std::nullopt;
  };
  const auto unread_part = [&](const FoundFile& file) -> std::optional<int64_t> {
    const FileInfo& info = file.info;
    const bool is_packed = file.packed != nullptr;
    const std::optional<int64_t> known = new_part(file);
    if (!known || (!is_packed && folder.is_excluded(file))) return std::nullopt;
    // A file that begins with what was read needs no other evidence.
    if (*known >= header_bytes_max ||
        (*known > 0 && is_clearly_rotated(name_before_compression(file.path), folder) &&
         !has_lone_counter(file, folder)))
      return known;
    // A file with an old birth time or mtime has no new lines; at most it has got a new inode.
    const bool is_old =
        info.born_ns < window.after_ns || info.modified_ns + clocks_apart_max < window.after_ns;
    const bool was_rotated =
        is_packed ? evidence.admits_archive(file) : !is_old && evidence.admits(file);
    return was_rotated ? known : std::nullopt;
  };
  // Plain files are opened before the archives, since any of them may be compressed meanwhile.
  for (FoundFile& file : folder.find_between(window.begun_ns, no_time_limit)) {
    if (file.info.size == 0 || !is_in_window(file.info, window, history) ||
        !is_unread(history, file, folder))
      continue;
    if (const auto offset = unread_part(file)) plain.push_back({std::move(file), *offset});
  }
  if (history.is_compressed) return plain;
  if (at_path != nullptr && !history.last().is(*at_path)) {
    const KnownFile& last = history.last();
    std::vector<FoundFile> between = folder.find_in_row(*at_path, last.identity);
    if (between.empty())
      between = folder.find_in_ring(*at_path, last.identity.inode,
                                    std::max(last.seen_ns, last.modified_ns));
    for (FoundFile& file : between) {
      if (!is_unread(history, file, folder) || folder.is_excluded(file)) continue;
      const std::optional<int64_t> offset = new_part(file);
      if (offset) insert_by_time(plain, {std::move(file), *offset});
    }
  }
  std::vector<Unread> unread = folder.unpack_unread(window, unread_part);
  folder.count_unattributed(history.last(), window, [&](const FoundFile& file) {
    const auto has_path = [&](const Unread& each) { return each.file.path == file.path; };
    const bool is_left = std::ranges::none_of(unread, has_path) && !history.knows(file) &&
                         evidence.leaves_open(file);
    return is_left && !folder.is_cut_short() ? new_part(file) : std::nullopt;
  });
  std::ranges::move(plain, std::back_inserter(unread));
  skip_overlaps(unread);
  return unread;
}

}  // namespace alloy::file_tail
