// The functions that PHP runs, read from the memory of its process.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "components/pyroscope/ebpf/address_cache.h"
#include "components/pyroscope/ebpf/remote_memory.h"
#include "components/pyroscope/ebpf/script_function.h"

namespace alloy::pyroscope::ebpf {

// Offsets within the structures, in bytes.
struct PhpLayout {
  uint32_t current_frame = 0;  // An offset in the variable executor_globals.
  uint32_t function_file = 0;  // The function's first and last line numbers come next.
};
// `registry` is the variable module_registry, which is empty for the first moments of a process.
bool has_php_modules(uint64_t registry, RemoteMemory& memory);
// The first module tells the version. Returns nothing if that isn't known.
std::optional<PhpLayout> php_layout(uint64_t registry, RemoteMemory& memory);

// Only one thread at a time may use this class. All calls block briefly.
class PhpStacks {
 public:
  // `globals` is the variable executor_globals, which only builds without threads have.
  PhpStacks(const PhpLayout& layout, uint64_t globals, RemoteMemory memory)
      : layout_(layout), globals_(globals), memory_(std::move(memory)) {}

  // The innermost function comes first.
  std::vector<ScriptFrame> read(uint64_t now);
  // Returns false once the process has ended or runs another program.
  bool is_there() { return !memory_.text(globals_, 1).empty(); }

 private:
  // Returns null if there is no function.
  std::shared_ptr<const ScriptFunction> line_at(uint64_t function, uint64_t instruction,
                                                uint64_t now);
  // Returns the line of an instruction, or the function's first one if it isn't one of its own.
  uint32_t line_in(uint64_t function, uint64_t instruction);
  std::shared_ptr<const ScriptFunction> read_line(uint64_t function, uint32_t line);
  std::string text_at(uint64_t address);

  PhpLayout layout_;
  uint64_t globals_ = 0;
  RemoteMemory memory_;
  AddressCache<ScriptFunction> lines_{Trust::brief};
};

}  // namespace alloy::pyroscope::ebpf
