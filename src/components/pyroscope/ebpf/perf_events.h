// Samples the stacks on all CPUs: at a fixed frequency, or where threads stop running. It uses the
// kernel's own events, which need neither hardware counters nor programs in the kernel
// (perf_event_open(2)).
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <vector>

#include "base/duration.h"
#include "base/error.h"
#include "components/pyroscope/ebpf/sample_ring.h"

namespace alloy::pyroscope::ebpf {

class PerfEvents {
 public:
  struct Options {
    uint64_t samples_per_second = 19;
    bool with_kernel = true;
    // If not 0, one sample is taken per this many context switches, and none of running threads.
    uint64_t stops_per_sample = 0;
    bool wakes = false;  // Whether each sample wakes the thread that polls the CPU's buffer.
  };
  static Result<std::unique_ptr<PerfEvents>> open(const Options& options);

  // Returns how long the buffers can hold all samples without being read.
  Duration take_interval() const { return take_interval_; }
  bool wakes() const { return wakes_; }
  // Returns the ring buffers, one for each CPU.
  std::span<const std::unique_ptr<SampleRing>> rings() const { return rings_; }
  // Passes on the samples since the last call. Returns how many were lost because they weren't read
  // in time. `resumed` gets the threads that run again, if waiting threads are sampled.
  uint64_t take(const std::function<void(const StackSample&)>& visit,
                std::vector<ResumedThread>* resumed = nullptr);

 private:
  PerfEvents() = default;

  std::vector<std::unique_ptr<SampleRing>> rings_;
  Duration take_interval_ = {};
  bool wakes_ = false;
};

}  // namespace alloy::pyroscope::ebpf
