// This part of DiskFolder decides whether a search may begin, and whether its results count.
#include <algorithm>
#include <utility>

#include "components/shared/file_tail/descriptor_limits.h"
#include "components/shared/file_tail/rotation/archives.h"
#include "components/shared/file_tail/rotation/disk_folder.h"

namespace alloy::file_tail {
namespace {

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
