// Provides dedicated threads for sending.
//
// Under overload the common threads are always busy with incoming data, and sending would wait
// behind all of it. With its own threads, sending gets its share of the CPU from the operating
// system, at the expense of intake.
#pragma once

#include <memory>
#include <vector>

#include "base/executor.h"
#include "base/mutex.h"
#include "component/services.h"

namespace alloy::outgoing {

class SendingThreads {
 public:
  // `usual` is the fallback if no thread can be created.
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

// Returns one of the program's sending threads, or `usual` if that service is missing.
Executor& sending_executor(const Services& services, Executor& usual);

}  // namespace alloy::outgoing
