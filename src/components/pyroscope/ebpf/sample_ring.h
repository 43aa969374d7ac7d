// The samples of one CPU, as the kernel leaves them in memory that it shares with this process
// (perf_event_open(2), "MMAP layout").
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <vector>

#include "base/error.h"
#include "components/pyroscope/ebpf/native/stack_walk.h"

namespace alloy::pyroscope::ebpf {

struct StackSample {
  int pid = 0;
  int thread = 0;
  uint64_t time = 0;  // In nanoseconds, by a clock of the kernel.
  // The addresses, innermost first, with a marker between the kernel's and the program's. The
  // program's part follows frame pointers, which not all programs have.
  std::span<const uint64_t> addresses;
  std::optional<Registers> registers;  // The program's registers in user space.
  CopiedStack stack;
};

// The event of a thread being scheduled back onto a CPU.
struct ResumedThread {
  int thread = 0;
  uint64_t time = 0;
};

// Markers in a stack before the addresses of the kernel and of the program.
inline constexpr uint64_t kernel_marker = static_cast<uint64_t>(-128);
inline constexpr uint64_t user_marker = static_cast<uint64_t>(-512);
// This marker, which the kernel doesn't use, precedes the numbers of script lines.
inline constexpr uint64_t script_marker = static_cast<uint64_t>(-1);
// Our own marker before the interpreter's callers, whose first address is a return address.
inline constexpr uint64_t caller_marker = static_cast<uint64_t>(-2);
// Our own marker for a virtual machine's frame, until its functions replace the marker.
inline constexpr uint64_t machine_marker = static_cast<uint64_t>(-3);
// Values from here on are markers in a stack trace, not addresses.
inline constexpr uint64_t marker_min = static_cast<uint64_t>(-4095);

// Parses a record of the kernel. Returns false if it isn't a sample. `record` is the aligned data
// after the header.
bool read_sample(std::span<const char> record, StackSample& sample);

// A ring buffer of samples. One thread consumes them, and another may inspect them before that.
class SampleRing {
 public:
  // The size of every record is a multiple of this number.
  static constexpr size_t record_unit = 8;

  // `descriptor` is that of the event, which this object closes.
  SampleRing(int cpu, int descriptor) : cpu_(cpu), descriptor_(descriptor) {}
  ~SampleRing();
  SampleRing(const SampleRing&) = delete;
  SampleRing& operator=(const SampleRing&) = delete;
  // Returns the number of the error, or 0.
  int map();

  int cpu() const { return cpu_; }
  int descriptor() const { return descriptor_; }

  // Passes on the samples since the last call. Returns how many were lost because they weren't read
  // in time. `resumed` gets the threads that run again, if waiting threads are sampled.
  uint64_t take(const std::function<void(const StackSample&)>& visit,
                std::vector<ResumedThread>* resumed);

  // Until end_looking(), take() only returns samples that look() has visited, unless look() lags.
  void begin_looking();
  void end_looking() { is_looked_at_ = false; }
  // Visits the samples that have arrived since the last call, without their stack copies.
  void look(const std::function<void(const StackSample&)>& visit);

  static size_t data_bytes();
  static size_t memory_bytes();

 private:
  // Returns the position up to which samples may be taken.
  uint64_t end_of_taking(uint64_t head) const;
  // Copies a part that may begin at the end of the memory, and end at its front.
  void copy(uint64_t position, size_t size, std::vector<uint64_t>& words) const;

  const int cpu_;
  const int descriptor_;
  void* memory_ = nullptr;
  std::vector<uint64_t> taken_record_;
  std::vector<uint64_t> seen_record_;
  std::atomic<bool> is_looked_at_ = false;
  std::atomic<uint64_t> seen_ = 0;  // The position up to which samples were looked at.
};

}  // namespace alloy::pyroscope::ebpf
