#include "components/pyroscope/ebpf/native/elf_sections.h"

#include <algorithm>
#include <utility>

namespace alloy::pyroscope::ebpf {

ElfSections ElfSections::read(const FileView& file) {
  ElfSections elf{.header = file.record<Elf64_Ehdr>(0), .sections = {}};
  elf.is_known = std::memcmp(elf.header.e_ident, ELFMAG, SELFMAG) == 0 &&
                 elf.header.e_ident[EI_CLASS] == ELFCLASS64 &&
                 elf.header.e_ident[EI_DATA] == ELFDATA2LSB;
  if (!elf.is_known) return elf;
  // Any profiled process chooses its files, so they must not be able to multiply the work.
  constexpr Elf64_Half segments_max = 256;
  elf.header.e_phnum = std::min(elf.header.e_phnum, segments_max);
  bool has_symbols = false;
  bool has_dynamic_symbols = false;
  for (uint64_t i = 0; i < elf.header.e_shnum; ++i) {
    auto section = file.record<Elf64_Shdr>(elf.header.e_shoff + i * elf.header.e_shentsize);
    // The format allows one table of each kind.
    if ((section.sh_type == SHT_SYMTAB && std::exchange(has_symbols, true)) ||
        (section.sh_type == SHT_DYNSYM && std::exchange(has_dynamic_symbols, true)))
      section.sh_type = SHT_NULL;
    elf.sections.push_back(section);
  }
  return elf;
}

}  // namespace alloy::pyroscope::ebpf
