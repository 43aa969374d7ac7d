// Finds the machine code that V8 has generated around an address, and what it was made from.
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "components/pyroscope/ebpf/code_cache.h"
#include "components/pyroscope/ebpf/v8/v8_functions.h"
#include "components/pyroscope/ebpf/v8/v8_positions.h"

namespace alloy::pyroscope::ebpf {

// Code that is neither baseline nor optimised, such as that of a regular expression, has neither
// bytecode nor a function.
struct V8Code : CodeRange {
  struct InlinedCall {
    V8Position position;  // The source position of the call.
    std::shared_ptr<const ScriptFunction> function;
  };
  uint64_t bytecode = 0;  // The bytecode's address; only set for baseline code.
  // Maps machine code to bytecode offsets (baseline code) or source positions (optimised code).
  OffsetTable origins;
  // The following members are only set for optimised code.
  uint64_t shared = 0;
  std::shared_ptr<const ScriptFunction> function;
  std::vector<InlinedCall> inlined;

  // Appends the functions that an instruction of optimised code belongs to, the innermost first.
  void add_functions(uint64_t address, std::vector<ScriptFrame>& functions) const;
};

class V8CodeSpace {
 public:
  // `heap` and `functions` must outlive this object.
  V8CodeSpace(V8Heap& heap, V8Functions& functions) : heap_(heap), functions_(functions) {}

  // The result is valid until the next call; it is null if there is no code.
  const V8Code* find(uint64_t address, uint64_t now);

 private:
  // Returns the object that describes the machine code behind this header, or 0 if it is none.
  uint64_t described_at(uint64_t header);
  V8Code search(uint64_t address, uint64_t now);
  // Fills in the source function that the machine code was compiled from.
  void read_origin(uint64_t object, uint64_t now, V8Code& code);

  V8Heap& heap_;
  V8Functions& functions_;
  CodeCache<V8Code> cache_;
  uint64_t header_map_ = 0;  // The first word of all code headers; 0 until one is found.
};

}  // namespace alloy::pyroscope::ebpf
