#include "components/shared/file_tail/rotation/inherited_position.h"

#include <algorithm>
#include <ranges>

#include "base/ascii.h"
#include "components/shared/file_tail/rotation/archives.h"
#include "components/shared/file_tail/rotation/rotation_evidence.h"
#include "components/shared/file_tail/rotation/takeover.h"
#include "components/shared/file_tail/start_position.h"

namespace alloy::file_tail {
namespace {

struct Inherited {
  int64_t offset = 0;
  int64_t saved_ns = 0;
  bool is_replaced = false;  // The file has left the path since the position was saved.
  bool fits_log = false;     // The offset is at a line end in the current log file.
  bool takes_unusual_names = false;
};

// Only an offset identifies the file, so a name with another extension (app-2.json) isn't accepted.
bool is_unusual_past(const FoundFile& file, const DiskFolder& folder) {
  const std::string_view name = name_before_compression(file.path);
  const auto is_within = [&](const std::string& own) { return name.contains(own); };
  return folder.is_unusual(file.path) &&
         (ascii::is_digit(name.back()) || std::ranges::any_of(folder.own_names(), is_within));
}

KnownFile read_up_to(const FoundFile& file, int64_t offset, int64_t modified_ns) {
  const bool is_plain = file.packed == nullptr;
  return {.identity = {.inode = is_plain ? file.info.inode : Inode(),
                       .head = Head::of_file(file.bytes(), offset),
                       .born_ns = is_plain ? file.info.born_ns : 0,
                       .print = Print::of_file(file.bytes(), offset)},
          .modified_ns = modified_ns,
          .position = offset};
}

bool is_of_other_log(const FoundFile& file, const Inherited& position, Turn& turn,
                     DiskFolder& folder) {
  const std::string_view name = name_before_compression(file.path);
  if (is_clearly_rotated(name, folder)) return false;
  const bool has_fitting_name = has_small_counter(name, folder) ||
                                (position.takes_unusual_names && is_unusual_past(file, folder));
  return (position.fits_log && !position.is_replaced) || !has_fitting_name ||
         folder.is_being_written(file) || folder.is_excluded(file) ||
         !turn.environment.positions.all_of(file.path).empty();
}

// Finds the file of an inherited position: the renamed log, or else the first copy or archive that
// fits. `earlier` receives the identities of the files that come before a plain file.
std::optional<KnownFile> find_owner(const Inherited& position, Turn& turn, DiskFolder& folder,
                                    std::vector<Identity>& earlier) {
  const int64_t offset = position.offset;
  const int64_t saved = position.saved_ns;
  const auto is_other = [&](const FoundFile& file) {
    return is_of_other_log(file, position, turn, folder);
  };
  std::vector<Archive> archives =
      find_archives(folder.around().with_similar_names(), no_time_limit, saved);
  std::erase_if(archives, [&](const Archive& each) { return is_other(each.file); });
  // Older files are compressed first, so all archives come before a plain file.
  const int64_t packed =
      std::max(saved, archives.empty() ? 0 : archives.back().file.info.modified_ns);
  const auto own_plain = [&](const FoundFile& file) {
    for (const Archive& archive : archives) {
      ArchiveReader reader(archive.file);
      const FoundFile content = reader.content(turn.environment.is_stopped);
      earlier.push_back(read_up_to(content, content.info.size, 0).identity);
    }
    return read_up_to(file, offset, packed);
  };
  std::vector<FoundFile> older = folder.find_similar(0, saved);
  std::erase_if(older, is_other);
  // At offset 0, no content is known, so the log can only be recognised by its inode.
  const bool has_grown = !older.empty() && older.back().info.modified_ns > saved;
  if (offset == 0) {
    if (!position.is_replaced || older.empty()) return std::nullopt;
    const FoundFile& log = older.back();
    if (has_grown) return own_plain(log);
    const bool was_skipped =
        turn.settings->tail_from_end && archives.empty() && log.info.changed_ns > saved;
    return was_skipped ? std::optional(read_up_to(log, log.info.size, saved)) : std::nullopt;
  }
  // The log has either grown since the position was saved, or was most likely read to its end.
  const auto is_likely = [&](const FoundFile& file) {
    return (file.info.modified_ns > saved || file.info.size == offset) &&
           ends_line_at(file, offset);
  };
  const bool has_renamed = position.is_replaced && !older.empty() &&
                           older.back().info.changed_ns > saved &&
                           ends_line_at(older.back(), offset);
  if (has_renamed && is_likely(older.back())) return own_plain(older.back());
  for (const Archive& archive : archives) {
    ArchiveReader reader(archive.file);
    const FoundFile content = reader.content(turn.environment.is_stopped);
    if (is_likely(content) &&
        (!has_renamed || content.kept_time_ns > older.back().info.modified_ns))
      return read_up_to(content, offset, content.info.modified_ns);
  }
  if (has_renamed) return own_plain(older.back());
  std::vector<FoundFile> copies = folder.find_similar(saved + 1, no_time_limit);
  std::erase_if(copies, is_other);
  if (!position.is_replaced) {
    for (const FoundFile& copy : copies)
      if (ends_line_at(copy, offset)) return own_plain(copy);
    return std::nullopt;
  }
  // Files that were copied to another disk have only kept the times of their text.
  std::erase_if(copies,
                [](const FoundFile& file) { return file.info.modified_ns >= file.info.born_ns; });
  std::ranges::sort(copies, {}, [](const FoundFile& file) { return file.info.modified_ns; });
  auto owner = std::ranges::upper_bound(
      copies, saved, {}, [](const FoundFile& file) { return file.info.modified_ns; });
  const bool was_rotated = owner != copies.end() || !position.fits_log;
  if (was_rotated && owner != copies.begin() && is_likely(owner[-1])) --owner;
  if (owner == copies.end() || !is_likely(*owner)) return std::nullopt;
  for (const FoundFile& file : std::span(copies.begin(), owner))
    earlier.push_back(read_up_to(file, file.info.size, 0).identity);
  return own_plain(*owner);
}

// Unusual names are tried last, so that another log with such a name can't hide the right file.
std::optional<KnownFile> find_owner_by_any_name(Inherited position, Turn& turn, DiskFolder& folder,
                                                std::vector<Identity>& earlier) {
  if (auto owner = find_owner(position, turn, folder, earlier)) return owner;
  position.takes_unusual_names = true;
  return find_owner(position, turn, folder, earlier);
}

// Returns the size of the last text that was rotated away before the position was saved, or 0.
int64_t size_rotated_before(const Inherited& position, Turn& turn, DiskFolder& folder) {
  const int64_t saved = position.saved_ns;
  const auto is_other = [&](const FoundFile& file) {
    const std::string_view name = name_before_compression(file.path);
    return !is_clearly_rotated(name, folder) &&
           (!has_small_counter(name, folder) ||
            !turn.environment.positions.all_of(file.path).empty());
  };
  std::vector<FoundFile> older = folder.find_similar(0, saved);
  std::erase_if(older, is_other);
  // The newest rotated file may still have been the log at the save. If it has grown since, all
  // archives come before it.
  const bool has_log =
      position.is_replaced && !older.empty() && older.back().info.changed_ns > saved;
  const int64_t packed_max =
      has_log && older.back().info.modified_ns > saved ? no_time_limit : saved;
  if (has_log) older.pop_back();
  std::erase_if(older, [](const FoundFile& file) { return file.info.size == 0; });
  const FileInfo plain = older.empty() ? FileInfo() : older.back().info;
  const std::vector<Archive> archives = find_archives(folder.around(), 0, no_time_limit);
  for (const Archive& archive : archives | std::views::reverse) {
    const auto times = inspect(archive.file.file.get());
    if (!times || times->born_ns > packed_max || is_other(archive.file)) continue;
    if (times->born_ns <= plain.changed_ns) break;
    ArchiveReader reader(archive.file);
    const int64_t size = reader.content(turn.environment.is_stopped).info.size;
    if (size > 0) return plain.size == position.offset ? plain.size : size;
  }
  return plain.size;
}

// A log may be newer than its stored position because both were copied, e.g. to a new disk. If
// nothing was read, any other log is recorded, so that its rotated files are searched for.
bool is_same_log(const FoundFile& file, int64_t offset, int64_t saved_ns) {
  if (offset > 0 && file.info.born_ns < saved_ns + second_ns) return true;
  const auto folder = inspect(folder_of(file.path));
  const bool is_copy =
      file.info.modified_ns < file.info.born_ns || (folder && folder->born_ns > saved_ns);
  return is_copy && (offset == 0 || ends_line_at(file, offset));
}

// After a rotation, Grafana Alloy keeps the old file's offset until it reads a line of the new one.
// Such a position stands for 0. If it fits both files, a copy is better than a loss.
bool is_stale(const Inherited& position, const FoundFile* at_path, bool has_owner, Turn& turn,
              DiskFolder& folder) {
  if (position.offset == 0 || is_past_of_a_target(turn)) return false;
  const bool is_unchanged = at_path != nullptr && at_path->info.modified_ns <= position.saved_ns;
  if (is_unchanged && at_path->info.size == position.offset) return false;
  if (has_owner || position.fits_log)
    return size_rotated_before(position, turn, folder) == position.offset;
  // Without any sign of a rotation, a position behind the end means the end, as in Grafana Alloy.
  return !is_unchanged || size_rotated_before(position, turn, folder) > 0;
}

}  // namespace

bool mark_inherited_position(Turn& turn, const FoundFile* at_path, DiskFolder& folder) {
  const int64_t offset = stored_position(turn);
  const int64_t saved = turn.marks().inherited_ns();
  const int64_t born = at_path != nullptr ? at_path->info.born_ns : no_time_limit;
  // With `tail_from_end`, Grafana Alloy stores 0 until it reads a line, wherever it has begun.
  const bool has_position =
      offset > 0 ||
      (turn.environment.positions.get(turn.key) == "0" &&
       (!turn.settings->tail_from_end || (born > saved && !is_past_of_a_target(turn))));
  if (!has_position || saved == 0 || turn.is_compressed()) return false;
  // A file that was moved here from another target's path already has a saved position.
  if (at_path != nullptr && (!at_path->info.is_birth_known ||
                             turn.environment.open_files.find_other(*at_path, turn.tail)))
    return false;
  folder.find_paths();
  std::vector<Identity> earlier;
  const Inherited position{offset, saved, born > saved,
                           at_path != nullptr && ends_line_at(*at_path, offset)};
  auto owner = find_owner_by_any_name(position, turn, folder, earlier);
  const bool is_unread = is_stale(position, at_path, owner.has_value(), turn, folder);
  if (is_unread) {
    earlier.clear();
    owner = find_owner_by_any_name({0, saved, position.is_replaced}, turn, folder, earlier);
  }
  turn.is_hindered = turn.environment.is_stopped();
  const bool needs_mark =
      owner || (at_path != nullptr && (is_unread || !is_same_log(*at_path, offset, saved)));
  if (turn.is_hindered || !needs_mark) return false;
  KnownFile file = owner.value_or(KnownFile{.modified_ns = saved});
  if (born <= saved) {
    file.identity.inode = at_path->info.inode;
    file.identity.born_ns = born;
  }
  const int64_t published = published_position(turn.environment.positions, turn.key);
  auto mark = turn.marks().add(turn.key, file.identity.inode, file.identity.head, file.position,
                               {.begun_ns = saved,
                                .born_ns = file.identity.born_ns,
                                .publishing = published,
                                .published = published});
  if (!mark) return false;
  mark->set_print(file.identity.print);
  mark->set_modified_ns(file.modified_ns);
  // Earlier archives may have later times than the file, so they are marked by their content.
  for (const Identity& content : earlier) {
    auto known = turn.marks().add(turn.key, content.inode, content.head, 0);
    if (!known) break;
    known->set_finished();
    known->set_print(content.print);
    turn.marks().set_newest(*mark);
  }
  folder.find_paths();
  return true;
}

}  // namespace alloy::file_tail
