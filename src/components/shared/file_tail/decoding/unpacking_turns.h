// Lets only a few targets of a component unpack their archives at a time. A decompressor takes up
// to ten megabytes until its archive has been read, and a folder may have thousands of archives.
#pragma once

#include <functional>
#include <map>
#include <string>

#include "base/clock.h"
#include "base/mutex.h"

namespace alloy::file_tail {

// The class is thread-safe.
class UnpackingTurns {
 public:
  static constexpr size_t turns_max = 4;
  // A reader that doesn't renew its permit to unpack for this long may hang on a mount, so it stops
  // counting towards the limit. It keeps the permit, as it may just be unpacking to a far offset.
  static constexpr Duration renewal_timeout = 30s;

  // Grants or renews the reader's permit to decompress. If none is free, `wake` is called once one
  // is. Waiting readers are woken in path order, which is the order of dated archives.
  bool take(const void* reader, const std::string& path, SteadyTime now,
            std::function<void()> wake);
  // Ends the reader's turn or its wait.
  void give_back(const void* reader, const std::string& path, SteadyTime now);

 private:
  bool has_free_turn(SteadyTime now) const REQUIRES(mutex_);

  Mutex mutex_;
  std::map<const void*, SteadyTime> renewed_at_ GUARDED_BY(mutex_);
  std::map<std::pair<std::string, const void*>, std::function<void()>> waiting_ GUARDED_BY(mutex_);
};

}  // namespace alloy::file_tail
