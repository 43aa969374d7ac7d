// A server that was asked to stop still serves its open connections for some seconds, so that a
// reload fails no request. It lacks its successor's new authentication settings, so adding one ends
// that time for all servers of the process. Their clients retry, and reach the successors.
#pragma once

#include <functional>
#include <optional>
#include <stop_token>
#include <utility>

#include "base/mutex.h"
#include "base/task.h"

namespace alloy::net {

class StoppingServers {
 public:
  // A running server holds a Member. `revoke` must make the server accept nothing more from its
  // clients, and may be called on any thread.
  class Member {
   public:
    Member(StopToken stop, std::function<void()> revoke)
        : on_stop_(std::move(stop), [this, revoke = std::move(revoke)] {
            on_revoked_.emplace(of_process().token(), revoke);
          }) {}

   private:
    std::optional<std::stop_callback<std::function<void()>>> on_revoked_;
    const std::stop_callback<std::function<void()>> on_stop_;
  };

  // Ends the grace period of all servers that have been asked to stop so far.
  static void revoke_all() { of_process().renew().request_stop(); }

 private:
  static StoppingServers& of_process() {
    static StoppingServers servers;
    return servers;
  }
  StopToken token() {
    const MutexLock lock(mutex_);
    return revoked_.get_token();
  }
  StopSource renew() {
    const MutexLock lock(mutex_);
    return std::exchange(revoked_, {});
  }

  Mutex mutex_;
  StopSource revoked_ GUARDED_BY(mutex_);
};

}  // namespace alloy::net
