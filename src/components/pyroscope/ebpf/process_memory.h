// Lists the memory regions of a process that contain code, and the files they come from.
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
  std::string file_key;  // Identifies the file by device and inode.
  std::string path;
};
std::vector<MemoryRegion> read_regions(std::string_view maps);
// Returns the executable regions of a process, sorted by address.
std::vector<MemoryRegion> regions_of(int pid);
// Returns the region at an address, or null. The regions must be sorted.
const MemoryRegion* region_at(std::span<const MemoryRegion> regions, uint64_t address);

// An open file of a process.
class ProcessFile {
 public:
  ProcessFile() = default;
  // If an inode is given, the file must have it, as another file may have taken the path.
  explicit ProcessFile(const std::string& path, uint64_t inode = 0);
  // Opens the file that a process has mapped at this region. If possible, that works even if the
  // file was deleted or the process has ended.
  ProcessFile(int pid, const MemoryRegion& region);
  ~ProcessFile();
  ProcessFile(ProcessFile&& other) noexcept
      : descriptor_(std::exchange(other.descriptor_, -1)), size_(other.size_) {}
  ProcessFile& operator=(ProcessFile&& other) noexcept {
    std::swap(descriptor_, other.descriptor_);
    std::swap(size_, other.size_);
    return *this;
  }
  // Returns false if the file couldn't be opened, or is empty.
  bool is_open() const { return descriptor_ >= 0; }
  FileView view() const { return is_open() ? FileView(descriptor_, size_) : FileView(); }

 private:
  int descriptor_ = -1;
  uint64_t size_ = 0;
};

}  // namespace alloy::pyroscope::ebpf
