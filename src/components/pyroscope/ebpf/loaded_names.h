// The addresses of an interpreter's functions and variables in the processes that have loaded it.
#pragma once

#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/mutex.h"
#include "components/pyroscope/ebpf/native/elf_lookup.h"

namespace alloy::pyroscope::ebpf {

// Returns the name of a program or library, without its folder and without "lib" in front.
std::string_view program_name_in(std::string_view path);

// Can be used by several threads at once.
class LoadedNames {
 public:
  // Returns one address for each name, which is 0 if the file of the region doesn't have it. Each
  // file is searched once, so it must always be asked for the same names.
  std::vector<NamedAddress> find(int pid, const MemoryRegion& region,
                                 std::span<const std::string_view> names);

 private:
  // Like find(), but returns the addresses in the file instead of those in the process.
  std::vector<NamedAddress> find_in_file(const ProcessFile& file, const MemoryRegion& region,
                                         std::span<const std::string_view> names);

  Mutex mutex_;
  // The key is the device and inode.
  std::map<std::string, std::vector<NamedAddress>> files_ GUARDED_BY(mutex_);
};

}  // namespace alloy::pyroscope::ebpf
