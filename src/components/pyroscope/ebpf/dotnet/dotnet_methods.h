// The names and assemblies of the methods of .NET, read from the memory of its runtime.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "components/pyroscope/ebpf/address_cache.h"
#include "components/pyroscope/ebpf/dotnet/dotnet_layout.h"
#include "components/pyroscope/ebpf/dotnet/dotnet_metadata.h"
#include "components/pyroscope/ebpf/script_function.h"

namespace alloy::pyroscope::ebpf {

class DotnetMethods {
 public:
  // `layout` and `memory` must outlive this object.
  DotnetMethods(const DotnetLayout& layout, RemoteMemory& memory)
      : layout_(layout), memory_(memory) {}

  // `method` is the runtime's method descriptor. Returns null if its name can't be found.
  std::shared_ptr<const ScriptFunction> read(uint64_t method, uint64_t now);

 private:
  struct Module {
    std::string file;
    std::optional<DotnetMetadata> metadata;  // Modules made at run time have no metadata.
  };
  // Returns the address of the module whose metadata defines a type.
  uint64_t defining_module(uint64_t type);
  std::shared_ptr<const Module> module_at(uint64_t address, uint64_t now);

  const DotnetLayout& layout_;
  RemoteMemory& memory_;
  AddressCache<Module> modules_{Trust::lasting, 5'000};
};

}  // namespace alloy::pyroscope::ebpf
