// A test helper that makes starting a thread fail for as long as the object lives.
#pragma once

#include <pthread.h>

#include "base/error.h"

namespace alloy {

class ThreadShortage {
 public:
  ThreadShortage() {
    ASSERT(pthread_getattr_default_np(&usual_) == 0);
    pthread_attr_t huge;
    ASSERT(pthread_attr_init(&huge) == 0);
    // This stack size exceeds the address space, so creating any thread fails.
    ASSERT(pthread_attr_setstacksize(&huge, size_t{1} << 50) == 0);
    ASSERT(pthread_setattr_default_np(&huge) == 0);
    pthread_attr_destroy(&huge);
  }
  ~ThreadShortage() {
    pthread_setattr_default_np(&usual_);
    pthread_attr_destroy(&usual_);
  }
  ThreadShortage(const ThreadShortage&) = delete;
  ThreadShortage& operator=(const ThreadShortage&) = delete;

 private:
  pthread_attr_t usual_;
};

}  // namespace alloy
