// Finds the code that HotSpot has generated around an address, and the methods it was made from.
#pragma once

#include <cstdint>
#include <memory>
#include <unordered_map>
#include <vector>

#include "components/pyroscope/ebpf/code_cache.h"
#include "components/pyroscope/ebpf/hotspot/hotspot_methods.h"

namespace alloy::pyroscope::ebpf {

struct HotSpotCode : CodeRange {
  enum class Kind : uint8_t { stub, interpreter, method };
  Kind kind = Kind::stub;
  std::shared_ptr<const ScriptFunction> function;  // A stub has only a name here.
  uint64_t frame_bytes = 0;     // The frame size with the return address; 0 if it is unknown.
  uint64_t frame_complete = 0;  // The frame is set up from this address on.

  // Only compiled methods have the following members. Once a method is invalidated, its calls
  // return to `deoptimizer`, and the frame has the real address at offset `original_instruction`.
  uint64_t deoptimizer = 0;
  uint64_t original_instruction = 0;
  OffsetTable places;     // The offset of the scope that each instruction belongs to.
  uint64_t scopes = 0;    // Each scope names a method, its bytecode and the scope that calls it.
  uint64_t metadata = 0;  // The address of the methods that scopes refer to.
  // The scopes that have been read so far, by their offset.
  mutable std::unordered_map<uint64_t, std::vector<ScriptFrame>> known_scopes;
};

class HotSpotCodeHeaps {
 public:
  // `layout`, `memory` and `methods` must outlive this object.
  HotSpotCodeHeaps(const HotSpotLayout& layout, RemoteMemory& memory, HotSpotMethods& methods)
      : layout_(layout), memory_(memory), methods_(methods) {}

  // Tells whether generated code can be at the address.
  bool contains(uint64_t address) { return heap_of(address) != nullptr; }
  // The result is valid until the next call; it is null if there is no code.
  const HotSpotCode* find(uint64_t address, uint64_t now);
  // Returns the (inlined) methods that an instruction of compiled code belongs to, innermost first.
  const std::vector<ScriptFrame>& methods_at(const HotSpotCode& code, uint64_t address,
                                             uint64_t now);

 private:
  struct Heap {
    uint64_t begin = 0;
    uint64_t end = 0;
    // A byte for each segment of the heap says how far to go back towards the start of its block.
    uint64_t segments = 0;
    uint64_t segment_bits = 0;
  };
  // Reads the list of code heaps, which is empty until the JVM has created them.
  void read_heaps();
  const Heap* heap_of(uint64_t address);
  // Returns the address of the CodeBlob that contains the address, or 0.
  uint64_t blob_at(const Heap& heap, uint64_t address);
  HotSpotCode read_blob(uint64_t blob, uint64_t now);
  // Fills in what only compiled methods have.
  void read_compiled(uint64_t blob, HotSpotCode& code);

  const HotSpotLayout& layout_;
  RemoteMemory& memory_;
  HotSpotMethods& methods_;
  std::vector<Heap> heaps_;
  bool has_found_code_ = false;
  CodeCache<HotSpotCode> cache_;
};

}  // namespace alloy::pyroscope::ebpf
