// The functions of a program in Go, by the table that it carries for its own stack traces.
// Stripping takes all other names away, but not this table. Its layout is that of Go 1.18 and
// later, as src/runtime/symtab.go in Go describes it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "components/pyroscope/ebpf/native/file_view.h"

namespace alloy::pyroscope::ebpf {

struct GoFunction {
  uint64_t begin = 0;
  uint64_t end = 0;  // The address just past the function.
  std::string name;
};

// Finds functions in a Go program's function table, which isn't copied and must outlive this.
class GoFunctions {
 public:
  // `table` is the section .gopclntab of a program, and `text` the address of its code in Go for
  // tables that don't tell it. None if it is no such table.
  static std::optional<GoFunctions> read(const FileView& table, uint64_t text);

  std::optional<GoFunction> find(uint64_t address) const;

 private:
  uint64_t number(uint64_t offset, size_t bytes) const;
  uint64_t begin_of(uint64_t index) const;

  FileView table_;
  uint64_t text_ = 0;
  uint64_t count_ = 0;
  uint64_t names_ = 0;      // The start of the names in the table.
  uint64_t functions_ = 0;  // The start of the functions in the table.
};

}  // namespace alloy::pyroscope::ebpf
