// The names of methods in the metadata of an assembly of .NET (ECMA-335, partition II, 22 and 24),
// read where the process has it in memory.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>

#include "components/pyroscope/ebpf/remote_memory.h"

namespace alloy::pyroscope::ebpf {

class DotnetMetadata {
 public:
  // Finds the metadata that has a string at this address, such as the name of its assembly.
  static std::optional<DotnetMetadata> around(uint64_t string, RemoteMemory& memory);

  // Returns the row of the type that has the method in this row, or 0. Rows count from 1 on.
  uint32_t type_of(uint32_t method, RemoteMemory& memory) const;
  // Returns "Namespace.Outer/Inner.Method", or nothing if there is no such method.
  std::string name_of(uint32_t method, RemoteMemory& memory) const;

 private:
  // Metadata tables with higher numbers aren't needed.
  static constexpr size_t table_count = 0x2a;

  // Returns nothing unless `root` is the start of metadata that contains the address `string`.
  static std::optional<DotnetMetadata> read(uint64_t root, uint64_t string, RemoteMemory& memory);
  // Finds where each table begins. `stream` is the address of their header.
  void read_tables(uint64_t stream, RemoteMemory& memory);
  // Returns the size of a column by its letter in the description of the tables.
  uint32_t column_bytes(char column) const;
  // Returns the size of the first so many columns of a table.
  uint64_t columns_bytes(size_t table, size_t count) const;
  uint32_t cell(size_t table, uint32_t row, size_t column, RemoteMemory& memory) const;
  std::string text_in(size_t table, uint32_t row, size_t column, RemoteMemory& memory) const;
  // Returns the last row whose value is at most `value`, or 0. The column must be sorted.
  uint32_t last_row_up_to(size_t table, size_t column, uint32_t value, RemoteMemory& memory) const;

  uint64_t strings_ = 0;
  uint8_t wide_heaps_ = 0;  // One bit for each heap whose offsets take four bytes.
  std::array<uint32_t, 64> rows_ = {};
  std::array<uint64_t, table_count> tables_ = {};
};

}  // namespace alloy::pyroscope::ebpf
