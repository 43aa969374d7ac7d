// The memory of processes that run PHP, whose content may be anything by the time it is read.
#include <cstddef>
#include <cstdint>

#include "components/pyroscope/ebpf/memory_image.h"
#include "components/pyroscope/ebpf/php/php_stacks.h"

// The input is memory from 4096 on, which begins with the list of modules and the executor.
extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace alloy::pyroscope::ebpf;
  RemoteMemory memory = memory_with({reinterpret_cast<const char*>(data), size});
  const auto layout = php_layout(MemoryImage::first_address, memory);
  if (!layout) return 0;
  PhpStacks stacks(*layout, MemoryImage::first_address + 0x20, memory);
  // The second time, everything that was cached is checked.
  for (const uint64_t time : {0, 2'000'000'000}) (void)stacks.read(time);
  return 0;
}
