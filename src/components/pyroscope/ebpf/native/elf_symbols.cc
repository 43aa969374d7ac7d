#include "components/pyroscope/ebpf/native/elf_symbols.h"

#include <algorithm>
#include <cstring>
#include <optional>
#include <utility>
#include <vector>

#include "components/pyroscope/ebpf/native/elf_sections.h"
#include "components/pyroscope/ebpf/native/go_functions.h"

namespace alloy::pyroscope::ebpf {
namespace {

constexpr uint64_t symbols_at_once = 1 << 15;

// An address to look up, and the last function that begins before it. Of several functions with the
// same start, the largest counts.
struct Place {
  uint64_t address = 0;
  uint64_t offset = 0;
  std::pair<uint64_t, uint64_t> extent = {};  // The start and size of the function.
  FileView function = {};                     // A view of the file from the function's name on.
};

// Converts file offsets to load addresses, and returns them sorted by address.
std::vector<Place> places_of(const FileView& file, const Elf64_Ehdr& header,
                             std::span<const uint64_t> offsets) {
  std::vector<Place> places;
  for (uint64_t i = 0; i < header.e_phnum; ++i) {
    const auto segment = file.record<Elf64_Phdr>(header.e_phoff + i * header.e_phentsize);
    if (segment.p_type != PT_LOAD) continue;
    for (const uint64_t offset : offsets) {
      if (offset >= segment.p_offset && offset - segment.p_offset < segment.p_filesz)
        places.push_back({offset - segment.p_offset + segment.p_vaddr, offset});
    }
  }
  std::ranges::sort(places, {}, &Place::address);
  return places;
}

// Records each function at the first wanted address that follows its start.
void search(std::string_view symbols, const FileView& texts, std::vector<Place>& places) {
  for (size_t at = 0; at + sizeof(Elf64_Sym) <= symbols.size(); at += sizeof(Elf64_Sym)) {
    Elf64_Sym symbol;
    std::memcpy(&symbol, symbols.data() + at, sizeof symbol);
    const auto type = ELF64_ST_TYPE(symbol.st_info);
    const bool is_function = type == STT_FUNC || type == STT_GNU_IFUNC;
    if (!is_function || symbol.st_value == 0 || symbol.st_name >= texts.size()) continue;
    const auto place = std::ranges::lower_bound(places, symbol.st_value, {}, &Place::address);
    const std::pair extent(symbol.st_value, symbol.st_size);
    if (place == places.end() || extent <= place->extent) continue;
    place->extent = extent;
    place->function = texts.part(symbol.st_name, texts.size());
  }
}

std::optional<GoFunctions> go_functions_of(const FileView& file, const ElfSections& elf) {
  if (elf.header.e_shstrndx >= elf.sections.size()) return std::nullopt;
  const Elf64_Shdr& texts = elf.sections[elf.header.e_shstrndx];
  FileView table;
  uint64_t text = 0;
  for (const Elf64_Shdr& section : elf.sections) {
    const std::string name = file.part(texts.sh_offset, texts.sh_size).name(section.sh_name);
    if (name.ends_with(".gopclntab")) table = file.part(section.sh_offset, section.sh_size);
    // The type moduledata in Go's src/runtime/symtab.go, whose member `text` is its 23rd word.
    if (name == ".go.module") text = file.record<uint64_t>(section.sh_offset + 22 * 8);
  }
  return GoFunctions::read(table, text);
}

// Returns the function at an address.
std::pair<uint64_t, FunctionInFile> function_at(const Place& place) {
  const auto [begin, size] = place.extent;
  const uint64_t distance = place.address - begin;
  // Functions written in assembler often don't say how long they are.
  if (size == 0 || distance >= size)
    return {place.offset,
            FunctionInFile{place.offset + 1, size == 0 ? place.function.name(0) : ""}};
  return {place.offset - distance,
          FunctionInFile{place.offset - distance + size, place.function.name(0)}};
}

}  // namespace

Result<> add_functions(const FileView& file, std::span<const uint64_t> offsets, GoTable go_table,
                       FunctionsInFile& functions) {
  const ElfSections elf = ElfSections::read(file);
  if (!elf.is_known) return fail("no ELF file for 64 bits", ErrorKind::invalid);
  std::vector<Place> places = places_of(file, elf.header, offsets);
  for (const Elf64_Shdr& table : elf.sections) {
    if (table.sh_type != SHT_SYMTAB && table.sh_type != SHT_DYNSYM) continue;
    const Elf64_Shdr texts = elf.names_of(table);
    const FileView symbols = file.part(table.sh_offset, table.sh_size);
    constexpr uint64_t bytes_at_once = symbols_at_once * sizeof(Elf64_Sym);
    for (uint64_t at = 0; at < symbols.size(); at += bytes_at_once)
      search(symbols.text(at, bytes_at_once), file.part(texts.sh_offset, texts.sh_size), places);
  }
  std::optional<GoFunctions> go_functions;
  if (go_table == GoTable::used) go_functions = go_functions_of(file, elf);
  const Place* before = nullptr;
  for (Place& place : places) {
    if (before != nullptr && before->extent > place.extent) {
      place.extent = before->extent;
      place.function = before->function;
    }
    before = &place;
    auto [offset, function] = function_at(place);
    if (function.name.empty() && go_functions) {
      if (const auto found = go_functions->find(place.address)) {
        offset = place.offset - (place.address - found->begin);
        function = {offset + (found->end - found->begin), std::string(found->name)};
      }
    }
    functions.insert_or_assign(offset, std::move(function));
  }
  return {};
}

}  // namespace alloy::pyroscope::ebpf
