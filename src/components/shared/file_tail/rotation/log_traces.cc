#include "components/shared/file_tail/rotation/log_traces.h"

#include <algorithm>
#include <filesystem>

namespace alloy::file_tail {
namespace {

// mv, cp -p and gzip give a new file the time of the old one.
bool has_kept_time(const FileInfo& info) {
  return info.is_birth_known && info.modified_ns < info.born_ns;
}

}  // namespace

uint64_t place_of(const std::string& path) {
  const std::string real = behind_links(path);
  const auto folder = inspect(folder_of(real));
  if (!folder) return 0;
  // Inodes are reused, so without a birth time the canonical path identifies the folder.
  std::error_code ignored;
  const std::string identity =
      folder->is_birth_known
          ? fmt::format("{} {} {}", folder->inode.device, folder->inode.number, folder->born_ns)
          : std::filesystem::canonical(folder_of(real), ignored).string();
  return identity.empty() ? 0 : ReadMarks::key_of(fmt::format("{}/{}", identity, name_in(real)));
}

LogTraces::LogTraces(Directories& directories, const std::string& path)
    : around_(find_context(directories, path)), files_(find_between(around_, 0, no_time_limit)) {
  std::erase_if(files_, [&](const FoundFile& file) { return !is_rotated(file.path); });
  if (auto file = open_found(path)) files_.push_back(*std::move(file));
}

// A file with a doubtful name, or in a doubtful folder, may be another log.
bool LogTraces::is_rotated(const std::string& path) const {
  return !is_in_unproven_folder(path, around_) &&
         std::ranges::any_of(around_.paths, [&](const std::string& own) {
           return is_clearly_rotated_name(name_in(own), name_before_compression(path));
         });
}

std::vector<uint64_t> LogTraces::inodes() const {
  std::vector<uint64_t> numbers;
  for (const FoundFile& file : files_) numbers.push_back(file.info.inode.number);
  return numbers;
}

std::set<uint64_t> LogTraces::find_readers(ReadMarks& marks) const {
  std::set<uint64_t> paths;
  for (const FoundFile& file : files_) {
    std::vector<ReadMark> found = marks.find_inode(file.info.inode);
    std::erase_if(found, [&](ReadMark mark) {
      return mark.born_ns() != file.info.born_ns || mark.offset() == 0;
    });
    if (found.empty()) continue;
    const uint64_t path = found.back().path_key();
    // A log only counts as moved if its newest file has; a rotated file may have its own target.
    const std::vector<ReadMark> log = marks.find_key(path);
    if (is_at_path(file) ? !log.empty() && log.back() == found.back()
                         : marks.place(path) != place_of(file.path))
      paths.insert(path);
  }
  return paths;
}

// A job may write the same text again, so a short match only counts if the copy kept its mtime.
bool LogTraces::are_copies_of(const std::vector<ReadMark>& marks) {
  if (!archives_) {
    archives_.emplace();
    for (Archive& archive : find_archives(around_, 0))
      if (is_rotated(archive.file.path) && has_kept_time(archive.file.info))
        archives_->push_back(std::make_unique<ArchiveReader>(std::move(archive)));
  }
  return std::ranges::any_of(marks, [&](ReadMark mark) {
    const auto is_copy = [&](const FoundFile& file) {
      return (has_kept_time(file.info) || mark.offset() >= header_bytes_max) &&
             (!is_at_path(file) || mark == marks.back()) && has_content_of(file, mark.identity());
    };
    const auto is_archive = [&](const auto& each) { return each->has_content_of(mark.identity()); };
    return mark.offset() >= int64_t{Head::size_max} &&
           (std::ranges::any_of(files_, is_copy) || std::ranges::any_of(*archives_, is_archive));
  });
}

}  // namespace alloy::file_tail
