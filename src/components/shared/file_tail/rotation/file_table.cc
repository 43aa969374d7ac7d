#include "components/shared/file_tail/rotation/file_table.h"

#include <algorithm>

#include "components/shared/file_tail/rotation/archives.h"

namespace alloy::file_tail {
namespace {

std::string path_before_compression(const std::string& path) {
  return path.substr(0, path.rfind('/') + 1) += name_before_compression(path);
}

// Returns the stored read positions of the file or, for an archive, of its original.
std::vector<ReadMark> marks_of(const FoundFile& file, ReadMarks& marks) {
  if (compression_of(file) == Compression::none) {
    std::vector<ReadMark> found = marks.find_inode(file.info.inode);
    std::erase_if(found, [&](ReadMark mark) { return !is_same_file(file, mark.identity()); });
    return found;
  }
  ArchiveReader archive(file);
  std::vector<ReadMark> found = marks.find_beginning(archive.beginning());
  std::erase_if(found, [&](ReadMark mark) {
    // The read record is copied once, because its reader may advance it meanwhile.
    const Identity read = mark.identity();
    // Logs may begin alike, so a partial match of the content only counts if the name matches too.
    return !archive.has_content_of(read) ||
           (archive.content().info.size > read.print.end() &&
            !marks.has_path(mark, path_before_compression(file.path)));
  });
  return found;
}

}  // namespace

std::shared_ptr<const FileTable::Section> FileTable::add(Section section) {
  auto added = std::make_shared<const Section>(std::move(section));
  const MutexLock lock(mutex_);
  std::erase_if(sections_, [&](const auto& entry) {
    const auto other = entry.lock();
    return other == nullptr || other->marks == added->marks;
  });
  sections_.push_back(added);
  return added;
}

std::vector<std::shared_ptr<const FileTable::Section>> FileTable::sections() const {
  std::vector<std::shared_ptr<const Section>> alive;
  const MutexLock lock(mutex_);
  for (const auto& section : sections_)
    if (auto held = section.lock()) alive.push_back(std::move(held));
  return alive;
}

std::shared_ptr<const TargetList> FileTable::add_patterns(TargetList patterns) {
  auto added = std::make_shared<const TargetList>(std::move(patterns));
  const MutexLock lock(mutex_);
  std::erase_if(patterns_, [](const auto& other) { return other.expired(); });
  patterns_.push_back(added);
  return added;
}

std::vector<TargetList> FileTable::patterns() const {
  std::vector<TargetList> alive;
  const MutexLock lock(mutex_);
  for (const auto& patterns : patterns_)
    if (const auto held = patterns.lock()) alive.push_back(*held);
  return alive;
}

bool FileTable::is_awaited(const std::string& path) const {
  return std::ranges::any_of(sections(), [&](const auto& section) {
    const std::vector<ReadMark> marks = section->marks->find_path(path);
    return (marks.empty() || marks.back().handed_on_ns() != 0) && section->asks_for(path);
  });
}

std::vector<std::string> FileTable::namesakes_of(const std::string& path) const {
  std::vector<std::string> found;
  for (const auto& section : sections()) {
    if (section->positions == nullptr) continue;
    for (const auto& [key, position] : section->positions->all())
      if (name_in(key.path) == name_in(path) && behind_links(key.path) != behind_links(path))
        found.push_back(key.path);
  }
  return found;
}

bool FileTable::knows(const std::string& path) const {
  return std::ranges::any_of(
      sections(), [&](const auto& section) { return !section->marks->find_path(path).empty(); });
}

bool FileTable::is_of_other_log(const FoundFile& file, const Log& log) const {
  return std::ranges::any_of(sections(), [&](const auto& section) {
    ReadMarks& marks = *section->marks;
    if (&marks != &log.marks) {
      // A component that reads this log too may well read its rotated files.
      if (std::ranges::any_of(log.paths, std::cref(section->asks_for))) return false;
      if (section->asks_for(path_before_compression(file.path))) return true;
    }
    // A path that has had the log's last file is a link to it, or one of its rotated names.
    const std::vector<ReadMark> own = marks.find_inode(log.last);
    std::vector<ReadMark> readers = marks_of(file, marks);
    std::erase_if(readers, std::mem_fn(&ReadMark::is_only_known));
    // The target of a rotated name also has marks for files that were rotated from this log.
    const auto is_of_log = [&](ReadMark mark) { return marks.has_path(mark, log.paths.front()); };
    return std::ranges::none_of(readers, is_of_log) &&
           std::ranges::any_of(readers, [&](ReadMark mark) {
             return std::ranges::none_of(own,
                                         [&](ReadMark last) { return last.has_path_of(mark); });
           });
  });
}

void FileTable::leave_lost_bytes(const std::string& path, uint64_t bytes) {
  constexpr size_t counted_max = 10'000;
  lost_bytes_ += bytes;
  const MutexLock lock(mutex_);
  if (bytes > 0 && counted_.size() < counted_max) counted_.insert(path);
}

bool FileTable::has_counted(const std::string& path) {
  const MutexLock lock(mutex_);
  return counted_.erase(path) > 0;
}

}  // namespace alloy::file_tail
