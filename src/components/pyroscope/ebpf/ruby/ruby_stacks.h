// The functions that the running thread of CRuby runs, read from the memory of its process.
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
struct RubyLayout {
  uint32_t context_in_ractor = 0;  // 0 if this version has no ractors.
  uint32_t machine_stack = 0;  // The stack's start, with its size two words later; 0 if unknown.
  uint32_t frame_bytes = 0;
  uint32_t lines = 0;  // The line table, followed by its size and its positions.
  uint32_t line_bytes = 0;
  bool has_length_before_text = false;
};
// Returns the layout for a version such as "3.1.2", or nothing if that is unknown.
std::optional<RubyLayout> ruby_layout(std::string_view version);

// Only one thread at a time may use this class. All calls block briefly.
class RubyStacks {
 public:
  // `context` is the variable that leads to the running thread.
  RubyStacks(const RubyLayout& layout, uint64_t context, RemoteMemory memory)
      : layout_(layout), context_(context), memory_(std::move(memory)) {}

  // Returns the frames, innermost first. An entry without a function marks where the interpreter
  // was entered, by itself or from C. The result is empty unless the running thread has this stack
  // pointer.
  std::vector<ScriptFrame> read(std::optional<uint64_t> stack_pointer, uint64_t now);
  // Returns false once the process has ended or runs another program.
  bool is_there() { return memory_.word(context_) != 0; }

 private:
  std::shared_ptr<const ScriptFunction> function_at(uint64_t code, uint64_t now);
  std::shared_ptr<const ScriptFunction> read_function(uint64_t body);
  std::string text_at(uint64_t address);
  std::string path_at(uint64_t address);

  RubyLayout layout_;
  uint64_t context_ = 0;
  RemoteMemory memory_;
  AddressCache<ScriptFunction> functions_{Trust::brief};
};

}  // namespace alloy::pyroscope::ebpf
