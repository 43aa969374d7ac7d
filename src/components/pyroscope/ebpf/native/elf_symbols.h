// The functions of an ELF file, by their place in it.
#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <string>

#include "base/error.h"
#include "components/pyroscope/ebpf/native/file_view.h"

namespace alloy::pyroscope::ebpf {

// A function's range of offsets in the file. A range without a name has no known function.
struct FunctionInFile {
  uint64_t end = 0;  // The address after the function.
  std::string name;
};
using FunctionsInFile = std::map<uint64_t, FunctionInFile>;  // The key is the start address.

// Decides whether to read the function names that remain in stripped Go programs.
enum class GoTable : uint8_t { ignored, used };

// Adds the functions that lie at some offsets of a program or library for 64-bit processors, as far
// as it has symbols. That takes one pass over them, and nothing else of the file is kept: programs
// have hundreds of thousands, and a profile asks for a few.
Result<> add_functions(const FileView& file, std::span<const uint64_t> offsets, GoTable go_table,
                       FunctionsInFile& functions);

}  // namespace alloy::pyroscope::ebpf
