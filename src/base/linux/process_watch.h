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
  // The descriptor gets readable when the process ends. It is -1 if the process isn't visible.
  int descriptor() const { return descriptor_; }

 private:
  bool is_started_ = false;
  int descriptor_ = -1;
};

}  // namespace alloy
