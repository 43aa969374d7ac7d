// The JavaScript functions in the frames of V8, the virtual machine of Node.js. Frames are read a
// moment after their sample, when the closures in them may have moved. So a function is known by
// its code, which hardly ever moves, and a closure counts only if it agrees with the code.
#pragma once

#include <cstdint>
#include <memory>
#include <unordered_set>

#include "components/pyroscope/ebpf/v8/v8_code.h"
#include "components/pyroscope/ebpf/virtual_machine.h"

namespace alloy::pyroscope::ebpf {

class V8Stacks final : public VirtualMachine {
 public:
  V8Stacks(V8Layout layout, RemoteMemory memory) : heap_(std::move(layout), std::move(memory)) {}
  V8Stacks(const V8Stacks&) = delete;
  V8Stacks& operator=(const V8Stacks&) = delete;

  void begin_sample() override { heap_.memory().forget(); }
  std::optional<Registers> read(const MachineFrame& frame,
                                std::vector<ScriptFrame>& functions) override;
  bool is_there() override;

 private:
  struct Bytecode {
    std::shared_ptr<const ScriptFunction> function;
    OffsetTable positions;
  };
  // Returns the V8 code at an address, or null if the address lies in a mapped file.
  const V8Code* code_at(const MachineFrame& frame, uint64_t address);
  // Returns 0 unless the value is the shared part of a function that has bytecode.
  uint64_t bytecode_of(uint64_t shared);
  // Returns the SharedFunctionInfo of the frame's closure, which is garbage if the closure has
  // moved.
  uint64_t shared_in(const MachineFrame& frame);
  // Tells whether the frame pointer certainly belongs to another function than this code.
  bool is_of_another(const MachineFrame& frame, const V8Code& code);
  // Returns null if nothing in the frame leads to the function of the bytecode.
  std::shared_ptr<const Bytecode> find_bytecode(const MachineFrame& frame, uint64_t bytecode);
  // Appends the function of the bytecode, if it is found. `offset` is negative if unknown.
  void add_unoptimised(const MachineFrame& frame, uint64_t bytecode, int64_t offset,
                       std::vector<ScriptFrame>& functions);
  // These two do what read() does, for generated code and for the code that V8 comes with.
  std::optional<Registers> read_generated(const MachineFrame& frame, const V8Code& code,
                                          std::vector<ScriptFrame>& functions);
  std::optional<Registers> read_built_in(const MachineFrame& frame,
                                         std::vector<ScriptFrame>& functions);

  V8Heap heap_;
  V8Functions functions_{heap_};
  V8CodeSpace code_{heap_, functions_};
  AddressCache<Bytecode> bytecodes_{Trust::lasting};
  const std::shared_ptr<const ScriptFunction> other_code_ =
      std::make_shared<OneLine>("<regular expression or stub>", "", 0);
  // The places in the interpreter that calls were seen to return to.
  std::unordered_set<uint64_t> interpreter_returns_;
};

}  // namespace alloy::pyroscope::ebpf
