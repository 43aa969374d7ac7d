// Says which functions of scripts the threads of interpreters run at the moments of samples.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <unordered_map>
#include <utility>

#include "base/mutex.h"
#include "components/pyroscope/ebpf/interpreter.h"
#include "components/pyroscope/ebpf/process_targets.h"

namespace alloy::pyroscope::ebpf {

// This class is thread-safe.
class ScriptStacks {
 public:
  explicit ScriptStacks(ScriptLanguages languages) : finder_(languages) {}

  void set_targets(const ProcessTargets& targets);
  // Finds out whether a process runs scripts.
  void identify(int pid);
  // Tells whether any process has run scripts lately.
  bool has_processes() const;

  // Reads the stack of a thread that stands where it was sampled.
  void look(const StackSample& sample);
  // Returns the stack that look() has found for the same sample. It has no frames if none was
  // found.
  ScriptStack take(const StackSample& sample);
  // Forgets the processes that haven't been sampled since the call before the last.
  void forget_unused();

 private:
  struct Process {
    std::atomic<bool> runs_scripts = false;
    uint64_t used = 0;
    Mutex mutex;
    bool is_identified GUARDED_BY(mutex) = false;
    uint64_t failures GUARDED_BY(mutex) = 0;  // After failed reads, retries get ever rarer.
    std::unique_ptr<Interpreter> interpreter GUARDED_BY(mutex);  // Null if there is no interpreter.
  };
  std::shared_ptr<Process> process_of(int pid);
  void identify(int pid, Process& process) REQUIRES(process.mutex);

  InterpreterFinder finder_;
  mutable Mutex mutex_;  // The mutex also guards `used` in each process.
  std::shared_ptr<const ProcessTargets> targets_ GUARDED_BY(mutex_) =
      std::make_shared<ProcessTargets>();
  std::unordered_map<int, std::shared_ptr<Process>> processes_ GUARDED_BY(mutex_);
  // The key is the thread id and the time of the sample.
  std::map<std::pair<int, uint64_t>, ScriptStack> stacks_ GUARDED_BY(mutex_);
  uint64_t round_ GUARDED_BY(mutex_) = 1;
};

}  // namespace alloy::pyroscope::ebpf
