// The thread on which exporters talk to their servers.
//
// Such a talk is a chain of short steps: send, wait, read, send again. Where several threads are at
// work, each event wakes a second one, which waits for the next event while the first one works,
// and that costs several times as much processor time as the steps. A single thread just goes on.
#pragma once

#include <memory>

#include "base/executor.h"
#include "base/mutex.h"
#include "component/services.h"

namespace alloy {

class ScrapeThread {
 public:
  // The executor `usual` is the fallback if no thread can be created.
  explicit ScrapeThread(Executor& usual) : usual_(usual) {}

  // Returns an executor that runs one handler at a time. The first call starts the thread. Any
  // thread may call this.
  AnyExecutor strand();

 private:
  Executor& usual_;
  Mutex mutex_;
  // This is null until the first call of strand().
  std::unique_ptr<Executor> own_ GUARDED_BY(mutex_);
};

// Returns the executor of the program's ScrapeThread, or a strand of `usual` if there is none.
AnyExecutor scraping_strand(const Services& services, Executor& usual);

}  // namespace alloy
