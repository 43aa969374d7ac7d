// Examines samples as soon as the kernel has taken them. On each CPU, a thread preempts the sampled
// thread, so the program's memory stays unchanged while it is read.
#pragma once

#include <functional>
#include <memory>
#include <thread>
#include <vector>

#include "base/error.h"
#include "components/pyroscope/ebpf/perf_events.h"

namespace alloy::pyroscope::ebpf {

class SampleWatch {
 public:
  using Visit = std::function<void(const StackSample&)>;

  // `events` must have the option `wakes` and outlive the watch. Their samples can still be taken
  // meanwhile. `visit` is called on several threads at once.
  static Result<std::unique_ptr<SampleWatch>> start(const PerfEvents& events, Visit visit);
  // Waits until the watching threads have ended.
  ~SampleWatch();

 private:
  explicit SampleWatch(Visit visit) : visit_(std::move(visit)) {}
  void run(SampleRing& ring) const;

  const Visit visit_;
  int stop_ = -1;  // Becomes readable when the threads have to end.
  std::vector<std::thread> threads_;
};

}  // namespace alloy::pyroscope::ebpf
