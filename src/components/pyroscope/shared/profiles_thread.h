// The thread that takes profiles in and sends them on.
//
// A profile is received and sent in a chain of short steps with waits between them. Where several
// threads are at work, each event wakes a second one, which waits for the next event while the
// first one works, and that costs more processor time than the steps. A single thread just goes on;
// it passes on several thousand profiles per second.
#pragma once

#include <memory>

#include "base/executor.h"
#include "base/mutex.h"
#include "component/services.h"

namespace alloy::pyroscope {

class ProfilesThread {
 public:
  // The executor `usual` does the work if no thread can be started.
  explicit ProfilesThread(Executor& usual) : usual_(usual) {}

  // The thread starts with the first call, which may come from any thread.
  Executor& executor();

 private:
  Executor& usual_;
  Mutex mutex_;
  std::unique_ptr<Executor> own_ GUARDED_BY(mutex_);  // Null until it is first needed.
};

// Returns the program's thread for profiles, or `usual` if there is none.
Executor& profiles_executor(const Services& services, Executor& usual);

}  // namespace alloy::pyroscope
