// The parts of an ELF file that are read in several places.
#pragma once

#include <elf.h>
#include <vector>

#include "components/pyroscope/ebpf/native/file_view.h"

namespace alloy::pyroscope::ebpf {

struct ElfSections {
  // Whether the file is a 64-bit ELF program or library.
  bool is_known = false;
  Elf64_Ehdr header = {};
  std::vector<Elf64_Shdr> sections;  // The section headers, in the file's order.

  static ElfSections read(const FileView& file);
  // Returns the string table that belongs to a symbol table.
  Elf64_Shdr names_of(const Elf64_Shdr& table) const {
    return table.sh_link < sections.size() ? sections[table.sh_link] : Elf64_Shdr{};
  }
};

}  // namespace alloy::pyroscope::ebpf
