// Keeps the names of the guards in a configuration on disk: the next load or start may find a file
// cut off, and then has to know what is missing.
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
  // Adds the former guards back after a failed load, as servers of both configurations may run.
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
