#include "components/shared/file_tail/directories.h"

#include <algorithm>
#include <chrono>
#include <dirent.h>

#include "base/duration.h"

namespace alloy::file_tail {
namespace {

using Directory = std::unique_ptr<DIR, decltype([](DIR* directory) { ::closedir(directory); })>;

// Smaller folders aren't cached: listing them is cheap, and they would evict the large ones.
constexpr size_t entries_worth_keeping = 32;
constexpr size_t kept_max = 16;

}  // namespace

std::string_view without_date(std::string_view name) {
  return name.substr(std::min(name.find_first_not_of("0123456789-_.:+TZ"), name.size()));
}

std::span<const DirectoryEntry> with_prefix(const Listing& listing, std::string_view prefix) {
  const auto begin = std::ranges::lower_bound(listing, prefix, {}, &DirectoryEntry::name);
  const auto end = std::partition_point(begin, listing.end(), [&](const DirectoryEntry& entry) {
    return entry.name.starts_with(prefix);
  });
  return {begin, end};
}

std::shared_ptr<const Listing> Directories::list(const std::string& directory) {
  const int64_t now_ns = std::chrono::system_clock::now().time_since_epoch() / 1ns;
  const auto info = inspect(directory);
  if (info) {
    const MutexLock lock(mutex_);
    const auto known = known_.find(directory);
    if (known != known_.end() && known->second.inode == info->inode &&
        known->second.changed_ns == info->changed_ns)
      return known->second.listing;
  }
  auto listing = std::make_shared<Listing>();
  const Directory handle(::opendir(directory.c_str()));
  if (handle == nullptr) return listing;
  while (const dirent* entry = ::readdir(handle.get()))
    listing->push_back({.name = entry->d_name,
                        .inode = entry->d_ino,
                        .is_folder = entry->d_type == DT_DIR && entry->d_name[0] != '.',
                        .is_link = entry->d_type == DT_LNK});
  std::ranges::sort(*listing, {}, &DirectoryEntry::name);
  for (const DirectoryEntry& entry : *listing)
    if (entry.name[0] >= '0' && entry.name[0] <= '9') listing->dated.push_back(&entry);
  std::ranges::sort(listing->dated, {}, [](auto* each) { return without_date(each->name); });
  if (listing->size() < entries_worth_keeping || !info || is_remote(::dirfd(handle.get())))
    return listing;
  // A folder that has just changed isn't cached, as its next change may get the same timestamp.
  if (now_ns - info->changed_ns < file_time_grain_ns) return listing;
  const MutexLock lock(mutex_);
  if (known_.size() >= kept_max) known_.clear();
  known_[directory] = {info->inode, info->changed_ns, listing};
  return listing;
}

}  // namespace alloy::file_tail
