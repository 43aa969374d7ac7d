// The memory of processes that run Node.js, whose content may be anything by the time it is read.
#include <cstddef>
#include <cstdint>

#include "components/pyroscope/ebpf/machine_image.h"
#include "components/pyroscope/ebpf/v8/v8_stacks.h"

// The first byte chooses the version, and the rest is the memory of a MachineImage.
extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace alloy::pyroscope::ebpf;
  if (size == 0) return 0;
  const std::string_view bytes(reinterpret_cast<const char*>(data + 1), size - 1);
  constexpr int64_t versions[] = {1204, 1002, 1103, 1306, 1406};
  const int64_t version = versions[data[0] % std::size(versions)];
  V8Layout layout = *v8_layout_of_version(version);
  layout.first_other_type = 128;
  layout.bytecode_type = 129;
  layout.code_type = 130;
  layout.instructions_type = version == 1002 ? 0 : 131;
  layout.scope_type = 132;
  layout.script_type = 133;
  layout.shared_type = 134;
  layout.bytecode_sizes = std::string(3 * 8, '\2');
  V8Stacks stacks(std::move(layout), memory_with(bytes));
  // The second time, everything that was cached is checked.
  for (const uint64_t time : {0, 2'000'000'000})
    (void)walk_machine(stacks, memory_with(bytes), time);
  return 0;
}
