// Caches the contents of folders. Every file that is started, rotated or truncated searches its
// folder. With ten thousand files, one listing must serve them all.
#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/mutex.h"
#include "components/shared/file_tail/rotation/file_identity.h"

namespace alloy::file_tail {

struct DirectoryEntry {
  std::string name;
  uint64_t inode = 0;
  bool is_folder = false;
  bool is_link = false;

  auto operator<=>(const DirectoryEntry&) const = default;
};
// The entries are sorted by name.
struct Listing : std::vector<DirectoryEntry> {
  // These point to the entries that begin with a digit, in the order of without_date().
  std::vector<const DirectoryEntry*> dated;
};

// Returns app.log for 2024-01-31_app.log.
std::string_view without_date(std::string_view name);
// Returns the entries whose names begin with the prefix.
std::span<const DirectoryEntry> with_prefix(const Listing& listing, std::string_view prefix);

// The class is thread-safe.
class Directories {
 public:
  virtual ~Directories() = default;
  // Returns the current contents, or an empty list if the folder can't be read. Blocks.
  virtual std::shared_ptr<const Listing> list(const std::string& directory);

 private:
  struct Known {
    Inode inode;
    int64_t changed_ns = 0;
    std::shared_ptr<const Listing> listing;
  };

  Mutex mutex_;
  std::map<std::string, Known> known_ GUARDED_BY(mutex_);
};

}  // namespace alloy::file_tail
