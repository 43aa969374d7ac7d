// Notes each log at once, since positions.yml only names it after the next save. Marks hold hashes
// of paths, so after a kill nothing else would lead to a log that has no file any more.
#pragma once

#include <string>
#include <vector>

#include "base/mutex.h"
#include "components/shared/positions.h"

namespace alloy::file_tail {

// The class is thread-safe, and all methods block.
class NewLogs {
 public:
  explicit NewLogs(std::string path) : path_(std::move(path)) {}

  Result<> add(const PositionKey& key);
  // Returns the noted keys. Some may be wrong, so the caller has to check that they have marks.
  std::vector<PositionKey> candidates() const;

  // A save takes the size before it collects the positions, and removes that much afterwards.
  size_t size() const;
  Result<> remove_first(size_t bytes);

 private:
  const std::string path_;
  mutable SerialMutex file_mutex_;
};

}  // namespace alloy::file_tail
