// Programs and libraries of whatever runs on the machine: symbols, and the table that Go adds.
#include <cstddef>
#include <cstdint>

#include "components/pyroscope/ebpf/native/elf_symbols.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace alloy::pyroscope::ebpf;
  constexpr uint64_t offsets[] = {0, 0x1000, 0x1014, 0x2000};
  FunctionsInFile functions;
  const std::string_view file(reinterpret_cast<const char*>(data), size);
  (void)add_functions(file, offsets, GoTable::used, functions);
  return 0;
}
