// Stores the names of a configuration's security settings on disk, so that the next load or start
// knows which ones are missing if it finds a truncated file.
#pragma once

#include <string>
#include <vector>

#include "base/mutex.h"
#include "convert/convert.h"

namespace alloy::app {

// It is thread-safe.
class StoredGuards {
 public:
  explicit StoredGuards(const std::string& storage_path, const std::string& file = "guards");

  convert::KnownGuards names() const;
  // Returns warnings about the file, each of them once.
  [[nodiscard]] std::vector<std::string> replace(convert::KnownGuards names);
  // Restores the former authentication settings' names after a failed load, as servers of both
  // configurations may run.
  void add_replaced();

 private:
  void store(convert::KnownGuards names) REQUIRES(mutex_);

  const std::string path_;
  mutable Mutex mutex_;
  convert::KnownGuards names_ GUARDED_BY(mutex_);
  convert::KnownGuards before_ GUARDED_BY(mutex_);
  std::vector<std::string> warnings_ GUARDED_BY(mutex_);
};

}  // namespace alloy::app
