// What a process has in its memory: the regions with code, and the files they come from.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "components/pyroscope/ebpf/native/file_view.h"

namespace alloy::pyroscope::ebpf {

// A region in the memory of a process (proc(5), /proc/pid/maps).
struct MemoryRegion {
  uint64_t start = 0;
  uint64_t end = 0;
  uint64_t offset = 0;
  uint64_t inode = 0;    // The inode of its file; 0 means none.
  std::string file_key;  // The same with the device.
  std::string path;
};
std::vector<MemoryRegion> read_regions(std::string_view maps);
// Those with code, in the order of their addresses.
std::vector<MemoryRegion> regions_of(int pid);
// Null if there is none. The regions are in order.
const MemoryRegion* region_at(std::span<const MemoryRegion> regions, uint64_t address);

// An open file of a process.
class ProcessFile {
 public:
  ProcessFile() = default;
  // With an inode only if the file has it: another may have taken its place.
  explicit ProcessFile(const std::string& path, uint64_t inode = 0);
  // The one that a process has at this region, also if the file is gone or the process has ended,
  // as long as there is a way.
  ProcessFile(int pid, const MemoryRegion& region);
  ~ProcessFile();
  ProcessFile(ProcessFile&& other) noexcept
      : descriptor_(std::exchange(other.descriptor_, -1)), size_(other.size_) {}
  ProcessFile& operator=(ProcessFile&& other) noexcept {
    std::swap(descriptor_, other.descriptor_);
    std::swap(size_, other.size_);
    return *this;
  }
  // False if it couldn't be opened, or has nothing in it.
  bool is_open() const { return descriptor_ >= 0; }
  FileView view() const { return is_open() ? FileView(descriptor_, size_) : FileView(); }

 private:
  int descriptor_ = -1;
  uint64_t size_ = 0;
};

}  // namespace alloy::pyroscope::ebpf
