// Tells when a process that isn't our child has ended.
#pragma once

#include <sys/syscall.h>
#include <unistd.h>
#include <utility>

namespace alloy {

class ProcessWatch {
 public:
  ~ProcessWatch() {
    if (descriptor_ >= 0) ::close(descriptor_);
  }
  void start(int process) {
    if (std::exchange(is_started_, true)) return;
    descriptor_ = static_cast<int>(::syscall(SYS_pidfd_open, process, 0));
  }
  // Readable once the process has ended; -1 if there is no such process to be seen from here.
  int descriptor() const { return descriptor_; }

 private:
  bool is_started_ = false;
  int descriptor_ = -1;
};

}  // namespace alloy
