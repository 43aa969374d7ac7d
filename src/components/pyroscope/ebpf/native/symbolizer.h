// Names of functions, for addresses in any process and in the kernel.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "components/pyroscope/ebpf/address_names.h"
#include "components/pyroscope/ebpf/native/elf_symbols.h"
#include "components/pyroscope/ebpf/process_memory.h"

namespace alloy::pyroscope::ebpf {

enum class Demangling : uint8_t { none, simplified, templates, full };
Demangling demangling_of(std::string_view name);
// Demangles a C++ or Rust name, as in "shop::cart<int>::add(int)". Other names are unchanged.
std::string demangle(std::string_view name, Demangling how);

class Symbolizer {
 public:
  struct Options {
    size_t files_max = 2048;
    Demangling demangling = Demangling::none;
    // Decides whether functions without a name are shown by their address.
    bool shows_addresses = false;
    bool names_functions = true;
    GoTable go_table = GoTable::used;
  };
  explicit Symbolizer(Options options) : options_(options) {}

  struct Process {
    int pid = 0;
    std::vector<MemoryRegion> regions;
    AddressNames compiled;  // The names of JIT-compiled functions.
  };
  // Reads the function names that a JIT compiler wrote for perf, if any of the addresses lie in
  // JIT-compiled code. Blocks.
  static void read_compiled(Process& process, const std::set<uint64_t>& addresses);

  struct Function {
    std::string name;
    std::string file;
  };
  // Says that find() will be asked for this address, so that one look into a file answers for all.
  void want(const Process& process, uint64_t address);
  Function find(const Process& process, uint64_t address);
  Function find_in_kernel(uint64_t address);
  // Gives up the names of files that nobody has asked for since the call before the last. Files
  // that couldn't be opened are tried again after it.
  void forget_unused();

 private:
  struct File {
    FunctionsInFile functions;     // The functions found so far.
    std::set<uint64_t> wanted;     // The offsets that still have to be looked up.
    std::vector<uint64_t> unread;  // Offsets that stay nameless while the file can't be opened.
    uint64_t used = 0;

    // Returns null if the function at this offset hasn't been looked up yet.
    const FunctionInFile* find(uint64_t offset) const;
  };
  // Returns null if too many files are cached already.
  File* file_of(const MemoryRegion& region);
  void look_up_wanted(const Process& process, const MemoryRegion& region, File& file) const;

  const Options options_;
  std::map<std::string, File> files_;  // The key is the device and inode.
  std::unique_ptr<AddressNames> kernel_;
  uint64_t round_ = 1;
};

}  // namespace alloy::pyroscope::ebpf
