// The memory of processes that run Perl, whose content may be anything by the time it is read.
#include <cstddef>
#include <cstdint>

#include "components/pyroscope/ebpf/memory_image.h"
#include "components/pyroscope/ebpf/perl/perl_stacks.h"

// The first byte chooses the version, and the rest is memory from 4096 on.
extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace alloy::pyroscope::ebpf;
  if (size == 0) return 0;
  constexpr int versions[] = {36, 26, 32, 34};
  PerlStacks stacks(*perl_layout(versions[data[0] % std::size(versions)]),
                    MemoryImage::first_address,
                    memory_with({reinterpret_cast<const char*>(data + 1), size - 1}));
  // The second time, everything that was cached is checked.
  for (const uint64_t time : {0, 2'000'000'000}) (void)stacks.read(time);
  return 0;
}
