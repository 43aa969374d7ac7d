#include "components/pyroscope/ebpf/loaded_names.h"

namespace alloy::pyroscope::ebpf {
namespace {

constexpr size_t interpreter_files_max = 256;

}  // namespace

std::string_view program_name_in(std::string_view path) {
  std::string_view name = path.substr(path.rfind('/') + 1);
  if (name.starts_with("lib")) name.remove_prefix(3);
  return name;
}

std::vector<NamedAddress> LoadedNames::find_in_file(const ProcessFile& file,
                                                    const MemoryRegion& region,
                                                    std::span<const std::string_view> names) {
  // A file may have hard links with the names of different interpreters.
  const std::string key = region.file_key + ' ' + std::string(names.front());
  {
    const MutexLock lock(mutex_);
    if (const auto known = files_.find(key); known != files_.end()) return known->second;
  }
  auto found = find_by_name(file.view(), names);
  const MutexLock lock(mutex_);
  if (files_.size() >= interpreter_files_max) files_.clear();
  files_.insert_or_assign(key, found);
  return found;
}

std::vector<NamedAddress> LoadedNames::find(int pid, const MemoryRegion& region,
                                            std::span<const std::string_view> names) {
  const ProcessFile file(pid, region);
  const auto offset = load_offset(file.view(), region);
  if (!offset) return std::vector<NamedAddress>(names.size());
  auto found = find_in_file(file, region, names);
  for (NamedAddress& name : found)
    if (name.address != 0) name.address += *offset;
  return found;
}

}  // namespace alloy::pyroscope::ebpf
