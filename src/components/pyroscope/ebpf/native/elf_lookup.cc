#include "components/pyroscope/ebpf/native/elf_lookup.h"

#include <algorithm>

#include "components/pyroscope/ebpf/native/elf_sections.h"

namespace alloy::pyroscope::ebpf {
namespace {

// Larger tables of names or symbols are taken for damage, so that a broken file costs little.
constexpr uint64_t table_bytes_max = 64 << 20;

}  // namespace

std::vector<NamedAddress> find_by_name(const FileView& file,
                                       std::span<const std::string_view> names) {
  std::vector<NamedAddress> found(names.size());
  const ElfSections elf = ElfSections::read(file);
  for (const Elf64_Shdr& table : elf.sections) {
    if (table.sh_type != SHT_SYMTAB && table.sh_type != SHT_DYNSYM) continue;
    const Elf64_Shdr texts = elf.names_of(table);
    const std::string text = file.text(texts.sh_offset, std::min(texts.sh_size, table_bytes_max));
    const std::string symbols =
        file.text(table.sh_offset, std::min<uint64_t>(table.sh_size, table_bytes_max));
    for (size_t at = 0; at + sizeof(Elf64_Sym) <= symbols.size(); at += sizeof(Elf64_Sym)) {
      Elf64_Sym symbol;
      std::memcpy(&symbol, symbols.data() + at, sizeof symbol);
      if (symbol.st_value == 0 || symbol.st_name >= text.size()) continue;
      const std::string_view name = text.c_str() + symbol.st_name;
      const auto wanted = std::ranges::find(names, name);
      if (wanted != names.end())
        found[static_cast<size_t>(wanted - names.begin())] = {symbol.st_value, symbol.st_size};
    }
  }
  return found;
}

std::optional<uint64_t> load_offset(const FileView& file, const MemoryRegion& region) {
  const ElfSections elf = ElfSections::read(file);
  for (uint64_t i = 0; i < elf.header.e_phnum && elf.is_known; ++i) {
    const auto segment = file.record<Elf64_Phdr>(elf.header.e_phoff + i * elf.header.e_phentsize);
    const uint64_t region_end = region.offset + (region.end - region.start);
    const bool is_code = segment.p_type == PT_LOAD && (segment.p_flags & PF_X) != 0;
    if (is_code && region.offset < segment.p_offset + segment.p_filesz &&
        region_end > segment.p_offset)
      return region.start - region.offset + segment.p_offset - segment.p_vaddr;
  }
  return std::nullopt;
}

}  // namespace alloy::pyroscope::ebpf
