// The subroutines that the first thread of Perl runs, read from the memory of its process.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "components/pyroscope/ebpf/address_cache.h"
#include "components/pyroscope/ebpf/remote_memory.h"
#include "components/pyroscope/ebpf/script_function.h"

namespace alloy::pyroscope::ebpf {

// Offsets within the structures, in bytes, for builds with threads, as distributions make them.
struct PerlLayout {
  // An offset in the interpreter. The current stack is two words later.
  uint32_t current_statement = 0;
  uint32_t context_bytes = 0;
  uint32_t context_subroutine = 0;
  bool has_name_in_body = false;  // If false, a package's name follows its symbol table.
};
// Returns the layout for a minor version such as 36, or nothing if that is unknown.
std::optional<PerlLayout> perl_layout(int version);

// Only one thread at a time may use this class. All calls block briefly.
class PerlStacks {
 public:
  // `interpreter` is the variable PL_curinterp.
  PerlStacks(const PerlLayout& layout, uint64_t interpreter, RemoteMemory memory)
      : layout_(layout), variable_(interpreter), memory_(std::move(memory)) {}

  // The innermost subroutine comes first.
  std::vector<ScriptFrame> read(uint64_t now);
  // Returns false once the process has ended or runs another program.
  bool is_there() { return !memory_.text(variable_, 1).empty(); }

 private:
  struct Call {
    uint64_t subroutine = 0;  // 0 stands for the code of a file outside of its subroutines.
    uint64_t statement = 0;   // The statement that runs in the subroutine.
  };
  std::vector<Call> walk(uint64_t interpreter);
  // Returns null if `call` isn't a valid call.
  std::shared_ptr<const ScriptFunction> line_of(const Call& call, uint64_t now);
  // Returns the body of a value, or 0 unless it has this type.
  uint64_t body_of(uint64_t value, uint8_t type);
  // Returns a subroutine's name as "Package::name", or an empty text.
  std::string subroutine_name(uint64_t subroutine);
  std::string package_name(uint64_t package);
  std::string key_at(uint64_t address);

  PerlLayout layout_;
  uint64_t variable_ = 0;
  RemoteMemory memory_;
  AddressCache<ScriptFunction> lines_{Trust::brief};
};

}  // namespace alloy::pyroscope::ebpf
