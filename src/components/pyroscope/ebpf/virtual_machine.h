// A runtime that compiles functions while it runs, and keeps their frames on the processor's stack.
// The kernel's copy of the stack says what ran, so its threads needn't be interrupted.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "components/pyroscope/ebpf/native/stack_walk.h"
#include "components/pyroscope/ebpf/process_memory.h"
#include "components/pyroscope/ebpf/script_function.h"

namespace alloy::pyroscope::ebpf {

// A stack frame for which no executable file has an unwinding rule.
struct MachineFrame {
  Registers registers;
  Halt halt = Halt::call;
  CopiedStack stack = {};  // The stack's copy; empty if only the instruction is known.
  std::span<const MemoryRegion> regions = {};  // The caller owns the regions.
  uint64_t time = 0;                           // The time of the sample, in nanoseconds.

  // An address within the instruction that runs, which is the call if the frame waits for one.
  uint64_t running() const { return registers.instruction - (halt == Halt::call ? 1 : 0); }
};

// Only one thread at a time may use this class. All calls block briefly.
class VirtualMachine {
 public:
  virtual ~VirtualMachine() = default;
  // Says that the frames of another sample follow, so that memory is read anew.
  virtual void begin_sample() = 0;
  // Appends the functions that run in a frame, the innermost first: several if some were inlined,
  // none if it isn't known. Returns the caller's registers, unless the frame pointer leads to them.
  virtual std::optional<Registers> read(const MachineFrame& frame,
                                        std::vector<ScriptFrame>& functions) = 0;
  // Returns false once the process has ended or runs another program.
  virtual bool is_there() = 0;
};

}  // namespace alloy::pyroscope::ebpf
