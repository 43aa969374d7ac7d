#include "components/pyroscope/ebpf/native/stack_walk.h"

namespace alloy::pyroscope::ebpf {
namespace {

using Base = FrameRule::Base;

constexpr size_t frames_max = 512;
constexpr uint64_t word_bytes = 8;

uint64_t moved(uint64_t address, int32_t offset) {
  return address + static_cast<uint64_t>(int64_t{offset});
}

std::optional<uint64_t> base_of(const FrameRule& rule, const Registers& now,
                                const CopiedStack& stack) {
  switch (rule.base) {
    case Base::stack_pointer:
      return moved(now.stack_pointer, rule.base_offset);
    case Base::frame_pointer:
      return moved(now.frame_pointer, rule.base_offset);
    case Base::at_stack_pointer:
      return stack.word(moved(now.stack_pointer, rule.base_offset));
    case Base::at_frame_pointer:
      return stack.word(moved(now.frame_pointer, rule.base_offset));
    case Base::jump_table:
      return now.stack_pointer + (static_cast<int32_t>(now.instruction & 15) >= rule.base_offset
                                      ? 2 * word_bytes
                                      : word_bytes);
    default:
      return std::nullopt;
  }
}

// The kernel has saved the registers on the stack, in the order of `struct sigcontext`.
std::optional<Registers> before_signal(const Registers& now, const CopiedStack& stack) {
  constexpr uint64_t registers_at = 40;
  const auto read = [&](uint64_t index) {
    return stack.word(now.stack_pointer + registers_at + index * word_bytes);
  };
  const auto frame_pointer = read(10);
  const auto stack_pointer = read(15);
  const auto instruction = read(16);
  if (!frame_pointer || !stack_pointer || !instruction) return std::nullopt;
  return Registers{*frame_pointer, *stack_pointer, *instruction};
}

std::optional<Registers> caller_of(const Registers& now, const FrameRule& rule,
                                   const CopiedStack& stack) {
  if (rule.base == Base::signal) return before_signal(now, stack);
  FrameRule used = rule;
  // Code that a compiler made at run time has no rules, but mostly frame pointers.
  if (rule.base == Base::unknown) {
    used = {.base = Base::frame_pointer,
            .frame_pointer = FrameRule::FramePointer::at_base,
            .base_offset = 2 * word_bytes,
            .saved_offset = -2 * static_cast<int32_t>(word_bytes)};
  }
  const auto base = base_of(used, now, stack);
  if (!base || *base <= now.stack_pointer) return std::nullopt;
  const auto instruction = stack.word(*base - word_bytes);
  std::optional<uint64_t> frame_pointer = now.frame_pointer;
  if (used.frame_pointer != FrameRule::FramePointer::kept) {
    const bool is_at_base = used.frame_pointer == FrameRule::FramePointer::at_base;
    frame_pointer = stack.word(moved(is_at_base ? *base : now.frame_pointer, used.saved_offset));
  }
  if (!instruction) return std::nullopt;
  return Registers{frame_pointer.value_or(0), *base, *instruction};
}

}  // namespace

StackWalk walk_stack(Registers registers, const CopiedStack& stack,
                     const std::function<FrameRule(uint64_t)>& find,
                     std::vector<uint64_t>& addresses, const FindCaller& find_caller) {
  Halt halt = Halt::interrupt;
  for (size_t frames = 1;; ++frames) {
    addresses.push_back(registers.instruction);
    // A return address follows its call, so it may already lie in the next function.
    const FrameRule rule = find(registers.instruction - (halt == Halt::call ? 1 : 0));
    if (rule.base == Base::outermost) return {WalkEnd::outermost, registers};
    std::optional<Registers> caller;
    if (rule.base == Base::unknown && find_caller) caller = find_caller(registers, halt);
    if (!caller) caller = caller_of(registers, rule, stack);
    if (!caller || frames == frames_max) return {WalkEnd::lost, registers};
    if (caller->instruction == 0) return {WalkEnd::outermost, registers};
    registers = *caller;
    halt = rule.base == Base::signal ? Halt::interrupt : Halt::call;
  }
}

}  // namespace alloy::pyroscope::ebpf
