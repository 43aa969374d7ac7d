#include "components/shared/file_tail/rotation/backups.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/contains.h"
#include "base/duration.h"
#include "components/shared/file_tail/rotation/archives.h"

namespace alloy::file_tail {
namespace {

constexpr std::string_view separators = ".-_~ ";

// The word has to end the name, since db-backup.log is likely the log of a backup job.
bool says_backup(std::string_view added) {
  constexpr std::string_view words[] = {"backup", "bak", "bk", "bkp", "copy", "orig", "save"};
  return added == "~" || contains(words, added.substr(1));
}

}  // namespace

std::vector<PossibleOriginal> possible_originals(const std::string& path) {
  std::string_view name = name_in(path);
  if (name.starts_with('.')) name.remove_prefix(1);  // rsync hides its temporary files.
  const std::string_view extension = name.substr(std::min(name.rfind('.'), name.size()));
  std::vector<PossibleOriginal> originals;
  for (size_t end = name.size(); end-- > 1;) {
    if (!separators.contains(name[end])) continue;
    for (const std::string_view ending : {std::string_view(), extension, {".log"}}) {
      const std::string original = std::string(name.substr(0, end)) += ending;
      if (original != name_in(path) && !is_rotated_name(original, name) &&
          !is_similar_name(original, name))
        originals.push_back({folder_of(path) + original, says_backup(name.substr(end))});
    }
  }
  return originals;
}

std::vector<std::string> distant_originals(Directories& directories, const std::string& path) {
  const std::string folder = path.substr(0, path.rfind('/'));
  const bool is_dated = begins_with_date(name_in(folder));
  if (!is_dated && !is_named_for_rotated(name_in(folder))) return {};
  const std::string above = folder_of(folder);
  std::vector<std::string> logs = {above + std::string(name_in(path))};
  if (is_dated) return logs;
  const auto listing = directories.list(above);
  for (const std::string& name : original_names(name_in(path)))
    for (const DirectoryEntry& entry : *listing)
      if (entry.is_folder) logs.push_back(fmt::format("{}{}/{}", above, entry.name, name));
  return logs;
}

// rsync writes .NAME.XXXXXX, and savelog makes an empty NAME.new.
std::string final_path_of(const std::string& path, const FileInfo& file) {
  const std::string_view name = name_in(path);
  const size_t dot = name.rfind('.');
  // A real log may have a name like a temporary file, so one that stays this long is read.
  if (Duration(file_time_now() - file.born_ns) > 5min) return "";
  if (name.starts_with('.') && dot > 1 && name.size() - dot == std::string_view(".XXXXXX").size())
    return folder_of(path) += name.substr(1, dot - 1);
  return name.ends_with(".new") && file.size == 0 ? path.substr(0, path.rfind('.')) : "";
}

bool is_written_at_once(const FileInfo& file) {
  constexpr int64_t byte_ns = 100;  // Copying takes less time than this per byte.
  return file.modified_ns - file.born_ns < second_ns + file.size * byte_ns;
}

bool has_grown_beside(const FileInfo& file, const FileInfo& log) {
  return file.is_birth_known && std::abs(file.born_ns - log.born_ns) <= second_ns &&
         !is_written_at_once(file);
}

bool is_made_by_copying(const FileInfo& copy, const FileInfo& log) {
  if (!copy.is_birth_known || !is_written_at_once(copy)) return false;
  if (copy.size > header_bytes_max) return log.born_ns + second_ns < copy.born_ns;
  return copy.size >= int64_t{Head::size_max} && copy.size == log.size &&
         log.modified_ns + second_ns < copy.born_ns;
}

bool may_be_whole_copy(const FileInfo& copy, const FileInfo& renamed) {
  return copy.size >= int64_t{Head::size_max} && copy.size == renamed.size &&
         copy.changed_ns <= renamed.changed_ns;
}

}  // namespace alloy::file_tail
