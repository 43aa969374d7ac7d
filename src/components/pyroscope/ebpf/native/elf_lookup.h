// Finds functions and variables of a program or library by their names.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "components/pyroscope/ebpf/native/file_view.h"
#include "components/pyroscope/ebpf/process_memory.h"

namespace alloy::pyroscope::ebpf {

// A symbol's address in the file. It is 0 if the file has no such symbol.
struct NamedAddress {
  uint64_t address = 0;
  uint64_t size = 0;
  uint64_t end() const { return address + size; }
};

// Returns one address for each name, in the order of the names.
std::vector<NamedAddress> find_by_name(const FileView& file,
                                       std::span<const std::string_view> names);

// Returns the number that a process adds to the addresses of a file, or none if the region of its
// memory, which has to contain code, isn't from that file.
std::optional<uint64_t> load_offset(const FileView& file, const MemoryRegion& region);

}  // namespace alloy::pyroscope::ebpf
