// The memory of processes that run Ruby, whose content may be anything by the time it is read.
#include <cstddef>
#include <cstdint>

#include "components/pyroscope/ebpf/memory_image.h"
#include "components/pyroscope/ebpf/ruby/ruby_stacks.h"

// The first byte chooses the version, and the rest is memory from 4096 on.
extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace alloy::pyroscope::ebpf;
  if (size == 0) return 0;
  const std::string_view memory(reinterpret_cast<const char*>(data + 1), size - 1);
  constexpr uint64_t begin = MemoryImage::first_address;
  constexpr std::string_view versions[] = {"2.6.1", "2.7.2", "3.0.0", "3.1.2", "3.2.2"};
  RubyStacks stacks(*ruby_layout(versions[data[0] % 5]), begin, memory_with(memory));
  constexpr uint64_t stack_pointer = 0x7000'0000;
  for (const ScriptFrame& frame : stacks.read(stack_pointer, 0))
    if (frame.function) (void)frame.function->line_at(frame.instruction);
  return 0;
}
