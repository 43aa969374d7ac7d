// Adds up samples, and makes a profile of each process of them.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <unordered_map>
#include <vector>

#include "base/clock.h"
#include "components/pyroscope/ebpf/arguments.h"
#include "components/pyroscope/ebpf/native/symbolizer.h"
#include "components/pyroscope/ebpf/perf_events.h"
#include "components/pyroscope/ebpf/process_targets.h"
#include "components/pyroscope/ebpf/program_stacks.h"
#include "components/pyroscope/ebpf/sampled_frames.h"
#include "components/pyroscope/ebpf/script_places.h"
#include "components/pyroscope/ebpf/script_stacks.h"
#include "components/pyroscope/shared/stack_profile.h"

namespace alloy::pyroscope::ebpf {

// Returns the languages whose stacks must be read while the sampled thread is paused.
ScriptLanguages script_languages_of(const Arguments& arguments);

struct ProcessProfile {
  enum class Kind : uint8_t { running, waiting };
  LabelSet labels;  // The labels of the process's target.
  Kind kind = Kind::running;
  std::string encoded;
  uint64_t samples = 0;

  // Returns the labels to send the profile with. `version`, that of this program, must outlive
  // them.
  std::vector<Label> passed_labels(std::string_view version) const;
};

// Only one thread at a time may use this class, and all calls block.
class Collector {
 public:
  explicit Collector(const Arguments& arguments);

  // Sets the targets. Processes that are no longer targets are profiled until the next finish().
  void set_targets(ProcessTargets targets);
  // Each sample must go to the returned object before it goes to add(). It is thread-safe.
  ScriptStacks& scripts() { return scripts_; }
  void add(const StackSample& sample);
  // Adds a thread that goes off the CPU. Its sample waits for resume(), which must get all threads.
  void add_waiting(const StackSample& sample);
  void resume(std::vector<ResumedThread> resumed);
  // Forgets the waiting threads, for when reports of resumed threads were lost.
  void forget_waiting() { waiting_.clear(); }
  // Returns the profiles of all samples since the last call. As that takes its time, it calls
  // `meanwhile` now and then, which may add further samples.
  std::vector<ProcessProfile> finish(WallTime started, Duration duration,
                                     const std::function<void()>& meanwhile = {});

 private:
  struct Stack {
    std::vector<uint64_t> addresses;
    std::string thread_name;  // Only set if thread names are shown.
    bool operator==(const Stack&) const = default;
  };
  struct StackHash {
    size_t operator()(const Stack& stack) const;
  };
  using Stacks = std::unordered_map<Stack, int64_t, StackHash>;
  struct Process {
    LabelSet labels;           // Empty if the process isn't profiled.
    ProgramCode code;          // Read while the process was alive.
    Symbolizer::Process seen;  // The process's code at the time the profile is made.
    ScriptPlaces places;
    Stacks stacks;   // The number of samples per stack.
    Stacks waiting;  // The waiting time per stack, in nanoseconds.
  };
  struct Waiting {
    int pid = 0;
    uint64_t since = 0;
    Stack stack = {};
    ScriptStack script = {};  // Merged into `stack` last, as each profile renumbers script lines.
  };
  // Returns null if the process isn't profiled.
  Process* process_of(int pid);
  // Returns the sample's stack, which doesn't contain the functions of `script` yet.
  Stack stack_of(const StackSample& sample, ScriptStack& script, Process& process);
  void find_names(int pid, Process& process);
  uint64_t locate(const Process& process, FrameKind kind, uint64_t address, StackProfile& profile);
  ProcessProfile make_profile(int pid, const Process& process, ProcessProfile::Kind kind,
                              WallTime started, Duration duration);

  const Arguments arguments_;
  Symbolizer symbolizer_;
  ProgramStacks programs_;
  ScriptStacks scripts_;
  ProcessTargets targets_;
  std::map<int, Process> processes_;
  std::unordered_multimap<int, Waiting> waiting_;  // The key is the thread.
  std::vector<ResumedThread> resumed_;             // The threads of the last call of resume().
};

}  // namespace alloy::pyroscope::ebpf
