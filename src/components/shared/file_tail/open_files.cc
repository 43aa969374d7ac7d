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

// The results may be the last references, so the caller releases them after the lock.
std::vector<std::shared_ptr<Tail>> OpenFiles::find_others(
    Inode inode, const Tail& tail, const std::function<bool(const Reader&)>& is_it) {
  std::vector<std::shared_ptr<Tail>> others;
  const MutexLock lock(mutex_);
  const auto [begin, end] = readers_.equal_range(inode.number);
  for (auto at = begin; at != end; ++at) {
    if (at->second.address == &tail || !is_it(at->second)) continue;
    if (auto other = at->second.tail.lock()) others.push_back(std::move(other));
  }
  return others;
}

std::shared_ptr<Tail> OpenFiles::find_other(const FoundFile& found, const Tail& tail) {
  // Another file system may use the same inode number for another file.
  const auto is_it = [&](const Reader& reader) {
    return (reader.is_open && reader.mark.inode() == found.info.inode) ||
           is_same_file(found, reader.mark);
  };
  const std::string labels = tail.key().labels;
  for (std::shared_ptr<Tail>& other : find_others(found.info.inode, tail, is_it))
    if (other->key().labels == labels) return std::move(other);
  return nullptr;
}

bool OpenFiles::is_log_of_other(Inode inode, const Tail& tail) {
  return std::ranges::any_of(find_others(inode, tail, &Reader::is_open),
                             [&](const auto& other) { return other->is_at_path(inode); });
}

}  // namespace alloy::file_tail
