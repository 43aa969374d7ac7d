// The memory of processes that run Python, whose content may be anything by the time it is read.
#include <cstddef>
#include <cstdint>

#include "components/pyroscope/ebpf/memory_image.h"
#include "components/pyroscope/ebpf/python/python_stacks.h"

// The first byte chooses the version, and the rest is memory from 4096 on.
extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace alloy::pyroscope::ebpf;
  if (size == 0) return 0;
  const std::string_view memory(reinterpret_cast<const char*>(data + 1), size - 1);
  constexpr uint64_t begin = MemoryImage::first_address;
  auto stacks = PythonStacks::create(7 + data[0] % 8, begin, memory_with(memory));
  if (!stacks) return 0;
  constexpr int thread = 7;
  for (const ScriptFrame& frame : stacks->read(thread, 0)) (void)frame.function->line_at(20);
  return 0;
}
