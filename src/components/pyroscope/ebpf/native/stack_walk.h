// Walks the stack of a program from a copy of its innermost part and the registers, as the kernel
// hands them over with a sample. Only for x86-64.
#pragma once

#include <cstdint>
#include <cstring>
#include <functional>
#include <optional>
#include <span>
#include <vector>

#include "components/pyroscope/ebpf/native/frame_rules.h"

namespace alloy::pyroscope::ebpf {

// The registers of a thread in user space, even if it is currently in the kernel.
struct Registers {
  uint64_t frame_pointer = 0;
  uint64_t stack_pointer = 0;
  uint64_t instruction = 0;
};

struct CopiedStack {
  uint64_t address = 0;         // The stack pointer, where the copy begins.
  std::span<const char> bytes;  // The caller owns the bytes.

  std::optional<uint64_t> word(uint64_t at) const {
    uint64_t value = 0;
    if (bytes.size() < sizeof value || at < address || at - address > bytes.size() - sizeof value)
      return std::nullopt;
    std::memcpy(&value, bytes.data() + (at - address), sizeof value);
    return value;
  }
};

enum class WalkEnd : uint8_t {
  outermost,  // The stack is complete.
  lost,       // There is no rule for a function, and its frame pointer leads nowhere.
};

struct StackWalk {
  WalkEnd end = WalkEnd::lost;
  Registers last = {};  // The registers in the last function that was found.
};

// Says why a function in the stack isn't running.
enum class Halt : uint8_t {
  call,       // It has called another function; its address is a return address.
  interrupt,  // It was interrupted at any instruction, so its frame may be incomplete.
};
// Returns the caller of a function that has no rule, or nothing to follow the frame pointer.
using FindCaller = std::function<std::optional<Registers>(const Registers&, Halt)>;

// Appends the current instruction's address and each caller's return address. `find` returns the
// unwind rule for an address.
StackWalk walk_stack(Registers registers, const CopiedStack& stack,
                     const std::function<FrameRule(uint64_t)>& find,
                     std::vector<uint64_t>& addresses, const FindCaller& find_caller = {});

}  // namespace alloy::pyroscope::ebpf
