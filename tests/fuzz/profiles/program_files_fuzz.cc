// Files of programs that are profiled: recordings of Java's Flight Recorder, ELF files, and what
// the kernel and compilers write of addresses.
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <string>

#include "components/pyroscope/ebpf/native/elf_symbols.h"
#include "components/pyroscope/ebpf/native/frame_rules.h"
#include "components/pyroscope/ebpf/native/symbolizer.h"
#include "components/pyroscope/ebpf/perf_events.h"
#include "components/pyroscope/java/recording_profiles.h"

using namespace alloy::pyroscope;

// The first byte says what the rest is.
extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (size == 0) return 0;
  const std::string input(reinterpret_cast<const char*>(data + 1), size - 1);
  switch (data[0] % 5) {
    case 0:
      (void)java::read_profiles(input, {});
      break;
    case 1: {
      ebpf::FunctionsInFile functions;
      const uint64_t offsets[] = {0x10, 0x1000};
      (void)ebpf::add_functions(input, offsets, ebpf::GoTable::used, functions);
      if (auto rules = ebpf::FrameRules::read(input))
        for (const uint64_t offset : offsets) (void)rules->find(offset);
      break;
    }
    case 2:
      (void)ebpf::AddressNames::read_perf_map(input, {0x1000}).find(0x1000);
      (void)ebpf::AddressNames::read_kernel(input).find(0x1000);
      break;
    case 3:
      (void)ebpf::read_regions(input);
      (void)ebpf::demangle(input, ebpf::Demangling::simplified);
      break;
    default: {
      std::vector<uint64_t> aligned(input.size() / 8 + 1);
      std::memcpy(aligned.data(), input.data(), input.size());
      ebpf::StackSample sample;
      uint64_t sum = 0;
      if (ebpf::read_sample({reinterpret_cast<const char*>(aligned.data()), input.size()}, sample))
        for (const uint64_t address : sample.addresses) sum += address;
      (void)sum;
    }
  }
  return 0;
}
