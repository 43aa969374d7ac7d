// Records the path of each new log at once, as positions.yml only gets it at the next save. The
// offsets file only has hashes of paths, so after a kill a log without a file would be forgotten.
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

  // A save reads this size, collects the positions, and then removes that many leading bytes.
  size_t size() const;
  Result<> remove_first(size_t bytes);

 private:
  const std::string path_;
  mutable SerialMutex file_mutex_;
};

}  // namespace alloy::file_tail
