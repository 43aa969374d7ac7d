// Names of the functions of this process, for profiles: from the symbol tables of the program and
// of its libraries, as far as they have not been stripped.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/system/file_handle.h"

namespace alloy {

class Symbols {
 public:
  // Reads the program's own symbol table.
  Symbols();

  // Returns the demangled name of the function at an address, or an empty text.
  std::string name_of(void* address) const;

 private:
  struct Symbol {
    uint64_t start = 0;
    uint64_t bytes = 0;
    uint64_t name = 0;  // The offset of the name in the program's file.
  };
  const FileHandle program_;
  uint64_t base_ = 0;            // The address at which the program was loaded.
  std::vector<Symbol> symbols_;  // Sorted by address.
};

}  // namespace alloy
