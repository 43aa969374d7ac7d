#include "components/pyroscope/ebpf/native/frame_rule_cache.h"

#include <unistd.h>

namespace alloy::pyroscope::ebpf {
namespace {

constexpr std::string_view kernel_part = "[vdso]";
// The limit for the rules of all files together. The largest programs have some 20 MiB.
constexpr size_t bytes_max = 256 << 20;

// The vDSO is no file, but is the same in every process, so our own copy is read.
std::string_view own_kernel_part() {
  for (const MemoryRegion& region : regions_of(::getpid())) {
    if (region.path == kernel_part)
      return {reinterpret_cast<const char*>(region.start), region.end - region.start};
  }
  return {};
}

}  // namespace

FrameRuleCache::File& FrameRuleCache::file_of(int pid, const MemoryRegion& region) {
  const bool is_kernel_part = region.path == kernel_part;
  const auto [known, is_new] = files_.try_emplace(is_kernel_part ? region.path : region.file_key);
  File& file = known->second;
  file.used = round_;
  if (!is_new) return file;
  const size_t left = bytes_left();
  file.rules = is_kernel_part ? FrameRules::read(own_kernel_part(), left)
                              : FrameRules::read(ProcessFile(pid, region).view(), left);
  return file;
}

size_t FrameRuleCache::bytes_left() const {
  size_t left = bytes_max;
  for (const auto& [key, file] : files_) left -= file.rules ? file.rules->bytes() : 0;
  return left;
}

FrameRule FrameRuleCache::find(int pid, const MemoryRegion* region, uint64_t address) {
  if (region == nullptr || (region->inode == 0 && region->path != kernel_part)) return {};
  File& file = file_of(pid, *region);
  if (!file.rules) return {};
  return file.rules->find(address - region->start + region->offset);
}

void FrameRuleCache::forget_unused() {
  std::erase_if(files_, [this](const auto& file) {
    return !file.second.rules || file.second.used + 1 < round_;
  });
  ++round_;
}

}  // namespace alloy::pyroscope::ebpf
