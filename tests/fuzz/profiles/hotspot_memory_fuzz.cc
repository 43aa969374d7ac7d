// The memory of processes that run Java, whose content may be anything by the time it is read.
#include <cstddef>
#include <cstdint>

#include "components/pyroscope/ebpf/hotspot/hotspot_image.h"
#include "components/pyroscope/ebpf/hotspot/hotspot_stacks.h"

// The input is the memory of a HotSpotImage, including the tables that describe it.
extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace alloy::pyroscope::ebpf;
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  RemoteMemory memory = memory_with(bytes);
  const auto layout = hotspot_layout(HotSpotImage::symbols(), memory);
  if (!layout) return 0;
  HotSpotStacks stacks(*layout, memory);
  // The second time, everything that was cached is checked.
  for (const uint64_t time : {0, 2'000'000'000}) (void)walk_machine(stacks, memory, time);
  return 0;
}
