#include "services/profiling/symbols.h"

#include <algorithm>
#include <cstdlib>
#include <cstring>
#include <cxxabi.h>
#include <dlfcn.h>
#include <elf.h>
#include <fcntl.h>
#include <link.h>
#include <memory>

namespace alloy {
namespace {

// The name of a function can have kilobytes. A longer one is cut, and stays mangled.
constexpr size_t name_bytes_max = 16 << 10;

// Returns fewer records if the file ends before them. The program is far larger than its symbols,
// so only these parts are read.
template <class T>
std::vector<T> records_at(const FileHandle& file, uint64_t offset, size_t count) {
  std::vector<T> records(count);
  const ssize_t bytes =
      ::pread(file.get(), records.data(), count * sizeof(T), static_cast<off_t>(offset));
  records.resize(bytes < 0 ? 0 : static_cast<size_t>(bytes) / sizeof(T));
  return records;
}

std::string demangle(const char* name) {
  int status = 0;
  const std::unique_ptr<char, void (*)(void*)> text(
      abi::__cxa_demangle(name, nullptr, nullptr, &status), std::free);
  return status == 0 && text ? text.get() : name;
}

}  // namespace

Symbols::Symbols() : program_(::open("/proc/self/exe", O_RDONLY | O_CLOEXEC)) {
  ::dl_iterate_phdr(
      [](dl_phdr_info* info, size_t, void* base) {
        *static_cast<uint64_t*>(base) = info->dlpi_addr;
        return 1;  // The first loaded object is the program itself.
      },
      &base_);
  const auto header = records_at<Elf64_Ehdr>(program_, 0, 1);
  if (header.empty() || std::memcmp(header[0].e_ident, ELFMAG, SELFMAG) != 0) return;
  const auto sections = records_at<Elf64_Shdr>(program_, header[0].e_shoff, header[0].e_shnum);
  for (const Elf64_Shdr& table : sections) {
    if (table.sh_type != SHT_SYMTAB || table.sh_link >= sections.size()) continue;
    const uint64_t names = sections[table.sh_link].sh_offset;
    for (const Elf64_Sym& symbol :
         records_at<Elf64_Sym>(program_, table.sh_offset, table.sh_size / sizeof(Elf64_Sym))) {
      if (ELF64_ST_TYPE(symbol.st_info) == STT_FUNC && symbol.st_value != 0)
        symbols_.push_back({symbol.st_value, symbol.st_size, names + symbol.st_name});
    }
  }
  std::ranges::sort(symbols_, {}, &Symbol::start);
}

std::string Symbols::name_of(void* address) const {
  const uint64_t at = reinterpret_cast<uint64_t>(address) - base_;
  const auto next = std::ranges::upper_bound(symbols_, at, {}, &Symbol::start);
  if (next != symbols_.begin()) {
    const Symbol& symbol = *std::prev(next);
    if (at - symbol.start < std::max<uint64_t>(symbol.bytes, 1)) {
      std::vector<char> name = records_at<char>(program_, symbol.name, name_bytes_max);
      name.push_back('\0');
      return demangle(name.data());
    }
  }
  Dl_info info{};
  if (::dladdr(address, &info) != 0 && info.dli_sname != nullptr) return demangle(info.dli_sname);
  return {};
}

}  // namespace alloy
