// This part of DiskFolder deals with rotated files that can't simply be read: files in a subfolder,
// which may belong to another log, parts of older archives, and files that can't be opened.
// It also decides whether a search may begin, and whether its results count.
#include <algorithm>
#include <charconv>
#include <filesystem>
#include <utility>

#include "components/shared/file_tail/descriptor_limits.h"
#include "components/shared/file_tail/rotation/archives.h"
#include "components/shared/file_tail/rotation/disk_folder.h"
#include "components/shared/file_tail/rotation/file_table.h"
#include "components/shared/file_tail/rotation/rotation_detector.h"
#include "components/shared/file_tail/rotation/rotation_evidence.h"

namespace alloy::file_tail {
namespace {

bool has_gone_to(const RotationContext& folder, ReadMark last) {
  const Identity identity = last.identity();
  for (Archive& archive : find_archives(folder, last.begun_ns() - 1, last.begun_ns() - 1))
    if (ArchiveReader(std::move(archive)).has_content_of(identity)) return true;
  return find_renamed(folder, identity) || find_copy(folder, {}, [&](const FoundFile& copy) {
           return has_content_of(copy, identity);
         });
}

bool is_copy_of(const std::string& path, const FileInfo& info, ReadMark mark) {
  auto file = open_file(path);
  return mark.offset() > 0 && file &&
         has_content_of({path, *std::move(file), info}, mark.identity());
}

// log4j rotates into a folder for each month or day, such as 2024-01.
bool is_of_earlier_period(std::string_view path, std::string_view other) {
  const std::string_view earlier = name_in(path.substr(0, path.rfind('/')));
  const std::string_view later = name_in(other.substr(0, other.rfind('/')));
  return earlier < later && have_same_scheme(earlier, later) && begins_with_date(earlier) &&
         begins_with_date(later) && later.starts_with("20") && later.size() <= sizeof "2024-01-31";
}

// `rotatelogs -n` writes to NAME, NAME.1, NAME.2 and so on.
std::string_view ring_of(std::string_view name) {
  const size_t last = name.find_last_not_of("0123456789");
  return last != name.npos && last + 1 < name.size() && name[last] == '.' ? name.substr(0, last)
                                                                          : name;
}

struct Generation {
  size_t place = 0;  // The number begins at this index of the name.
  unsigned number = 0;
};

// Returns the number that a name has where the log's has a 0, if they differ in nothing else.
std::optional<Generation> generation_of(std::string_view log, std::string_view name) {
  Generation found{.place =
                       static_cast<size_t>(std::ranges::mismatch(log, name).in1 - log.begin())};
  if (!log.substr(found.place).starts_with('0')) return std::nullopt;
  if (found.place > 0 && log[found.place - 1] >= '0' && log[found.place - 1] <= '9')
    return std::nullopt;
  const char* const end = name.data() + name.size();
  const auto [rest, error] = std::from_chars(name.data() + found.place, end, found.number);
  const bool fits =
      error == std::errc() && std::string_view(rest, end) == log.substr(found.place + 1);
  return fits ? std::optional(found) : std::nullopt;
}

// Fingerprints the log's text after any header. The bound keeps this cheap for preallocated logs.
Print sample_text(const std::string& path) {
  const auto log = open_found(path);
  if (!log) return {};
  const int64_t bound = std::min(log->info.size, 2 * header_bytes_max);
  return Print::of_file(log->bytes(), size_of_text(log->bytes(), bound));
}

bool has_lost_text(const std::string& path, Print text) {
  const auto log = text.bits() != 0 ? open_found(path) : std::nullopt;
  return log && Print::of_file(log->bytes(), text.end()) != text;
}

}  // namespace

std::vector<FoundFile> DiskFolder::find_in_ring(const FoundFile& log, Inode last,
                                                int64_t after_ns) {
  if (log.info.links < 2) return {};
  const auto pick = [&](const Listing& listing) {
    const auto ring_with = [&](Inode inode) {
      const auto found = std::ranges::find_if(listing, [&](const DirectoryEntry& entry) {
        return entry.inode == inode.number && entry.name != name_in(log.path);
      });
      return found == listing.end() ? std::string_view() : ring_of(found->name);
    };
    const std::string_view ring = ring_with(log.info.inode);
    Listing picked;
    if (ring.empty() || ring != ring_with(last)) return picked;
    for (const DirectoryEntry& entry : with_prefix(listing, ring))
      if (ring_of(entry.name) == ring) picked.push_back(entry);
    return picked;
  };
  return open_all(turn_.environment.directories, folder_of(log.path), pick,
                  [&](const FoundFile& file) {
                    return file.info.modified_ns > after_ns &&
                           file.info.modified_ns <= log.info.modified_ns && !is_being_written(file);
                  });
}

// Workers' logs are numbered too, so the last file read must have turned up under a higher number.
std::vector<FoundFile> DiskFolder::find_in_row(const FoundFile& log, const Identity& last) {
  const std::string_view own = name_in(log.path);
  const auto pick = [&](const Listing& listing) {
    const auto moved = std::ranges::find(listing, last.inode.number, &DirectoryEntry::inode);
    const auto end = moved == listing.end() ? std::nullopt : generation_of(own, moved->name);
    Listing picked;
    if (!end || !find_renamed(last)) return picked;
    for (const DirectoryEntry& entry : with_prefix(listing, own.substr(0, end->place))) {
      const auto each = generation_of(own, entry.name);
      if (each && each->place == end->place && each->number < end->number) picked.push_back(entry);
    }
    std::ranges::sort(picked, std::greater(), [&](const DirectoryEntry& entry) {
      return generation_of(own, entry.name)->number;
    });
    return picked;
  };
  if (!own.contains('0')) return {};
  return open_all(
      turn_.environment.directories, folder_of(log.path), pick, [&](const FoundFile& file) {
        return file.info.born_ns >= last.born_ns && file.info.born_ns <= log.info.born_ns;
      });
}

// Tells whether the file is rotated from another log, as web-2.1 is from web-2. But
// app.log.31-01-2024.2 stays this log's, even beside app.log.31-01-2024, if this log has had such a
// name.
bool DiskFolder::is_rotated_from_neighbour(const std::string& path) {
  const std::string_view name = name_before_compression(path);
  const auto fits = [&](const std::string& own) { return is_rotated_name(own, name); };
  const auto has_such_name = [&](ReadMark mark) {
    const auto file = mark.is_only_known() ? std::nullopt : find_renamed(mark.identity());
    return file && have_same_scheme(name_in(file->path), name);
  };
  return std::ranges::any_of(own_names(), fits) && !is_clearly_rotated(name, *this) &&
         is_named_after_other(path) &&
         std::ranges::none_of(turn_.marks().find(turn_.key), has_such_name);
}

// Tells whether the name is clearly that of a rotated file of another log which is in use, as
// app.1.gz is beside `app` and app.log. A rotation of this log explains it less well.
bool DiskFolder::is_of_live_neighbour(const std::string& path, int64_t since_ns) const {
  const std::string_view name = name_before_compression(path);
  if (is_clearly_rotated(name, *this)) return false;
  return std::ranges::any_of(original_names(name), [&](const std::string& other) {
    const auto info = inspect(folder_of(behind_links(turn_.key.path)) + other);
    return info && info->is_regular && info->modified_ns >= since_ns &&
           std::ranges::count(own_names(), other) == 0 && is_clearly_rotated_name(other, name) &&
           !is_clearly_rotated(other, *this);
  });
}

// Returns the files with clearly rotated names, without opening them.
std::vector<FoundFile> DiskFolder::list_rotated() const {
  std::vector<FoundFile> files;
  const auto is_rotated = [this](std::string_view name) {
    return is_clearly_rotated(name_before_compression(name), *this);
  };
  for (const std::string& own : paths_) {
    const auto listing = turn_.environment.directories.list(folder_of(own));
    for (const DirectoryEntry& entry : around().pick(*listing, name_in(own), is_rotated)) {
      std::string path = folder_of(own) + entry.name;
      if (const auto info = inspect(path); info && info->is_regular)
        files.push_back({std::move(path), Descriptor(), *info});
    }
  }
  return files;
}

std::vector<Counter> DiskFolder::counters() {
  std::vector<Counter> counters;
  const RotationContext context = around();
  for (const std::string& path : paths_) {
    const std::string_view own = name_in(path);
    const auto fits = [&](std::string_view name) {
      return context.fits(own, name_before_compression(name));
    };
    const auto listing = context.directories.list(folder_of(path));
    for (const DirectoryEntry& entry : context.pick(*listing, own, fits))
      if (const auto counter = counter_in(own, name_before_compression(entry.name)))
        counters.push_back(*counter);
  }
  return counters;
}

// A subfolder may hold the logs of another host or tenant. It is trusted if the log's last file was
// rotated into it. Its name is enough only while no rotation has put a file beside the log.
bool DiskFolder::is_in_foreign_folder(const std::string& path) const {
  const RotationContext context = around();
  if (!is_in_inner_folder(path, context)) return false;
  const std::vector<ReadMark> marks = turn_.marks().find(turn_.key);
  int64_t known_since = no_time_limit;
  for (const ReadMark mark : marks)
    if (!mark.is_only_known() || mark == marks.back())
      known_since = std::min(known_since, mark.begun_ns());
  const auto is_rotated_beside = [&](const FoundFile& file) {
    return file.info.changed_ns > known_since && !is_in_inner_folder(file.path, context);
  };
  if (!is_in_unproven_folder(path, context) &&
      std::ranges::none_of(list_rotated(), is_rotated_beside))
    return false;
  RotationContext inner{
      context.directories, {folder_of(path) + std::string(name_in(paths_.back()))}, proven_name()};
  for (const std::string& other : paths_)
    if (is_of_earlier_period(other, path) && is_in_inner_folder(other, context))
      inner.paths.push_back(other);
  // An empty file can't be traced by its content, so the file before it is checked too.
  for (const ReadMark mark : marks | std::views::reverse) {
    if (mark.is_only_known() && mark != marks.back()) continue;
    if (has_gone_to(inner, mark)) return false;
    if (!mark.head().empty()) break;
  }
  return true;
}

// Tells whether the rotation's folder can't be known yet, since the log has always been empty.
bool DiskFolder::leaves_folder_open(const FoundFile& found) const {
  const std::string& path = found.path;
  if (compression_by_name(path) != Compression::none && ArchiveReader(found).beginning().empty())
    return false;
  const auto is_beside = [&](const FoundFile& file) {
    return !is_in_inner_folder(file.path, around());
  };
  const auto has_text = [](ReadMark mark) { return mark.offset() > 0; };
  return is_clearly_rotated(name_before_compression(path), *this) &&
         std::ranges::none_of(turn_.marks().find(turn_.key), has_text) &&
         std::ranges::none_of(list_rotated(), is_beside);
}

// Tells whether the file's folder is a link, and another log of the same name has such a link too.
bool DiskFolder::is_linked_by_namesake(const std::string& path) const {
  const std::filesystem::path inner = std::filesystem::path(path).parent_path();
  const FileTable* table = turn_.environment.table;
  std::error_code ignored;
  if (table == nullptr || !std::filesystem::is_symlink(inner, ignored)) return false;
  return std::ranges::any_of(table->namesakes_of(turn_.key.path), [&](const std::string& other) {
    return std::filesystem::equivalent(inner, folder_of(other) / inner.filename(), ignored);
  });
}

// A log of the same name in another subfolder may rotate into this folder too, if it was recreated
// recently and has no rotated files. Only the content then tells the two logs apart.
bool DiskFolder::is_in_shared_folder(const std::string& path) const {
  if (!is_in_inner_folder(path, around())) return false;
  if (is_linked_by_namesake(path)) return true;
  Directories& directories = turn_.environment.directories;
  const std::string log = behind_links(turn_.key.path);
  const auto listing = directories.list(folder_of(log));
  const std::optional<ReadMark> last = turn_.state.current();
  return std::ranges::any_of(*listing, [&](const DirectoryEntry& entry) {
    if (!entry.is_folder) return false;
    const std::string namesake = fmt::format("{}{}/{}", folder_of(log), entry.name, name_in(log));
    const auto info = inspect(namesake);
    if (!info || count_rotated(directories, namesake) > 0) return false;
    return !last || (info->born_ns > last->begun_ns() && !is_copy_of(namesake, *info, *last));
  });
}

// Programs name their daily logs like app-2024-01-31.log. Such a file may be an unnoticed copy of
// an empty log, but not if it was written slowly, or if the log is rotated to app.log.1.
bool DiskFolder::is_named_unlike_rotation(const FoundFile& found) const {
  const std::string_view name = name_before_compression(found.path);
  const bool is_renamed =
      compression_of(found) == Compression::none && found.info.changed_ns > found.info.modified_ns;
  if (is_renamed || has_whole_name(name, *this) || has_proven_form(name, *this)) return false;
  const std::vector<ReadMark> marks = turn_.marks().find(turn_.key);
  if (marks.empty() || !marks.back().head().empty()) return false;
  // Even a slow disk copies a megabyte in a second.
  const int64_t copy_ns = (10 + found.info.size / (1 << 20)) * second_ns;
  const auto log = inspect(turn_.key.path);
  if (log && !is_other_file(*log, marks.back().identity()) && found.info.is_birth_known &&
      found.info.modified_ns > found.info.born_ns + copy_ns)
    return true;
  int64_t known_since = no_time_limit;
  for (const ReadMark mark : marks)
    if (!mark.is_only_known() || mark == marks.back())
      known_since = std::min(known_since, mark.begun_ns());
  return std::ranges::any_of(list_rotated(), [&](const FoundFile& file) {
    // The dated file that a link leads to is the log itself.
    return has_whole_name(name_in(file.path), *this) && file.info.changed_ns > known_since &&
           std::ranges::count(own_names(), name_in(file.path)) == 0;
  });
}

// Limits an archive to the known file's content and the unread files appended after it. Returns
// false unless exactly one compressed stream begins with what was read, which may only be a header.
bool DiskFolder::narrow_to_appended(Archive& archive, const KnownFile& file) {
  const auto& is_target = turn_.settings->is_compressed_target;
  if (is_target && is_target(archive.file.path)) return false;
  const auto& is_stopped = turn_.environment.is_stopped;
  std::vector<ReadMark> later = turn_.marks().find(turn_.key);
  const auto is_own = [&](ReadMark mark) {
    return mark.head() == file.identity.head && mark.print() == file.identity.print;
  };
  later.erase(later.begin(), std::ranges::find_if(later, is_own));
  const std::optional<FoundFile> log = open_found(turn_.key.path);
  int matches = 0;
  for (const int64_t begin : find_streams(archive, is_stopped)) {
    ArchiveReader stream(archive.file, {begin, whole_file.end});
    const auto has_it = [&](ReadMark mark) { return stream.has_content_of(mark.identity()); };
    if (stream.has_content_of(file.identity)) {
      // An empty compressed stream seems to have the next one's text, so the two count as one
      // match.
      const Range before{std::exchange(archive.packed.begin, begin), begin};
      const ArchiveReader between(archive.file, before);
      if (matches == 0 || !between.beginning().empty()) ++matches;
    } else if (matches > 0 && begin < archive.packed.end && !stream.beginning().empty()) {
      // The archive may end with the live log's own text, copied just before the log is truncated.
      if (std::ranges::any_of(later, has_it) ||
          (log && Head::of(stream.beginning()).matches(log->bytes()) &&
           is_beginning_of(stream.content(is_stopped), log->bytes())))
        archive.packed.end = begin;
    }
    if (matches > 1 || is_stopped()) return false;
  }
  return archive.packed.begin > 0;
}

// Advances an archive's offset past the data that another target has delivered or is reading. A
// target for the rotated name may have found the file first: logrotate's `renamecopy` creates it
// after the next log, and some programs write their next part under such a name.
std::optional<int64_t> DiskFolder::unread_by_others(const FoundFile& text,
                                                    std::optional<int64_t> offset) {
  if (!offset) return offset;
  const auto was_never_the_log = [&](ReadMark mark) {
    const auto is_it = [&](ReadMark own) {
      return !own.is_only_known() && own.inode() == mark.inode() && own.born_ns() == mark.born_ns();
    };
    return std::ranges::none_of(turn_.marks().find(turn_.key), is_it);
  };
  for (const FoundFile& file : list_rotated()) {
    const std::string plain = folder_of(file.path) += name_before_compression(file.path);
    for (const ReadMark mark : turn_.marks().find({plain, turn_.key.labels})) {
      // A job may write the same text again, so the modification time has to match too.
      const bool has_its_time =
          text.kept_time_ns != 0 && mark.modified_ns() / 1000 == text.kept_time_ns / 1000;
      const bool is_its_part = file.path == text.path && !mark.is_only_known() &&
                               mark.head().size() == Head::size_max && was_never_the_log(mark);
      if ((!has_its_time && !is_its_part) || !has_content_of(text, mark.identity())) continue;
      if (is_its_part && turn_.environment.open_files.has(mark)) return std::nullopt;
      offset = std::max(*offset, mark.offset());
    }
  }
  return *offset < text.info.size ? offset : std::nullopt;
}

// Notes rotated files that can't be opened. Reading continues, since they may stay unreadable.
void DiskFolder::note_unreadable(const Window& window) {
  for (const FoundFile& file : list_rotated()) {
    const FileInfo& info = file.info;
    const bool is_in_window =
        compression_of(file) == Compression::none
            ? info.born_ns >= window.begun_ns && info.born_ns <= window.before_ns
            : info.modified_ns >= window.written_ns;
    if (!is_in_window || info.size == 0) continue;
    const auto opened = open_file(file.path);
    if (opened || opened.error().kind() == ErrorKind::not_found) continue;
    const auto is_it = [&](ReadMark mark) { return mark.born_ns() == info.born_ns; };
    if (std::ranges::any_of(turn_.marks().find_inode(info.inode, turn_.key.labels), is_it) ||
        is_in_foreign_folder(file.path))
      continue;
    if (unreadable_.emplace(info.inode.number, window).second)
      count_lost(file, info.size, opened.error().message());
  }
}

std::optional<Window> DiskFolder::take_readable() {
  std::optional<Window> window;
  const auto before = std::exchange(unreadable_, {});
  for (const FoundFile& file : list_rotated()) {
    const auto found = before.find(file.info.inode.number);
    if (found == before.end()) continue;
    if (!window && open_file(file.path))
      window = found->second;
    else
      unreadable_.insert(*found);
  }
  return window;
}

// An empty file has no text to identify it. But a rotation deletes the oldest files first, so it is
// still there if the one before it is, or if the log has fewer rotated files than are kept.
bool DiskFolder::has_kept_empty_file(const ReadHistory& history) const {
  constexpr size_t usually_kept = 4;  // The default file count of the kubelet and logrotate.conf.
  const KnownFile& empty = history.last();
  const int64_t watched = std::max({empty.searched_until_ns(), empty.modified_ns,
                                    history.modified_ns, turn_.marks().unwatched_since_ns()});
  const auto is_before = [&](const FoundFile& file) {
    // A leftover from long ago proves nothing, unless the rotation still renames it.
    if (file.info.modified_ns <= watched)
      return file.info.changed_ns >= empty.identity.born_ns - second_ns;
    // logrotate's renamecopy and the kubelet create the new log before the copy or archive.
    const auto copy = open_found(file.path);
    const auto is_known = [&](const FoundFile& text) {
      return text.info.size > 0 && known_part(history, text) == text.info.size;
    };
    if (!copy || compression_of(*copy) == Compression::none) return copy && is_known(*copy);
    return is_known(ArchiveReader(*copy).content(turn_.environment.is_stopped));
  };
  const auto is_made_since = [&](const FoundFile& file) {
    // An archive may keep only the microseconds of its file's time.
    return file.info.born_ns > watched && file.info.modified_ns / 1000 >= empty.modified_ns / 1000;
  };
  const std::vector<FoundFile> rotated = list_rotated();
  const bool is_first = rotated.size() < usually_kept && history.finished.empty() &&
                        history.files.size() == 1 && std::ranges::all_of(rotated, is_made_since);
  return std::ranges::any_of(rotated, is_made_since) &&
         (is_first || std::ranges::any_of(rotated, is_before));
}

// A search is invalid while the folder is missing: it may only have moved, so the marks must stay.
bool DiskFolder::is_cut_short() {
  const auto folder = inspect(folder_of(behind_links(turn_.key.path)));
  turn_.has_lost_folder = !folder && folder.error().kind() == ErrorKind::not_found;
  return turn_.is_hindered |= turn_.has_lost_folder || has_rotated_meanwhile();
}

bool DiskFolder::prepare_search() {
  names_at_start_.reset();
  if (is_cut_short() && turn_.has_lost_folder) return false;
  constexpr size_t needed = 48;  // A search may have to open this many rotated files.
  const Result<> free = check_free_descriptors(needed);
  turn_.is_hindered = !free;
  if (!free) {
    turn_.report_once("can't look for rotated files", free.error().message());
    return false;
  }
  if (const auto room = turn_.marks().make_room(); !room) {
    turn_.is_hindered = true;
    turn_.report_once("can't look for rotated files", room.error().message());
  }
  // Sample the log's text first: a copy only proves to be a rotation once the log has lost that
  // text.
  text_at_start_ = sample_text(turn_.key.path);
  find_paths();
  // Retries are limited: a log may rotate faster than it is searched. A removed target gets none.
  constexpr int repeats_max = 3;
  repeats_ = std::exchange(was_overtaken_, false) ? repeats_ + 1 : 0;
  if (repeats_ < repeats_max && !turn_.state.is_retired()) names_at_start_ = list_names();
  return !turn_.is_hindered;
}

// A search reads the folder many times, so a rotation meanwhile makes its findings inconsistent.
bool DiskFolder::has_rotated_meanwhile() {
  if (!names_at_start_) return false;
  if (!has_lost_text(turn_.key.path, text_at_start_)) {
    if (changed_ns() == names_at_start_->changed_ns) return false;
    const Names before = std::exchange(*names_at_start_, list_names());
    if (before.entries == names_at_start_->entries) return false;
  }
  names_at_start_.reset();
  return turn_.has_news = was_overtaken_ = true;
}

DiskFolder::Names DiskFolder::list_names() {
  Names names{changed_ns()};
  // A folder time from the current clock tick is unreliable, as the next change may get the same.
  if (names.changed_ns >= now_ns()) names.changed_ns.reset();
  const RotationContext context = around();
  for (const std::string& path : paths_) {
    const auto is_of_log = [&](std::string_view name) {
      return name == name_in(path) || context.fits(name_in(path), name_before_compression(name));
    };
    const auto listing = context.directories.list(folder_of(path));
    for (DirectoryEntry& entry : context.pick(*listing, name_in(path), is_of_log))
      names.entries.push_back(std::move(entry));
  }
  return names;
}

}  // namespace alloy::file_tail
