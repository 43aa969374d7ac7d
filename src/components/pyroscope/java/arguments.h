// The arguments of pyroscope.java.
#pragma once

#include <string>
#include <vector>

#include "schema/fields.h"
#include "signals/profiles_receiver.h"
#include "signals/targets.h"

namespace alloy::pyroscope::java {

struct ProfilingArguments {
  Duration interval = 1min;
  int64_t sample_rate = 100;
  std::string alloc = "512k";
  std::string lock = "10ms";
  bool cpu = true;
  std::string event = "itimer";
  bool per_thread = false;
  std::string log_level = "INFO";
  bool quiet = false;
  std::vector<std::string> custom_arguments;
  bool tlab = false;

  static constexpr auto schema() {
    using T = ProfilingArguments;
    return fields(
        optional<&T::interval>("interval", "Duration of each profile."),
        optional<&T::sample_rate>("sample_rate", "Samples per second of CPU time."),
        optional<&T::alloc>(
            "alloc", "Number of allocated bytes between samples; empty disables this profile."),
        optional<&T::lock>("lock",
                           "Minimum duration of a wait for a lock; empty disables this profile."),
        optional<&T::cpu>("cpu", "Whether to profile CPU time."),
        optional<&T::event>("event", "Event to sample: itimer, cpu, wall or ctimer."),
        optional<&T::per_thread>("per_thread",
                                 "Whether each stack begins with the name of its thread."),
        optional<&T::log_level>("log_level", "Log level of async-profiler."),
        optional<&T::quiet>("quiet", "Whether to omit log messages about each profile."),
        optional<&T::custom_arguments>(
            "custom_arguments", "Arguments for async-profiler; they replace all other settings."),
        optional<&T::tlab>("tlab", "Whether to sample only allocations of thread-local buffers."));
  }
  // Returns the options of async-profiler without the file and the process.
  std::vector<std::string> command() const;
  bool is_per_thread() const;
};

struct Arguments {
  TargetList targets;
  std::vector<ProfilesReceiverPointer> forward_to;
  std::string tmp_dir = "/tmp";
  ProfilingArguments profiling;
  std::string dist;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        required<&T::targets>("targets",
                              "Processes to profile, identified by the label __process_pid__."),
        required<&T::forward_to>("forward_to", "Components that receive the profiles."),
        optional<&T::tmp_dir>("tmp_dir", "Folder in which processes store their recordings."),
        block<&T::profiling>("profiling_config", "What to profile."),
        optional<&T::dist>("dist", "Path of an unpacked release of async-profiler."));
  }
  Result<> validate();
};

}  // namespace alloy::pyroscope::java
