// Finds the callers in the program's part of a sample, in the best way that its code allows: by the
// rules in files, by asking a virtual machine, or by frame pointers.
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "components/pyroscope/ebpf/interpreter.h"
#include "components/pyroscope/ebpf/native/frame_rule_cache.h"
#include "components/pyroscope/ebpf/virtual_machines.h"

namespace alloy::pyroscope::ebpf {

// Holds what is known about the code of a process.
struct ProgramCode {
  int pid = 0;
  std::vector<MemoryRegion> regions;
  std::shared_ptr<VirtualMachine> machine;  // Null if the process runs no virtual machine.
  uint64_t unknown_addresses = 0;           // Counts the addresses that lay in none of the regions.
};

// Only one thread at a time may use this class, and all calls block.
class ProgramStacks {
 public:
  explicit ProgramStacks(VirtualMachines::Enabled machines) : machines_(machines) {}

  // Reads which code a process currently has loaded.
  ProgramCode code_of(int pid);
  // Returns the stack of a sample as sampled_frames.h describes it. `script` is what an interpreter
  // ran, if anything; otherwise it gets the functions of a virtual machine.
  std::vector<uint64_t> addresses_of(const StackSample& sample, ProgramCode& code,
                                     ScriptStack& script);
  // Frees the cached data that hasn't been used since the call before the last.
  void forget_unused();

 private:
  const MemoryRegion* region_of(ProgramCode& code, uint64_t address);
  // Appends the callers found by unwinding the stack copy. False if frame pointers may find more.
  bool walk(const StackSample& sample, std::span<const uint64_t> by_frame_pointers,
            ProgramCode& code, ScriptStack& script, std::vector<uint64_t>& addresses);

  FrameRuleCache frame_rules_;
  VirtualMachines machines_;
};

}  // namespace alloy::pyroscope::ebpf
