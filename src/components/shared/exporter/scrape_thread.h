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
  // `usual` does the work if the system has no more threads.
  explicit ScrapeThread(Executor& usual) : usual_(usual) {}

  // Nothing on it runs side by side. The thread starts with the first call, which may come from any
  // thread.
  AnyExecutor strand();

 private:
  Executor& usual_;
  Mutex mutex_;
  std::unique_ptr<Executor> own_ GUARDED_BY(mutex_);  // Null: not asked for yet.
};

// The program's own; a strand of `usual` where there is none.
AnyExecutor scraping_strand(const Services& services, Executor& usual);

}  // namespace alloy
