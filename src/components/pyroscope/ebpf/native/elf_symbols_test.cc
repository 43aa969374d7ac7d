#include "components/pyroscope/ebpf/native/elf_symbols.h"

#include <array>
#include <cstring>
#include <elf.h>

#include <doctest/doctest.h>

#include "components/pyroscope/ebpf/native/elf_sections.h"
#include "components/pyroscope/ebpf/native/go_functions.h"

namespace alloy::pyroscope::ebpf {
namespace {

constexpr uint64_t code = 0x1000;  // Where it begins, in the file and in memory.

template <class T>
void append(std::string& text, T value) {
  text.append(reinterpret_cast<const char*>(&value), sizeof value);
}

// Go's table of two functions of 16 bytes each.
std::string go_table(uint64_t text) {
  const std::string names("_rt0_amd64\0main.work", 20);
  constexpr uint64_t names_at = 72;
  const uint64_t functions_at = names_at + names.size() + 1;
  std::string table;
  append(table, uint32_t{0xfffffff1});
  append(table, std::array<uint8_t, 4>{0, 0, 1, 8});
  for (const uint64_t each : {uint64_t{2}, uint64_t{0}, text, names_at, uint64_t{0}, uint64_t{0},
                              uint64_t{0}, functions_at})
    append(table, each);
  table += names;
  table += '\0';
  for (const uint32_t each : {0, 20, 16, 28, 32, 0, 0, 0, 11}) append(table, each);
  return table;
}

// A stripped program with that table.
std::string stripped_program() {
  const std::string names("\0.go.module\0.gopclntab\0", 23);
  const std::string table = go_table(0);
  std::string module(22 * 8, '\0');
  append(module, code);
  Elf64_Ehdr header{};
  std::memcpy(header.e_ident, ELFMAG, SELFMAG);
  header.e_ident[EI_CLASS] = ELFCLASS64;
  header.e_ident[EI_DATA] = ELFDATA2LSB;
  header.e_phoff = sizeof header;
  header.e_phnum = 1;
  header.e_phentsize = sizeof(Elf64_Phdr);
  header.e_shoff = header.e_phoff + sizeof(Elf64_Phdr);
  header.e_shnum = 3;
  header.e_shentsize = sizeof(Elf64_Shdr);
  const uint64_t end = header.e_shoff + 3 * sizeof(Elf64_Shdr);
  std::string file;
  append(file, header);
  append(file, Elf64_Phdr{.p_type = PT_LOAD,
                          .p_flags = PF_X,
                          .p_offset = code,
                          .p_vaddr = code,
                          .p_paddr = 0,
                          .p_filesz = 32,
                          .p_memsz = 32,
                          .p_align = 0});
  const auto add_section = [&](uint32_t name, uint64_t offset, uint64_t size) {
    Elf64_Shdr section{};
    section.sh_name = name;
    section.sh_type = SHT_PROGBITS;
    section.sh_offset = offset;
    section.sh_size = size;
    append(file, section);
  };
  add_section(0, end, names.size());
  add_section(1, end + names.size(), module.size());
  add_section(12, end + names.size() + module.size(), table.size());
  file += names + module + table;
  file.resize(code + 32);
  return file;
}

}  // namespace

TEST_CASE("a stripped program in Go keeps the names of its functions") {
  const std::string program = stripped_program();
  const uint64_t offsets[] = {code + 20};
  FunctionsInFile functions;
  REQUIRE(add_functions(program, offsets, GoTable::used, functions));
  REQUIRE(functions.contains(code + 16));
  CHECK(functions[code + 16].name == "main.work");
  CHECK(functions[code + 16].end == code + 32);
  functions.clear();
  REQUIRE(add_functions(program, offsets, GoTable::ignored, functions));
  CHECK(functions[code + 20].name.empty());
}

TEST_CASE("the table of a program in Go knows where its functions begin and end") {
  const std::string told = go_table(code);
  const auto functions = GoFunctions::read(told, 0);
  REQUIRE(functions);
  CHECK(functions->find(code + 15)->name == "_rt0_amd64");
  CHECK(functions->find(code + 16)->name == "main.work");
  CHECK_FALSE(functions->find(code + 32));
  CHECK_FALSE(functions->find(code - 1));
  CHECK_FALSE(GoFunctions::read(go_table(0), 0));
  CHECK_FALSE(GoFunctions::read(std::string_view(told).substr(0, 80), 0));
  CHECK_FALSE(GoFunctions::read("x", 0));
}

TEST_CASE("a file can't have its table of symbols searched thousands of times") {
  Elf64_Ehdr header{};
  std::memcpy(header.e_ident, ELFMAG, SELFMAG);
  header.e_ident[EI_CLASS] = ELFCLASS64;
  header.e_ident[EI_DATA] = ELFDATA2LSB;
  header.e_shoff = sizeof header;
  header.e_shnum = 5000;  // They have no size, so all are the same one.
  std::string file;
  append(file, header);
  append(file, Elf64_Shdr{.sh_name = 0, .sh_type = SHT_SYMTAB});
  CHECK(std::ranges::count(ElfSections::read(file).sections, Elf64_Word{SHT_SYMTAB},
                           &Elf64_Shdr::sh_type) == 1);
}

}  // namespace alloy::pyroscope::ebpf
