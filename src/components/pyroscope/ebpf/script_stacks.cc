#include "components/pyroscope/ebpf/script_stacks.h"

#include <algorithm>
#include <bit>

namespace alloy::pyroscope::ebpf {
namespace {

// A limit is needed, because samples that the kernel has dropped leave their stacks behind.
constexpr size_t untaken_stacks_max = 10'000;

}  // namespace

void ScriptStacks::set_targets(const ProcessTargets& targets) {
  const MutexLock lock(mutex_);
  targets_ = std::make_shared<ProcessTargets>(targets);
  // Processes that weren't profiled may be targets now, so they are examined again.
  std::erase_if(processes_, [](const auto& each) { return !each.second->runs_scripts; });
}

std::shared_ptr<ScriptStacks::Process> ScriptStacks::process_of(int pid) {
  const MutexLock lock(mutex_);
  auto& process = processes_[pid];
  if (!process) process = std::make_shared<Process>();
  process->used = round_;
  return process;
}

void ScriptStacks::identify(int pid, Process& process) {
  const auto targets = [this] {
    const MutexLock lock(mutex_);
    return targets_;
  }();
  process.is_identified = true;
  process.interpreter = targets->find(pid) != nullptr ? finder_.find(pid) : nullptr;
  process.runs_scripts = process.interpreter != nullptr;
}

void ScriptStacks::identify(int pid) {
  const auto process = process_of(pid);
  const MutexLock lock(process->mutex);
  if (!process->is_identified) identify(pid, *process);
}

bool ScriptStacks::has_processes() const {
  const MutexLock lock(mutex_);
  return std::ranges::any_of(processes_,
                             [](const auto& each) { return each.second->runs_scripts.load(); });
}

void ScriptStacks::look(const StackSample& sample) {
  if (sample.pid <= 0) return;
  const auto process = process_of(sample.pid);
  ScriptStack stack;
  {
    const MutexLock lock(process->mutex);
    if (!process->is_identified) identify(sample.pid, *process);
    if (!process->interpreter) return;
    stack = process->interpreter->read(sample);
    // The process may have only just started, may run another program now, or may be unreadable.
    if (stack.frames.empty() && !process->interpreter->is_there())
      process->is_identified = !std::has_single_bit(++process->failures);
  }
  if (stack.frames.empty()) return;
  const MutexLock lock(mutex_);
  if (stacks_.size() >= untaken_stacks_max) stacks_.clear();
  stacks_.insert_or_assign({sample.thread, sample.time}, std::move(stack));
}

ScriptStack ScriptStacks::take(const StackSample& sample) {
  const MutexLock lock(mutex_);
  auto found = stacks_.extract({sample.thread, sample.time});
  return found.empty() ? ScriptStack() : std::move(found.mapped());
}

void ScriptStacks::forget_unused() {
  const MutexLock lock(mutex_);
  std::erase_if(processes_, [round = round_](const auto& each) {
    return !each.second->runs_scripts || each.second->used + 1 < round;
  });
  ++round_;
}

}  // namespace alloy::pyroscope::ebpf
