// Finds the virtual machines that processes run, and keeps them while they are sampled.
#pragma once

#include <memory>
#include <span>
#include <unordered_map>

#include "components/pyroscope/ebpf/loaded_names.h"
#include "components/pyroscope/ebpf/virtual_machine.h"

namespace alloy::pyroscope::ebpf {

// Only one thread at a time may use this class, and all calls block.
class VirtualMachines {
 public:
  struct Enabled {
    bool v8 = true;
    bool hotspot = true;
    bool dotnet = true;
  };
  explicit VirtualMachines(Enabled enabled) : enabled_(enabled) {}

  // Returns the process's virtual machine, or null. `regions` are its current memory mappings.
  std::shared_ptr<VirtualMachine> find(int pid, std::span<const MemoryRegion> regions);
  // Forgets the virtual machines that haven't been used since the call before the last.
  void forget_unused();

 private:
  struct Known {
    std::shared_ptr<VirtualMachine> machine;
    uint64_t used = 0;
  };
  // Returns null unless the memory region maps the file of a virtual machine with a known version.
  std::unique_ptr<VirtualMachine> open(int pid, const MemoryRegion& region);

  const Enabled enabled_;
  LoadedNames names_;
  std::unordered_map<int, Known> machines_;
  uint64_t round_ = 1;
};

}  // namespace alloy::pyroscope::ebpf
