// Finds the method of .NET that the machine code at an address belongs to, whether it was compiled
// at run time or came precompiled in an assembly (ReadyToRun).
#pragma once

#include <cstdint>
#include <memory>

#include "components/pyroscope/ebpf/code_cache.h"
#include "components/pyroscope/ebpf/dotnet/dotnet_methods.h"

namespace alloy::pyroscope::ebpf {

struct DotnetCode : CodeRange {
  std::shared_ptr<const ScriptFunction> function;
  bool has_frame_pointer = false;
};

class DotnetCodeMap {
 public:
  // `root` is the runtime's map of code sections. `layout` and `memory` must outlive this object.
  DotnetCodeMap(const DotnetLayout& layout, uint64_t root, RemoteMemory& memory)
      : layout_(layout), root_(root), memory_(memory), methods_(layout, memory) {}

  // Tells whether an address lies among the runtime's code, which includes its stubs.
  bool contains(uint64_t address) { return section_of(address) != 0; }
  // The result is valid until the next call; it is null if there is no method.
  const DotnetCode* find(uint64_t address, uint64_t now);

 private:
  // Returns the address of the description of a section, or 0.
  uint64_t section_of(uint64_t address);
  // Returns where the last method begins that doesn't lie behind the address, or 0.
  uint64_t start_in_heap(uint64_t heap, uint64_t address);
  // Returns the method that begins at an address of precompiled code, or 0.
  uint64_t precompiled_method(uint64_t buckets, uint64_t start);
  // These return the code at an address in a JIT-compiled or a precompiled section.
  DotnetCode read_compiled(uint64_t section, uint64_t address, uint64_t now);
  DotnetCode read_precompiled(uint64_t section, uint64_t address, uint64_t now);

  const DotnetLayout& layout_;
  const uint64_t root_;
  RemoteMemory& memory_;
  DotnetMethods methods_;
  CodeCache<DotnetCode> cache_;
};

}  // namespace alloy::pyroscope::ebpf
