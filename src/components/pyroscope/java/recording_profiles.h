// The profiles that a recording of async-profiler holds: CPU time, allocations, waiting.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "base/error.h"

namespace alloy::pyroscope::java {

struct RecordedProfile {
  std::string_view name;  // One of "process_cpu", "memory", "mutex", "block" and "wall".
  std::string encoded;
  size_t samples = 0;
  std::string event;  // The event that was sampled: "itimer", "cpu", "wall".
};

struct RecordingSpan {
  WallTime started;
  Duration duration;
  // The rate and the event apply if the recording doesn't state its own settings.
  int64_t sample_rate = 100;  // Samples per second of CPU time.
  std::string event = {};
  bool is_per_thread = false;  // The name of the thread becomes the outermost frame.
};

// Returns the profiles that have samples.
Result<std::vector<RecordedProfile>> read_profiles(std::string_view recording,
                                                   const RecordingSpan& span);

// Classes that are made at run time have numbers in their names, which would make each a function
// of its own: "$$Lambda$14+0x1" becomes "$$Lambda".
std::string steady_class_name(std::string_view name);

}  // namespace alloy::pyroscope::java
