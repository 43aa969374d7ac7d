// The lines of the source text that Python's instructions come from. Each of three generations of
// versions has its own table (Objects/lnotab_notes.txt and Objects/locations.md in CPython, since
// 3.14 InternalDocs/code_objects.md).
#pragma once

#include <cstdint>
#include <string_view>

namespace alloy::pyroscope::ebpf {

enum class PythonLineTable : uint8_t {
  differences,  // The format up to Python 3.9.
  ranges,       // The format of Python 3.10.
  locations,    // The format from Python 3.11 on.
};

// The line of an instruction, by its offset in bytes; the first line of its function if the table
// doesn't tell.
int64_t python_line(PythonLineTable kind, std::string_view table, int64_t first_line,
                    uint64_t offset);

}  // namespace alloy::pyroscope::ebpf
