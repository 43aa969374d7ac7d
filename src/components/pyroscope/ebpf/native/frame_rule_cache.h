// Caches the unwind rules of the files that processes have mapped, as long as they are in use.
#pragma once

#include <span>
#include <string>
#include <unordered_map>

#include "components/pyroscope/ebpf/native/frame_rules.h"
#include "components/pyroscope/ebpf/process_memory.h"

namespace alloy::pyroscope::ebpf {

class FrameRuleCache {
 public:
  // `region` is the process's memory region at the address, or null if that is unknown.
  FrameRule find(int pid, const MemoryRegion* region, uint64_t address);
  // Gives up files that nobody has asked for since the call before the last, and those without
  // rules: maybe they couldn't be opened, as their process had just ended.
  void forget_unused();

 private:
  struct File {
    std::optional<FrameRules> rules;
    uint64_t used = 0;
  };
  File& file_of(int pid, const MemoryRegion& region);
  // Returns the bytes left in the cache for another file's unwind rules.
  size_t bytes_left() const;

  std::unordered_map<std::string, File> files_;  // The key is the device and inode.
  uint64_t round_ = 1;
};

}  // namespace alloy::pyroscope::ebpf
