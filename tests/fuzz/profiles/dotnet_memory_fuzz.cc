// The memory of processes that run .NET, whose content may be anything by the time it is read.
#include <cstddef>
#include <cstdint>

#include "components/pyroscope/ebpf/dotnet/dotnet_stacks.h"
#include "components/pyroscope/ebpf/machine_image.h"

// The first byte chooses the version, and the rest is the memory of a MachineImage.
extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace alloy::pyroscope::ebpf;
  if (size == 0) return 0;
  const RemoteMemory memory = memory_with({reinterpret_cast<const char*>(data + 1), size - 1});
  constexpr std::string_view paths[] = {"10.0.0/", "9.0.0/", "8.0.0/"};
  DotnetStacks stacks(*dotnet_layout(paths[data[0] % std::size(paths)]),
                      MachineImage::registers_begin + 0x20, memory);
  // The second time, everything that was cached is checked.
  for (const uint64_t time : {0, 2'000'000'000}) (void)walk_machine(stacks, memory, time);
  return 0;
}
