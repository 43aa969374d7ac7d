#include "components/shared/file_tail/open_files.h"

#include <algorithm>

#include "components/shared/file_tail/tail.h"

namespace alloy::file_tail {

void OpenFiles::add(ReadMark mark, std::weak_ptr<Tail> tail) {
  const Tail* address = tail.lock().get();
  const MutexLock lock(mutex_);
  readers_.emplace(mark.inode().number, Reader{address, std::move(tail), mark});
}

OpenFiles::Readers::iterator OpenFiles::find(ReadMark mark) {
  const auto [begin, end] = readers_.equal_range(mark.inode().number);
  const auto found =
      std::find_if(begin, end, [&](const auto& reader) { return reader.second.mark == mark; });
  return found == end ? readers_.end() : found;
}

void OpenFiles::set_open(ReadMark mark, bool is_open) {
  const MutexLock lock(mutex_);
  if (const auto found = find(mark); found != readers_.end()) found->second.is_open = is_open;
}

bool OpenFiles::has(ReadMark mark) {
  const MutexLock lock(mutex_);
  return find(mark) != readers_.end();
}

void OpenFiles::remove(ReadMark mark) {
  const MutexLock lock(mutex_);
  if (const auto found = find(mark); found != readers_.end()) readers_.erase(found);
}

std::shared_ptr<Tail> OpenFiles::find_other(const FoundFile& found, const Tail& tail) {
  // They may be the last references, so they are released after the lock.
  std::vector<std::shared_ptr<Tail>> candidates;
  {
    const MutexLock lock(mutex_);
    const auto [begin, end] = readers_.equal_range(found.info.inode.number);
    for (auto at = begin; at != end; ++at) {
      const Reader& reader = at->second;
      // Another file system may use the same inode number for another file.
      const bool is_it = (reader.is_open && reader.mark.inode() == found.info.inode) ||
                         is_same_file(found, reader.mark);
      if (reader.address == &tail || !is_it) continue;
      if (auto other = reader.tail.lock()) candidates.push_back(std::move(other));
    }
  }
  const std::string labels = tail.key().labels;
  for (std::shared_ptr<Tail>& other : candidates)
    if (other->key().labels == labels) return std::move(other);
  return nullptr;
}

}  // namespace alloy::file_tail
