// The parts of an ELF file that are read in several places.
#pragma once

#include <elf.h>
#include <vector>

#include "components/pyroscope/ebpf/native/file_view.h"

namespace alloy::pyroscope::ebpf {

struct ElfSections {
  // False unless it is a program or library for 64-bit processors.
  bool is_known = false;
  Elf64_Ehdr header = {};
  std::vector<Elf64_Shdr> sections;  // In their order.

  static ElfSections read(const FileView& file);
  // The table with the names of a table of symbols.
  Elf64_Shdr names_of(const Elf64_Shdr& table) const {
    return table.sh_link < sections.size() ? sections[table.sh_link] : Elf64_Shdr{};
  }
};

}  // namespace alloy::pyroscope::ebpf
