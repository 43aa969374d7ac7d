// Profiles one process, one recording after another.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "base/clock.h"
#include "base/executor.h"
#include "base/log.h"
#include "base/mutex.h"
#include "components/pyroscope/java/arguments.h"
#include "components/pyroscope/java/async_profiler.h"
#include "components/pyroscope/java/recording_profiles.h"

namespace alloy::pyroscope::java {

struct ProcessStatus {
  int64_t total_bytes = 0;
  int64_t total_samples = 0;
  WallTime last_profiled{};
  WallTime last_error{};
  std::map<std::string, int64_t> last_bytes;  // The key is the name of the profile.
  std::string error;
  Target target;
};

class ProfiledProcess {
 public:
  struct Environment {
    ProfilesFanout& receivers;
    Counter& dropped;
    Clock& clock;
    Logger logger;
    AnyExecutor blocking;
    std::string version;  // The version of this program.
  };
  struct Settings {
    Target target;
    ProfilingArguments profiling;
    std::string folder;  // The folder for recordings, as the process sees it.
  };

  ProfiledProcess(Environment environment, AsyncProfiler profiler, int pid, Settings settings);

  // These methods are thread-safe. New settings apply from the next recording on.
  void update(Settings settings);
  void end() { stop_.request_stop(); }
  ProcessStatus status() const;
  int pid() const { return pid_; }
  // Tells whether the process still runs; another one may have got its id.
  bool is_alive() const;

  // Profiles until end() is called, a stop is requested, or the process has gone.
  static Task<> run(std::shared_ptr<ProfiledProcess> self, StopToken stop);

 private:
  Settings settings() const;
  Task<Result<std::string>> command(std::string folder, std::string options);
  Task<Result<>> record(Settings settings, StopToken ended);
  Result<> pass_on(std::string_view recording, const RecordingSpan& span, const Settings& settings);
  void note(const Error& error);
  void log_profiler_messages(const std::string& messages);

  const Environment environment_;
  const AsyncProfiler profiler_;
  const int pid_;
  const uint64_t started_;  // The process's start time, from start_time_of().
  StopSource stop_;
  std::string profiler_messages_;  // Only run() uses this.
  mutable Mutex mutex_;
  Settings settings_ GUARDED_BY(mutex_);
  ProcessStatus status_ GUARDED_BY(mutex_);
};

}  // namespace alloy::pyroscope::java
