// Keeps a connection from one scrape to the next, because logging in can cost as much processor
// time as all queries of a scrape.
#pragma once

#include <memory>
#include <utility>

#include "base/mutex.h"

namespace alloy {

// This class is thread-safe. While one scrape has the connection, take() returns null to others.
// The connection that is returned last is kept.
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
