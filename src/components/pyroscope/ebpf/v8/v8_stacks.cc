#include "components/pyroscope/ebpf/v8/v8_stacks.h"

namespace alloy::pyroscope::ebpf {
namespace {

constexpr size_t v8_interpreter_returns_max = 64;

// The distance of each stack slot below the frame pointer, in bytes. Optimised frames have only the
// first two slots.
enum class V8Slot : uint8_t {
  context = 8,  // Frames that aren't a function's have a number instead of a context.
  closure = 16,
  bytecode = 32,
  offset = 40,  // The bytecode offset; in baseline code, the feedback data.
  feedback = 48,
};

// Returns 0 if the word wasn't copied.
uint64_t v8_slot(const MachineFrame& frame, V8Slot slot) {
  return frame.stack.word(frame.registers.frame_pointer - static_cast<uint64_t>(slot)).value_or(0);
}

// Returns the caller's registers for code without a stack frame that has pushed `pushed` words.
Registers v8_frameless_caller(const MachineFrame& frame, uint64_t pushed) {
  const uint64_t at = frame.registers.stack_pointer + pushed * sizeof(uint64_t);
  return {.frame_pointer = frame.registers.frame_pointer,
          .stack_pointer = at + sizeof(uint64_t),
          .instruction = frame.stack.word(at).value_or(0)};
}

}  // namespace

bool V8Stacks::is_there() {
  heap_.memory().forget();
  return heap_.memory().record<uint32_t>(heap_.layout().version_address) != 0;
}

const V8Code* V8Stacks::code_at(const MachineFrame& frame, uint64_t address) {
  const MemoryRegion* region = region_at(frame.regions, address);
  // The region of a running instruction may be too new to be known.
  if (region == nullptr ? address != frame.running() : region->inode != 0) return nullptr;
  return code_.find(address, frame.time);
}

uint64_t V8Stacks::bytecode_of(uint64_t shared) {
  const V8Layout& layout = heap_.layout();
  if (heap_.type_of(shared) != layout.shared_type) return 0;
  const uint64_t data = heap_.field(shared, 8);
  return heap_.type_of(data) == layout.code_type ? heap_.field(data, layout.code_origin) : data;
}

uint64_t V8Stacks::shared_in(const MachineFrame& frame) {
  return heap_.field(v8_slot(frame, V8Slot::closure), heap_.layout().closure_shared);
}

bool V8Stacks::is_of_another(const MachineFrame& frame, const V8Code& code) {
  const auto context = frame.stack.word(frame.registers.frame_pointer - sizeof(uint64_t));
  if (context && !V8Heap::is_object(*context)) return true;
  if (code.bytecode != 0) return context && v8_slot(frame, V8Slot::bytecode) != code.bytecode;
  const uint64_t shared = shared_in(frame);
  return shared != code.shared && heap_.type_of(shared) == heap_.layout().shared_type;
}

std::shared_ptr<const V8Stacks::Bytecode> V8Stacks::find_bytecode(const MachineFrame& frame,
                                                                  uint64_t bytecode) {
  constexpr size_t header_bytes = 48;
  const auto identify = [&] { return heap_.fields(bytecode, 0, header_bytes); };
  return bytecodes_.find(bytecode, frame.time, identify, [&]() -> std::shared_ptr<Bytecode> {
    // A function's feedback vector keeps its address, while the GC moves young closures.
    constexpr uint64_t feedback_shared = 24;
    for (const uint64_t shared :
         {shared_in(frame), heap_.field(v8_slot(frame, V8Slot::offset), feedback_shared),
          heap_.field(v8_slot(frame, V8Slot::feedback), feedback_shared)}) {
      if (bytecode_of(shared) != bytecode) continue;
      auto function = functions_.find(shared, frame.time);
      if (!function) break;
      const uint64_t table = heap_.field(bytecode, heap_.layout().bytecode_positions);
      return std::make_shared<Bytecode>(
          std::move(function),
          read_v8_positions(heap_.bytes_of(table), heap_.layout().position_flags));
    }
    return nullptr;
  });
}

void V8Stacks::add_unoptimised(const MachineFrame& frame, uint64_t bytecode, int64_t offset,
                               std::vector<ScriptFrame>& functions) {
  if (const auto known = find_bytecode(frame, bytecode))
    functions.push_back(
        {known->function, V8Position{known->positions.at(offset).value_or(0)}.character()});
}

std::optional<Registers> V8Stacks::read_generated(const MachineFrame& frame, const V8Code& code,
                                                  std::vector<ScriptFrame>& functions) {
  if (code.function) {
    code.add_functions(frame.running(), functions);
  } else if (code.bytecode != 0) {
    const auto offset = code.origins.at(static_cast<int64_t>(frame.running() - code.begin));
    add_unoptimised(frame, code.bytecode, offset ? static_cast<int64_t>(*offset) : -1, functions);
  } else {
    functions.push_back({other_code_});
    return std::nullopt;
  }
  if (frame.halt == Halt::call || !is_of_another(frame, code)) return std::nullopt;
  // The function has not set up its frame yet, or has left it already.
  const bool has_pushed =
      frame.stack.word(frame.registers.stack_pointer) == frame.registers.frame_pointer;
  const Registers caller = v8_frameless_caller(frame, has_pushed ? 1 : 0);
  if (region_at(frame.regions, caller.instruction) == nullptr) return std::nullopt;
  return caller;
}

// The frame of a built-in function may contain the leftovers of an interpreted one. So a frame
// counts as interpreted if its closure has its bytecode, or if it waits where such a frame has
// waited.
std::optional<Registers> V8Stacks::read_built_in(const MachineFrame& frame,
                                                 std::vector<ScriptFrame>& functions) {
  if (!V8Heap::is_object(v8_slot(frame, V8Slot::context))) return std::nullopt;
  const Registers caller = v8_frameless_caller(frame, 0);
  if (frame.halt == Halt::interrupt) {
    // Many built-in functions have no frame, so that the frame pointer is their caller's.
    const V8Code* code = code_at(frame, caller.instruction);
    if (code != nullptr && !is_of_another(frame, *code)) return caller;
  }
  const uint64_t bytecode = v8_slot(frame, V8Slot::bytecode);
  const uint64_t offset = v8_slot(frame, V8Slot::offset);
  if (!V8Heap::is_object(bytecode) || !V8Heap::is_integer(offset)) return std::nullopt;
  if (!interpreter_returns_.contains(frame.registers.instruction)) {
    const uint64_t shared = shared_in(frame);
    if (bytecode_of(shared) != bytecode) {
      const bool has_moved = heap_.type_of(shared) != heap_.layout().shared_type;
      const bool is_called = frame.halt == Halt::interrupt && has_moved &&
                             interpreter_returns_.contains(caller.instruction);
      return is_called ? std::optional(caller) : std::nullopt;
    }
    if (frame.halt == Halt::call && interpreter_returns_.size() < v8_interpreter_returns_max)
      interpreter_returns_.insert(frame.registers.instruction);
  }
  // V8's stored offset counts from the tagged pointer to the bytecode array.
  add_unoptimised(frame, bytecode,
                  int64_t{V8Heap::integer(offset)} + 1 - heap_.layout().bytecode_data, functions);
  return std::nullopt;
}

std::optional<Registers> V8Stacks::read(const MachineFrame& frame,
                                        std::vector<ScriptFrame>& functions) {
  const V8Code* code = code_at(frame, frame.running());
  return code != nullptr ? read_generated(frame, *code, functions)
                         : read_built_in(frame, functions);
}

}  // namespace alloy::pyroscope::ebpf
