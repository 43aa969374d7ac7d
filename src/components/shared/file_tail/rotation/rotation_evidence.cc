#include "components/shared/file_tail/rotation/rotation_evidence.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "components/shared/file_tail/rotation/archives.h"

namespace alloy::file_tail {
namespace {

// A rename updates a file's ctime, but not its mtime.
bool shows_rename(const FileInfo& info) { return info.changed_ns > info.modified_ns; }

// A rename right after a write may not show in the ctime. The next file then begins at once.
bool is_followed_at_once(const FileInfo& file, int64_t log_born_ns, Folder& folder) {
  const int64_t until = file.changed_ns + file_time_grain_ns;
  return log_born_ns <= until ||
         std::ranges::any_of(folder.find_between(file.changed_ns, until),
                             [&](const FoundFile& next) { return next.info.inode != file.inode; });
}

// Rotation tools use these suffixes for single files, whatever their usual naming scheme is.
bool is_outside_of_scheme(std::string_view name) {
  return name.ends_with(".backup") || name.ends_with(".tmp");
}

// Tells whether the name is clearly a rotated one without relying on the proven name form.
bool is_usually_rotated(std::string_view name, const Folder& folder) {
  return is_clearly_rotated(name, folder) && !has_proven_form(name, folder);
}

// A rotation's counters may skip one number, as happens while its files are being renamed.
constexpr int counter_step_max = 2;

std::optional<Counter> counter_of(std::string_view name, const Folder& folder) {
  for (const std::string& own : folder.own_names())
    if (const auto counter = counter_in(own, name)) return counter;
  return std::nullopt;
}

// Returns the number in a file's name, if the file may have been created rather than renamed to it.
std::optional<Counter> unproven_counter(const FoundFile& file, const Folder& folder) {
  if (compression_by_name(file.path) == Compression::none && shows_rename(file.info))
    return std::nullopt;
  const auto counter = counter_of(name_before_compression(file.path), folder);
  return counter && counter->value > counter_step_max ? counter : std::nullopt;
}

// Returns the highest file number that rotation can have produced by counting on from `reached`.
int counted_up_to(int reached, std::vector<Counter> counters) {
  std::ranges::sort(counters, {}, &Counter::value);
  for (const Counter& each : counters)
    if (each.value <= reached + counter_step_max) reached = std::max(reached, each.value);
  return reached;
}

}  // namespace

bool was_log_at(int64_t time_ns, const FileInfo& rotated, const FileInfo& log, bool is_wanted) {
  if (rotated.modified_ns >= time_ns && shows_rename(rotated)) return true;
  return log.is_birth_known && log.born_ns >= time_ns && rotated.changed_ns >= time_ns &&
         (rotated.modified_ns >= time_ns || is_wanted);
}

bool is_beyond_count(const FoundFile& file, Folder& folder) {
  const auto own = unproven_counter(file, folder);
  return own && own->value > counted_up_to(0, folder.counters());
}

// Hours and days have gaps, but always the same number of digits.
bool has_lone_counter(const FoundFile& file, Folder& folder) {
  if (!is_beyond_count(file, folder)) return false;
  const Counter own = *unproven_counter(file, folder);
  return std::ranges::none_of(folder.counters(), [&](const Counter& other) {
    const int distance = std::abs(other.value - own.value);
    return distance > 0 && (distance <= counter_step_max || other.digits == own.digits);
  });
}

bool has_proven_form(std::string_view name, const Folder& folder) {
  const std::string proven = folder.proven_name();
  return std::ranges::any_of(
      folder.own_names(), [&](const std::string& own) { return has_form_of(own, proven, name); });
}

bool is_clearly_rotated(std::string_view name, const Folder& folder) {
  return std::ranges::any_of(folder.own_names(), [&](const std::string& own) {
    return is_clearly_rotated_name(own, name, folder.proven_name());
  });
}

bool has_whole_name(std::string_view name, const Folder& folder) {
  return std::ranges::any_of(folder.own_names(),
                             [&](const std::string& own) { return name.starts_with(own); });
}

bool has_small_counter(std::string_view name, const Folder& folder) {
  return std::ranges::any_of(folder.own_names(), [&](const std::string& own) {
    return is_rotated_name(own, name) && name.size() <= own.size() + std::string_view("-99").size();
  });
}

bool RotationEvidence::admits(const FoundFile& file) {
  if (was_under_path(file)) return !is_stray(file);
  folder_.report_neighbour(file);
  return false;
}

bool RotationEvidence::leaves_open(const FoundFile& file) {
  const bool is_packed = file.packed != nullptr;
  // A naming scheme proven for this log may have parts that aren't numbers, such as a month's name.
  if (place() && is_clearly_rotated(place()->name, folder_) &&
      !(has_proven_form(place()->name, folder_) && (is_packed || shows_rename(file.info))))
    return false;
  return is_packed || (!is_alive(file) && !has_existed_beside(file, false));
}

// Tells whether the file existed alongside the last read file, so it can't have been at the log's
// path: it is unchanged since that file was renamed away. Late writes also change the last file's
// ctime, but only programs like logrotate allow them. An unread last file proves nothing, as it may
// have been copied and truncated before the rename.
bool RotationEvidence::has_existed_beside(const FoundFile& file, bool has_clear_name) {
  const std::optional<Place>& last = place();
  const bool shows_departure =
      last && last->renamed && !last_.is_untouched() &&
      (!has_clear_name || (last_.position > 0 && shows_rename(*last->renamed)));
  return shows_departure && !shows_rename(file.info) &&
         file.info.changed_ns + file_time_grain_ns <
             std::min(last->renamed->changed_ns, before_ns_);
}

// A file newer than the one at the log's path could only be its copy, and copies don't stay open:
// logrotate closes one a moment after the truncation.
bool RotationEvidence::is_written_beside(const FoundFile& file) {
  if (!file.info.is_birth_known || file.info.born_ns <= last_.identity.born_ns ||
      !last_.is_untouched() || folder_.now_ns() - file.info.born_ns < second_ns ||
      !folder_.is_being_written(file))
    return false;
  const auto log = folder_.find_renamed(last_.identity);
  return log && std::ranges::count(folder_.own_names(), name_in(log->path)) > 0;
}

// Tells whether a file such as app.log.42 may be another log, and if so reports it. Unless
// rotations have counted up to its number, the number can only be an hour or a day. Such files
// aren't renamed again, so the last file's ctime is the earliest start of the next one.
bool RotationEvidence::is_stray(const FoundFile& file) {
  const auto own = unproven_counter(file, folder_);
  if (!own) return false;
  const std::optional<Place>& last = place();
  const auto before = last ? counter_of(last->name, folder_) : std::nullopt;
  if (own->value <= counted_up_to(before ? before->value : 0, folder_.counters())) return false;
  const bool is_plain = file.packed == nullptr;
  const bool shows_departure = is_plain && last && last->renamed && shows_rename(*last->renamed);
  const bool is_too_old = shows_departure && !last_.is_untouched() &&
                          file.info.born_ns + file_time_grain_ns < last->renamed->changed_ns;
  const bool has_width = before ? before->digits == own->digits : !has_lone_counter(file, folder_);
  if (!is_too_old && has_width && (shows_departure || !is_plain || !is_alive(file))) return false;
  folder_.note_other_log(file);
  if (is_too_old)
    folder_.report_neighbour(file);
  else
    folder_.count_doubtful(file);
  return true;
}

// Tells whether the name is the first of the numbered names through which the last file was
// rotated. It is then a rotated name, not another worker's log, even if a process still writes to
// it.
bool RotationEvidence::has_pushed_last(std::string_view name) {
  const auto own = counter_of(name, folder_);
  const auto last = place() ? counter_of(place()->name, folder_) : std::nullopt;
  return own && last && own->value <= 1 && own->value < last->value && has_scheme(name) &&
         last->value <= counted_up_to(own->value, folder_.counters());
}

bool RotationEvidence::is_alive(const FoundFile& file) {
  return file.info.modified_ns - file_time_grain_ns > before_ns_ || folder_.is_being_written(file);
}

bool RotationEvidence::has_scheme(std::string_view name) {
  if (place() && have_same_scheme(name, place()->name)) return true;
  // A naming scheme proven by rotations counts more than a file that merely has the same header.
  return !(place() && place()->renamed) && has_proven_form(name, folder_);
}

// Programs also give names such as app-2024-01-31.log to daily logs of their own. If the last read
// file was deleted without a copy, only the start of the next log can prove that such a file is a
// rotated one. The file is counted if nothing proves it.
bool RotationEvidence::lacks_rotation(const FoundFile& file) {
  Identity inode = last_.identity;
  inode.head = {};
  if (folder_.find_renamed(inode)) return false;
  // The archive of an empty file has no content by which it could be recognised.
  if (file.packed == nullptr ? is_followed_at_once(file.info, before_ns_, folder_)
                             : last_.is_untouched() || folder_.has_archives(before_ns_ - second_ns))
    return false;
  folder_.note_other_log(file);
  folder_.count_doubtful(file);
  return true;
}

bool RotationEvidence::was_under_path(const FoundFile& file) {
  const std::string_view name = name_in(file.path);
  const FileInfo& info = file.info;
  // Even if the log becomes app-1.log, a live app-2.log is that of another worker.
  const bool is_clear = is_usually_rotated(name, folder_);
  if (has_existed_beside(file, is_clear) || is_written_beside(file)) return false;
  const std::optional<Place>& last = place();
  const bool is_live = is_alive(file);
  const bool is_form_known = last || !folder_.proven_name().empty();
  if (!is_clear && is_live) {
    if (has_pushed_last(name)) return true;
    // A program that keeps writing to a rotated log looks the same as another worker that has
    // ended.
    if (last && has_scheme(name) && !folder_.is_being_written(file)) folder_.count_doubtful(file);
    return false;
  }
  if (!is_clear) return is_form_known ? has_scheme(name) : shows_rename(info);
  if (!last && !shows_rename(info) && !has_whole_name(name, folder_) &&
      (is_live || lacks_rotation(file)))
    return false;
  // Two programs may rotate one log, each with its own names.
  if (!last || has_scheme(name) || is_outside_of_scheme(name) || is_outside_of_scheme(last->name))
    return true;
  if (!shows_rename(info)) folder_.note_other_log(file);
  return !is_live && shows_rename(info);
}

// The times of an archive are those of its compression, so only its name can be compared.
bool RotationEvidence::admits_archive(const FoundFile& archive) {
  const std::string_view name = name_before_compression(archive.path);
  if (has_scheme(name)) return !is_stray(archive);
  if (is_usually_rotated(name, folder_)) {
    if (has_whole_name(name, folder_) || (place() && is_outside_of_scheme(place()->name)))
      return !is_stray(archive);
    if (!place()) return !lacks_rotation(archive);
    folder_.note_other_log(archive);
  }
  // If the last read file isn't found, a small number in the archive's name is enough evidence of
  // rotation, since live logs aren't compressed.
  if (!place() && folder_.proven_name().empty() && has_small_counter(name, folder_))
    return !is_stray(archive);
  folder_.report_neighbour(archive);
  return false;
}

const std::optional<RotationEvidence::Place>& RotationEvidence::place() {
  if (!std::exchange(has_searched_, true)) place_ = find_place();
  return place_;
}

std::optional<RotationEvidence::Place> RotationEvidence::find_place() {
  if (const auto file = folder_.find_renamed(last_.identity)) {
    const std::string name(name_in(file->path));
    const auto gives_name = [&](const std::string& own) {
      return is_rotated_name(own, name) || (own != name && have_same_scheme(own, name));
    };
    if (std::ranges::any_of(folder_.own_names(), gives_name) || has_proven_form(name, folder_))
      return Place{name, file->info};
  }
  if (last_.is_untouched()) return std::nullopt;
  const auto copy = folder_.find_copy({.size_min = last_.position}, [&](const FoundFile& file) {
    return file.info.born_ns >= last_.identity.born_ns && last_.is_content_of(file);
  });
  if (copy) return Place{std::string(name_in(copy->path))};
  const auto archive = folder_.find_archive_of(last_);
  if (archive) return Place{std::string(name_before_compression(*archive))};
  return std::nullopt;
}

}  // namespace alloy::file_tail
