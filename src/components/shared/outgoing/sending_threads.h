// Threads for what leaves the program.
//
// With more to take in than the processors can do, the usual threads have always something to do,
// and what is to be sent would wait behind all of it: taken in, but not delivered. On threads of
// its own sending gets its share of the processors from the operating system, and takes it from
// what is taken in.
#pragma once

#include <memory>
#include <vector>

#include "base/executor.h"
#include "base/mutex.h"
#include "component/services.h"

namespace alloy::outgoing {

class SendingThreads {
 public:
  // `usual` does it if the system has no more threads.
  explicit SendingThreads(Executor& usual) : usual_(usual) {}

  // Returns a single thread for a writer, a new one until there is one per core. A pool would wake
  // a second thread for each step of each request. The call may come from any thread.
  Executor& executor();

 private:
  Executor& usual_;
  Mutex mutex_;
  std::vector<std::unique_ptr<Executor>> own_ GUARDED_BY(mutex_);
  size_t given_ GUARDED_BY(mutex_) = 0;  // The number of times that a thread has been handed out.
};

// One of those of the program; `usual` where there are none.
Executor& sending_executor(const Services& services, Executor& usual);

}  // namespace alloy::outgoing
