// The Java methods in the frames of HotSpot. Its compiled code has no frame pointers, but says how
// large its frames are.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "components/pyroscope/ebpf/hotspot/hotspot_code.h"
#include "components/pyroscope/ebpf/virtual_machine.h"

namespace alloy::pyroscope::ebpf {

class HotSpotStacks final : public VirtualMachine {
 public:
  HotSpotStacks(const HotSpotLayout& layout, RemoteMemory memory)
      : layout_(layout), memory_(std::move(memory)) {}
  HotSpotStacks(const HotSpotStacks&) = delete;
  HotSpotStacks& operator=(const HotSpotStacks&) = delete;

  void begin_sample() override { memory_.forget(); }
  std::optional<Registers> read(const MachineFrame& frame,
                                std::vector<ScriptFrame>& functions) override;
  bool is_there() override;

 private:
  // Does what read() does, for a frame of the interpreter.
  std::optional<Registers> read_interpreted(const MachineFrame& frame,
                                            std::vector<ScriptFrame>& functions);
  // Returns the caller of a frame of this size, if that leads to generated code.
  std::optional<Registers> caller_behind(const MachineFrame& frame, uint64_t frame_bytes);
  // Tells whether interrupted code has not yet made room for its frame, or has given it up already.
  bool is_outside_frame(const HotSpotCode& code, uint64_t instruction);

  const HotSpotLayout layout_;
  RemoteMemory memory_;
  HotSpotMethods methods_{layout_, memory_};
  HotSpotCodeHeaps code_{layout_, memory_, methods_};
};

}  // namespace alloy::pyroscope::ebpf
