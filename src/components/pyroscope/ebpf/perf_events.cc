#include "components/pyroscope/ebpf/perf_events.h"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <linux/perf_event.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <fmt/format.h>

#include "base/file.h"
#include "base/text.h"

namespace alloy::pyroscope::ebpf {
namespace {

// This much of a stack is copied, if the buffer still holds the samples of `filling_time_min`. Java
// has no frame pointers that would lead on from the end of the copy.
constexpr size_t stack_bytes_max = 48 << 10;
constexpr Duration filling_time_min = 250ms;
// Less stack is copied for waiting threads, since the number of their samples is unpredictable.
constexpr size_t waiting_stack_bytes = 4 << 10;
// The expected context switches per second and CPU; the buffer has room for twice as many. Each has
// one record for the thread that stops, and one for the thread that resumes.
constexpr size_t stops_per_second = 20'000;
constexpr size_t stop_bytes = 2 * 32;
constexpr Duration take_interval_min = 10ms;  // Polling more often would cost too much time.
// The size of a sample without the stack copy. The kernel follows at most 127 frames.
constexpr size_t frames_bytes_max = 1100;
#ifdef __x86_64__
constexpr bool has_stack_walk = true;
// The mask for `struct Registers`, in order.
constexpr uint64_t registers = 1 << 6 | 1 << 7 | 1 << 8;
#else
constexpr bool has_stack_walk = false;
constexpr uint64_t registers = 0;
#endif

std::string why_not(int error) {
  if (error != EACCES && error != EPERM) return std::strerror(error);
  return fmt::format(
      "{}: this needs root, or the capabilities PERFMON and SYS_PTRACE "
      "(kernel.perf_event_paranoid is {})",
      std::strerror(error),
      trim(read_file("/proc/sys/kernel/perf_event_paranoid").value_or("unknown")));
}

// Beyond kernel.perf_event_mlock_kb, the memory counts as locked by this process.
std::string why_not_mapped(int error, size_t cpus) {
  if (error != EPERM) return std::strerror(error);
  return fmt::format(
      "{}: this needs root, the capability IPC_LOCK, or a limit of locked memory (ulimit -l) of "
      "{} KiB",
      std::strerror(error), cpus * SampleRing::memory_bytes() >> 10);
}

perf_event_attr attributes_for(const PerfEvents::Options& options) {
  perf_event_attr attributes = {};
  attributes.size = sizeof attributes;
  attributes.type = PERF_TYPE_SOFTWARE;
  attributes.sample_type = PERF_SAMPLE_TID | PERF_SAMPLE_TIME | PERF_SAMPLE_CALLCHAIN;
  size_t stack_bytes = waiting_stack_bytes;
  if (options.stops_per_sample > 0) {
    attributes.config = PERF_COUNT_SW_CONTEXT_SWITCHES;
    attributes.sample_period = options.stops_per_sample;
    attributes.context_switch = 1;
    attributes.sample_id_all = 1;  // Puts the thread and the time into each record.
  } else {
    attributes.config = PERF_COUNT_SW_CPU_CLOCK;
    attributes.freq = 1;
    attributes.sample_freq = options.samples_per_second;
    const uint64_t per_filling = options.samples_per_second / (1s / filling_time_min) + 1;
    const size_t sample_bytes = SampleRing::data_bytes() / per_filling;
    stack_bytes =
        sample_bytes > 2 * frames_bytes_max
            ? std::min(stack_bytes_max, (sample_bytes - frames_bytes_max) /
                                            SampleRing::record_unit * SampleRing::record_unit)
            : 0;
  }
  if (has_stack_walk && stack_bytes > 0) {
    attributes.sample_type |= PERF_SAMPLE_REGS_USER | PERF_SAMPLE_STACK_USER;
    attributes.sample_regs_user = registers;
    attributes.sample_stack_user = static_cast<uint32_t>(stack_bytes);
  }
  attributes.exclude_callchain_kernel = options.with_kernel ? 0 : 1;
  attributes.exclude_idle = 1;
  if (options.wakes) {
    attributes.wakeup_events = 1;
  } else {  // Nobody waits for single samples; they are polled periodically.
    attributes.watermark = 1;
    attributes.wakeup_watermark = static_cast<uint32_t>(SampleRing::data_bytes());
  }
  return attributes;
}

}  // namespace

Result<std::unique_ptr<PerfEvents>> PerfEvents::open(const Options& options) {
  perf_event_attr attributes = attributes_for(options);
  std::unique_ptr<PerfEvents> events(new PerfEvents);
  events->wakes_ = options.wakes;
  // The buffer is read after half of the time that the events need to fill it.
  const size_t sample_bytes = frames_bytes_max + attributes.sample_stack_user;
  const size_t bytes_per_second =
      options.stops_per_sample > 0
          ? stops_per_second * (stop_bytes + sample_bytes / options.stops_per_sample)
          : sample_bytes * options.samples_per_second;
  events->take_interval_ = std::max<Duration>(
      Duration(1s) * SampleRing::data_bytes() / (2 * bytes_per_second), take_interval_min);
  const long cpus = ::sysconf(_SC_NPROCESSORS_CONF);
  for (int cpu = 0; cpu < cpus; ++cpu) {
    const auto descriptor = static_cast<int>(
        ::syscall(SYS_perf_event_open, &attributes, -1, cpu, -1, PERF_FLAG_FD_CLOEXEC));
    if (descriptor < 0 && errno == ENODEV) continue;  // The CPU is offline.
    if (descriptor < 0) return fail(fmt::format("perf_event_open: {}", why_not(errno)));
    events->rings_.push_back(std::make_unique<SampleRing>(cpu, descriptor));
    if (const int error = events->rings_.back()->map(); error != 0) {
      const std::string why = why_not_mapped(error, static_cast<size_t>(cpus));
      return fail("mmap of perf events: " + why);
    }
  }
  return events;
}

uint64_t PerfEvents::take(const std::function<void(const StackSample&)>& visit,
                          std::vector<ResumedThread>* resumed) {
  uint64_t lost = 0;
  for (const auto& ring : rings_) lost += ring->take(visit, resumed);
  return lost;
}

}  // namespace alloy::pyroscope::ebpf
