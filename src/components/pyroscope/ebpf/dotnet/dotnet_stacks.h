// Finds the methods in .NET stack frames. All methods that make calls have a frame pointer.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "components/pyroscope/ebpf/dotnet/dotnet_code.h"
#include "components/pyroscope/ebpf/virtual_machine.h"

namespace alloy::pyroscope::ebpf {

class DotnetStacks final : public VirtualMachine {
 public:
  // `variables` is the runtime's table for debuggers, g_dacTable, which begins with the address of
  // its map of code once it has started.
  DotnetStacks(const DotnetLayout& layout, uint64_t variables, RemoteMemory memory)
      : layout_(layout), variables_(variables), memory_(std::move(memory)) {}
  DotnetStacks(const DotnetStacks&) = delete;
  DotnetStacks& operator=(const DotnetStacks&) = delete;

  void begin_sample() override;
  std::optional<Registers> read(const MachineFrame& frame,
                                std::vector<ScriptFrame>& functions) override;
  bool is_there() override;

 private:
  // Tells whether the frame pointer of an interrupted method is its caller's.
  bool is_outside_frame(const DotnetCode& code, const Registers& registers);

  const DotnetLayout layout_;
  const uint64_t variables_;
  RemoteMemory memory_;
  std::optional<DotnetCodeMap> code_;  // Unset until the .NET runtime has started.
};

}  // namespace alloy::pyroscope::ebpf
