#include "components/pyroscope/ebpf/dotnet/dotnet_code.h"

#include <algorithm>

namespace alloy::pyroscope::ebpf {
namespace {

constexpr size_t dotnet_fragments_max = 64;
constexpr uint64_t dotnet_method_bytes_max = 1 << 20;
constexpr uint32_t dotnet_parts_max = 256;
constexpr uint32_t dotnet_probes_max = 64;

// These offsets are the same in all versions of .NET.
constexpr uint64_t dotnet_section_flags = 16;
constexpr uint64_t dotnet_section_module = 32;
constexpr uint64_t dotnet_section_heap = 40;
constexpr uint64_t dotnet_heap_base = 32;
constexpr uint64_t dotnet_heap_starts = 40;
constexpr uint64_t dotnet_header_method = 24;
constexpr uint64_t dotnet_header_parts = 32;  // A count, then the parts of the method's code.
constexpr uint64_t dotnet_precompiled_parts = 80;
constexpr uint64_t dotnet_precompiled_part_count = 88;

constexpr uint32_t dotnet_heap_flag = 2;
constexpr uint32_t dotnet_stubs_flag = 4;

// A section is listed once for each 128 KiB that it touches.
struct DotnetFragment {
  uint64_t next = 0;
  uint64_t begin = 0;
  uint64_t end = 0;
  uint64_t section = 0;
};

// A method consists of its body and its handlers of exceptions. Offsets count from the section on.
struct DotnetPart {
  uint32_t begin = 0;
  uint32_t end = 0;
  uint32_t unwinding = 0;
};

// The first bucket of a hash table holds the number of buckets instead of entries.
struct DotnetBucket {
  uint64_t keys[4] = {};
  uint64_t halved_values[4] = {};  // The highest bits of these values are flags.
};

}  // namespace

// The map is a tree with five levels. The lowest bit of each pointer in it is a flag.
uint64_t DotnetCodeMap::section_of(uint64_t address) {
  constexpr uint64_t pointer_mask = ~uint64_t{1};
  uint64_t node = root_;
  for (int shift = 49; shift >= 17 && node != 0; shift -= 8)
    node = memory_.word(node + (address >> shift & 0xff) * sizeof(uint64_t)) & pointer_mask;
  for (size_t i = 0; node != 0 && i < dotnet_fragments_max; ++i) {
    const auto fragment = memory_.record<DotnetFragment>(node);
    if (address >= fragment.begin && address < fragment.end) return fragment.section;
    node = fragment.next & pointer_mask;
  }
  return 0;
}

// Each 32 bytes of the heap have a nibble that says in which 4-byte group a method begins, from 1
// on. Eight nibbles form a number, the first one highest. Since .NET 10, a number that lies within
// one method holds the method's offset instead, which ends with a nibble above 8.
uint64_t DotnetCodeMap::start_in_heap(uint64_t heap, uint64_t address) {
  const uint64_t base = memory_.word(heap + dotnet_heap_base);
  const uint64_t starts = memory_.word(heap + dotnet_heap_starts);
  const uint64_t last = (address - base) / 32;
  for (uint64_t back = 0; back <= std::min(last, dotnet_method_bytes_max / 32); ++back) {
    const uint64_t index = last - back;
    const auto digits = memory_.record<uint32_t>(starts + index / 8 * sizeof(uint32_t));
    if (digits % 16 > 8) return base + (digits - digits % 16) + (digits % 16 - 9) * 4;
    const uint32_t digit = digits >> (28 - index % 8 * 4) & 0xf;
    const uint64_t start = base + index * 32 + (digit - 1) * 4;
    if (digit != 0 && start <= address) return start;
  }
  return 0;
}

DotnetCode DotnetCodeMap::read_compiled(uint64_t section, uint64_t address, uint64_t now) {
  DotnetCode code;
  code.begin = start_in_heap(memory_.word(section + dotnet_section_heap), address);
  code.mark_address = code.begin - sizeof(uint64_t);
  // Stubs have a small number in the place of a header.
  const uint64_t header = memory_.word(code.mark_address);
  const auto count = memory_.record<uint32_t>(header + dotnet_header_parts);
  if (code.begin == 0 || count == 0 || count > dotnet_parts_max) return {};
  const uint64_t last = header + dotnet_header_parts + 4 + (count - 1) * sizeof(DotnetPart);
  code.end = memory_.word(section) + memory_.record<DotnetPart>(last).end;
  if (address < code.end)
    code.function = methods_.read(memory_.word(header + dotnet_header_method), now);
  return code;
}

uint64_t DotnetCodeMap::precompiled_method(uint64_t buckets, uint64_t start) {
  const auto size = memory_.record<uint32_t>(buckets);
  if (size < 2) return 0;
  auto place = static_cast<uint32_t>(start >> 2);
  const uint32_t step = 1 + (static_cast<uint32_t>(start >> 5) + 1) % (size - 1);
  for (uint32_t i = 0; i < std::min(size, dotnet_probes_max); ++i, place += step) {
    const auto bucket =
        memory_.record<DotnetBucket>(buckets + (1 + place % size) * sizeof(DotnetBucket));
    for (size_t slot = 0; slot < std::size(bucket.keys); ++slot)
      if (bucket.keys[slot] == start) return bucket.halved_values[slot] << 1;
    const bool has_overflowed = bucket.halved_values[0] >> 63 != 0;
    if (!has_overflowed) break;
  }
  return 0;
}

DotnetCode DotnetCodeMap::read_precompiled(uint64_t section, uint64_t address, uint64_t now) {
  const uint64_t base = memory_.word(section);
  const uint64_t module = memory_.word(section + dotnet_section_module);
  const uint64_t known = memory_.word(module + layout_.module_precompiled);
  const uint64_t parts = memory_.word(known + dotnet_precompiled_parts);
  const auto part_at = [&](uint32_t index) {
    return memory_.record<DotnetPart>(parts + index * sizeof(DotnetPart));
  };
  uint32_t index = 0;
  for (auto end = memory_.record<uint32_t>(known + dotnet_precompiled_part_count); index < end;) {
    const uint32_t middle = index + (end - index) / 2;
    if (base + part_at(middle).end <= address) {
      index = middle + 1;
    } else {
      end = middle;
    }
  }
  DotnetCode code;
  code.begin = base + part_at(index).begin;
  code.end = base + part_at(index).end;
  code.mark_address = section + dotnet_section_module;
  if (address < code.begin || address >= code.end) return {};
  // Exception handlers directly follow their method's body, and only the body is in the table.
  const uint64_t buckets = memory_.word(known + layout_.precompiled_methods);
  for (uint32_t i = 0; i < dotnet_parts_max; ++i, --index) {
    if (const uint64_t method = precompiled_method(buckets, base + part_at(index).begin)) {
      code.function = methods_.read(method, now);
      break;
    }
    if (index == 0 || part_at(index - 1).end != part_at(index).begin) break;
  }
  return code;
}

const DotnetCode* DotnetCodeMap::find(uint64_t address, uint64_t now) {
  return cache_.find(address, now, memory_, [&] {
    const uint64_t section = section_of(address);
    const auto flags = memory_.record<uint32_t>(section + dotnet_section_flags);
    if (section == 0 || (flags & dotnet_stubs_flag) != 0) return DotnetCode();
    DotnetCode code = (flags & dotnet_heap_flag) != 0 ? read_compiled(section, address, now)
                                                      : read_precompiled(section, address, now);
    constexpr uint8_t push_frame_pointer = 0x55;
    code.has_frame_pointer = memory_.record<uint8_t>(code.begin) == push_frame_pointer;
    // A method without a name gets no validity check value, so the cache rereads it after a while.
    if (code.function) code.mark = memory_.text(code.mark_address, sizeof(uint64_t));
    return code;
  });
}

}  // namespace alloy::pyroscope::ebpf
