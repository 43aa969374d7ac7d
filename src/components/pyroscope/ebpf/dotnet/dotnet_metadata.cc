#include "components/pyroscope/ebpf/dotnet/dotnet_metadata.h"

#include <algorithm>
#include <string_view>

namespace alloy::pyroscope::ebpf {
namespace {

using namespace std::string_view_literals;

// The tables of the largest assemblies take a few MiB, and lie between the root and the strings.
constexpr uint64_t dotnet_search_bytes_max = 32 << 20;
constexpr uint32_t dotnet_root_signature = 0x424a'5342;
constexpr size_t dotnet_streams_max = 16;
constexpr size_t dotnet_name_bytes_max = 1024;
constexpr size_t dotnet_nesting_max = 16;

// The numbers of the tables that hold names, each followed by the numbers of its columns.
constexpr size_t dotnet_types = 0x02;
constexpr size_t dotnet_type_name = 1;
constexpr size_t dotnet_type_namespace = 2;
constexpr size_t dotnet_type_methods = 5;
constexpr size_t dotnet_methods = 0x06;
constexpr size_t dotnet_method_name = 3;
constexpr size_t dotnet_nested_types = 0x29;

// A letter stands for each column of each table. Digits are numbers with so many bytes; S, G and B
// are offsets in the heaps of strings, GUIDs and blobs; the others are references.
constexpr std::string_view dotnet_columns[] = {
    "2SGGG", "rSS", "4SSdfm",    "f",   "2SB",  "m",   "422SBp", "p",    "22S", "td",  "uSB",
    "2cB",   "ayB", "hB",        "2sB", "24t",  "4f",  "B",      "te",   "e",   "2Sd", "to",
    "o",     "2SB", "2mn",       "tkk", "S",    "B",   "2wSx",   "4f",   "44",  "4",   "422224BSS",
    "4",     "444", "22224BSSB", "4z",  "444z", "4SB", "44SSi",  "44Si", "tt"};

// A reference is a row of one of these tables, with some bits that tell which.
struct DotnetReference {
  char letter;
  unsigned tag_bits;
  std::string_view tables;
};
constexpr DotnetReference dotnet_references[] = {
    {'t', 0, "\x02"},
    {'f', 0, "\x04"},
    {'m', 0, "\x06"},
    {'p', 0, "\x08"},
    {'e', 0, "\x14"},
    {'o', 0, "\x17"},
    {'x', 0, "\x1a"},
    {'z', 0, "\x23"},
    {'d', 2, "\x02\x01\x1b"},          // The coded index TypeDefOrRef.
    {'c', 2, "\x04\x08\x17"},          // HasConstant, a coded index of ECMA-335.
    {'h', 1, "\x04\x08"},              // HasFieldMarshal, a coded index of ECMA-335.
    {'s', 2, "\x02\x06\x20"},          // The coded index HasDeclSecurity.
    {'u', 3, "\x02\x01\x1a\x06\x1b"},  // The coded index MemberRefParent.
    {'n', 1, "\x14\x17"},              // The coded index HasSemantics.
    {'k', 1, "\x06\x0a"},              // The coded index MethodDefOrRef.
    {'w', 1, "\x04\x06"},              // The coded index MemberForwarded.
    {'i', 2, "\x26\x23\x27"},          // The coded index Implementation.
    {'y', 3, "\x06\x0a"},              // The coded index CustomAttributeType.
    {'r', 2, "\x00\x1a\x23\x01"sv},    // The coded index ResolutionScope.
    // The coded index HasCustomAttribute.
    {'a', 5,
     "\x06\x04\x01\x02\x08\x09\x0a\x00\x0e\x17\x14\x11\x1a\x1b\x20\x23\x26\x27\x28\x2a\x2c\x2b"sv},
};

}  // namespace

std::optional<DotnetMetadata> DotnetMetadata::around(uint64_t string, RemoteMemory& memory) {
  constexpr uint64_t page_bytes = RemoteMemory::page_bytes;
  const std::string_view signature(reinterpret_cast<const char*>(&dotnet_root_signature), 4);
  for (uint64_t back = string % page_bytes; back < dotnet_search_bytes_max; back += page_bytes) {
    // The root is aligned, so its signature lies within a page.
    const std::string page = memory.text(string - back, page_bytes);
    if (page.empty()) break;
    for (size_t at = page.find(signature); at != std::string::npos;
         at = page.find(signature, at + 1))
      if (auto metadata = read(string - back + at, string, memory)) return metadata;
  }
  return std::nullopt;
}

std::optional<DotnetMetadata> DotnetMetadata::read(uint64_t root, uint64_t string,
                                                   RemoteMemory& memory) {
  // The list of streams follows a version of any length.
  uint64_t at = root + 16 + memory.record<uint32_t>(root + 12);
  const size_t count = std::min<size_t>(memory.record<uint16_t>(at + 2), dotnet_streams_max);
  at += 4;
  DotnetMetadata metadata;
  uint64_t tables = 0;
  for (size_t i = 0; i < count; ++i) {
    const uint64_t begin = root + memory.record<uint32_t>(at);
    const std::string name = memory.terminated_text(at + 8, 32);
    if (name == "#~") tables = begin;
    if (name == "#Strings" && string - begin < memory.record<uint32_t>(at + 4))
      metadata.strings_ = begin;
    at += 8 + (name.size() / 4 + 1) * 4;
  }
  if (tables == 0 || metadata.strings_ == 0) return std::nullopt;
  metadata.read_tables(tables, memory);
  return metadata;
}

void DotnetMetadata::read_tables(uint64_t stream, RemoteMemory& memory) {
  static_assert(std::size(dotnet_columns) == table_count);
  wide_heaps_ = memory.record<uint8_t>(stream + 6);
  const uint64_t present = memory.word(stream + 8);
  uint64_t at = stream + 24;
  for (size_t table = 0; table < rows_.size(); ++table) {
    if ((present >> table & 1) == 0) continue;
    rows_[table] = memory.record<uint32_t>(at);
    at += sizeof(uint32_t);
  }
  for (size_t table = 0; table < table_count; ++table) {
    tables_[table] = at;
    at += rows_[table] * columns_bytes(table, dotnet_columns[table].size());
  }
}

uint32_t DotnetMetadata::column_bytes(char column) const {
  if (column == '2' || column == '4') return column - '0';
  if (const size_t heap = "SGB"sv.find(column); heap != std::string_view::npos)
    return (wide_heaps_ >> heap & 1) != 0 ? 4 : 2;
  const auto* reference = std::ranges::find(dotnet_references, column, &DotnetReference::letter);
  const bool is_wide = std::ranges::any_of(reference->tables, [&](char table) {
    return rows_[table] >> (16 - reference->tag_bits) != 0;
  });
  return is_wide ? 4 : 2;
}

uint64_t DotnetMetadata::columns_bytes(size_t table, size_t count) const {
  uint64_t bytes = 0;
  for (const char column : dotnet_columns[table].substr(0, count)) bytes += column_bytes(column);
  return bytes;
}

uint32_t DotnetMetadata::cell(size_t table, uint32_t row, size_t column,
                              RemoteMemory& memory) const {
  const std::string_view columns = dotnet_columns[table];
  const uint64_t at = tables_[table] + (row - 1) * columns_bytes(table, columns.size()) +
                      columns_bytes(table, column);
  return column_bytes(columns[column]) == 2 ? memory.record<uint16_t>(at)
                                            : memory.record<uint32_t>(at);
}

std::string DotnetMetadata::text_in(size_t table, uint32_t row, size_t column,
                                    RemoteMemory& memory) const {
  return memory.terminated_text(strings_ + cell(table, row, column, memory), dotnet_name_bytes_max);
}

uint32_t DotnetMetadata::last_row_up_to(size_t table, size_t column, uint32_t value,
                                        RemoteMemory& memory) const {
  uint32_t low = 0;
  for (uint32_t high = rows_[table]; low < high;) {
    const uint32_t middle = high - (high - low) / 2;
    if (cell(table, middle, column, memory) <= value) {
      low = middle;
    } else {
      high = middle - 1;
    }
  }
  return low;
}

// Each type names its first method, and has those up to the first one of the next type.
uint32_t DotnetMetadata::type_of(uint32_t method, RemoteMemory& memory) const {
  if (method == 0 || method > rows_[dotnet_methods]) return 0;
  return last_row_up_to(dotnet_types, dotnet_type_methods, method, memory);
}

std::string DotnetMetadata::name_of(uint32_t method, RemoteMemory& memory) const {
  uint32_t type = type_of(method, memory);
  if (type == 0) return {};
  std::string name = text_in(dotnet_types, type, dotnet_type_name, memory) + '.' +
                     text_in(dotnet_methods, method, dotnet_method_name, memory);
  for (size_t i = 0; i < dotnet_nesting_max; ++i) {
    const uint32_t row = last_row_up_to(dotnet_nested_types, 0, type, memory);
    if (row == 0 || cell(dotnet_nested_types, row, 0, memory) != type) break;
    type = cell(dotnet_nested_types, row, 1, memory);
    name = text_in(dotnet_types, type, dotnet_type_name, memory) + '/' + name;
  }
  const std::string space = text_in(dotnet_types, type, dotnet_type_namespace, memory);
  return space.empty() ? name : space + '.' + name;
}

}  // namespace alloy::pyroscope::ebpf
