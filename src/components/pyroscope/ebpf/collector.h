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

// Returns the languages whose scripts have to be looked at while they stand still.
ScriptLanguages script_languages_of(const Arguments& arguments);

struct ProcessProfile {
  enum class Kind : uint8_t { running, waiting };
  LabelSet labels;  // The labels of the process's target.
  Kind kind = Kind::running;
  std::string encoded;
  uint64_t samples = 0;

  // Those that it is passed on with. `version` is that of this program, and has to outlive them.
  std::vector<Label> passed_labels(std::string_view version) const;
};

// Used by one thread at a time; everything blocks.
class Collector {
 public:
  explicit Collector(const Arguments& arguments);

  // From now on. Processes that are no target any more are profiled up to the next finish().
  void set_targets(ProcessTargets targets);
  // To be shown the samples before they are added, by any thread.
  ScriptStacks& scripts() { return scripts_; }
  void add(const StackSample& sample);
  // For threads that stop: they wait until they are resumed, which must be told for all threads.
  void add_waiting(const StackSample& sample);
  void resume(std::vector<ResumedThread> resumed);
  // For when it wasn't told.
  void forget_waiting() { waiting_.clear(); }
  // Returns the profiles of all samples since the last call. As that takes its time, it calls
  // `meanwhile` now and then, which may add further samples.
  std::vector<ProcessProfile> finish(WallTime started, Duration duration,
                                     const std::function<void()>& meanwhile = {});

 private:
  struct Stack {
    std::vector<uint64_t> addresses;
    std::string thread_name;  // If it is shown.
    bool operator==(const Stack&) const = default;
  };
  struct StackHash {
    size_t operator()(const Stack& stack) const;
  };
  using Stacks = std::unordered_map<Stack, int64_t, StackHash>;
  struct Process {
    LabelSet labels;           // Empty: it isn't profiled.
    ProgramCode code;          // While it was there.
    Symbolizer::Process seen;  // The same once its profile is made.
    ScriptPlaces places;
    Stacks stacks;   // How often they ran.
    Stacks waiting;  // How long they waited, in nanoseconds.
  };
  struct Waiting {
    int pid = 0;
    uint64_t since = 0;
    Stack stack = {};
    ScriptStack script = {};  // Joins the stack in the end: profiles number places anew.
  };
  // Null if it isn't profiled.
  Process* process_of(int pid);
  // The functions of `script` aren't part of it yet.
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
  std::vector<ResumedThread> resumed_;             // Those that were told last.
};

}  // namespace alloy::pyroscope::ebpf
