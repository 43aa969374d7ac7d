// Keeps a connection from one scrape to the next, where to log in costs as much processor time as
// all questions together.
#pragma once

#include <memory>
#include <utility>

#include "base/mutex.h"

namespace alloy {

// From any thread. Scrapes that come side by side find none, and the last one's is kept.
template <class Connection>
class Idle {
 public:
  std::unique_ptr<Connection> take() {
    const MutexLock lock(mutex_);
    return std::move(kept_);
  }

  void keep(std::unique_ptr<Connection> connection) {
    const MutexLock lock(mutex_);
    kept_.swap(connection);
  }

 private:
  Mutex mutex_;
  std::unique_ptr<Connection> kept_ GUARDED_BY(mutex_);
};

}  // namespace alloy
