#include "components/pyroscope/ebpf/php/php_stacks.h"

#include <algorithm>

namespace alloy::pyroscope::ebpf {
namespace {

constexpr size_t php_frames_max = 512;
constexpr uint64_t php_text_bytes_max = 4096;

// These offsets are the same in all versions of PHP.
constexpr uint64_t php_table_entries = 16;
constexpr uint64_t php_table_count = 28;
constexpr uint64_t php_module_interface = 4;
constexpr uint64_t php_frame_function = 24;
constexpr uint64_t php_frame_caller = 48;
constexpr uint64_t php_function_name = 8;
constexpr uint64_t php_function_class = 16;
constexpr uint64_t php_class_name = 8;
constexpr uint64_t php_instruction_line = 24;
constexpr uint64_t php_text_type = 4;
constexpr uint64_t php_text_length = 16;
constexpr uint64_t php_text_data = 24;

// The values of a function's first byte, and PHP's type tag for strings.
enum PhpFunctionKind : uint8_t { php_built_in = 1, php_in_script = 2, php_evaluated = 4 };
constexpr uint8_t php_type_of_text = 6;

}  // namespace

bool has_php_modules(uint64_t registry, RemoteMemory& memory) {
  return memory.record<uint32_t>(registry + php_table_count) != 0;
}

std::optional<PhpLayout> php_layout(uint64_t registry, RemoteMemory& memory) {
  const uint64_t module = memory.word(memory.word(registry + php_table_entries));
  // The date of the interface for modules changes whenever the structures do.
  switch (memory.record<uint32_t>(module + php_module_interface)) {
    case 2018'07'31:  // PHP 7.3
      return PhpLayout{.current_frame = 488, .function_file = 128};
    case 2019'09'02:  // PHP 7.4
      return PhpLayout{.current_frame = 488, .function_file = 136};
    case 2020'09'30:  // PHP 8.0
    case 2021'09'02:  // PHP 8.1
    case 2023'08'31:  // PHP 8.3
      return PhpLayout{.current_frame = 488, .function_file = 144};
    case 2022'08'29:  // PHP 8.2
      return PhpLayout{.current_frame = 488, .function_file = 152};
    case 2024'09'24:  // PHP 8.4
      return PhpLayout{.current_frame = 488, .function_file = 168};
    case 2025'09'25:  // PHP 8.5
      return PhpLayout{.current_frame = 512, .function_file = 168};
    default:
      return std::nullopt;
  }
}

std::vector<ScriptFrame> PhpStacks::read(uint64_t now) {
  memory_.forget();
  std::vector<ScriptFrame> stack;
  uint64_t frame = memory_.word(globals_ + layout_.current_frame);
  for (size_t i = 0; frame != 0 && i < php_frames_max; ++i) {
    // Frames without a function or a name only link other frames, and are skipped.
    if (const uint64_t function = memory_.word(frame + php_frame_function); function != 0) {
      auto line = line_at(function, memory_.word(frame), now);
      if (!line) return {};
      if (!line->name().empty()) stack.push_back({std::move(line)});
    }
    frame = memory_.word(frame + php_frame_caller);
  }
  return stack;
}

// Each closure has a copy of its function, whose memory the next closure gets at once. So the
// instruction is part of the key.
std::shared_ptr<const ScriptFunction> PhpStacks::line_at(uint64_t function, uint64_t instruction,
                                                         uint64_t now) {
  uint32_t line = 0;
  const auto identify = [&] {
    std::string identity = memory_.text(function + php_function_name, 16);
    if (identity.empty() || memory_.record<uint8_t>(function) == php_built_in) return identity;
    line = line_in(function, instruction);
    return identity + memory_.text(function + layout_.function_file, 16) + std::to_string(line);
  };
  return lines_.find(key_of(function, instruction), now, identify,
                     [&] { return read_line(function, line); });
}

uint32_t PhpStacks::line_in(uint64_t function, uint64_t instruction) {
  const auto first = memory_.record<uint32_t>(function + layout_.function_file + 8);
  const auto last = memory_.record<uint32_t>(function + layout_.function_file + 12);
  const auto line = memory_.record<uint32_t>(instruction + php_instruction_line);
  return line >= first && line <= last ? line : first;
}

std::shared_ptr<const ScriptFunction> PhpStacks::read_line(uint64_t function, uint32_t line) {
  const auto kind = memory_.record<uint8_t>(function);
  const uint64_t name_address = memory_.word(function + php_function_name);
  std::string name = text_at(name_address);
  if (name.empty() && name_address != 0) return nullptr;
  if (const uint64_t owner = memory_.word(function + php_function_class);
      owner != 0 && !name.empty()) {
    // The name of an anonymous class continues with its source location after a zero byte.
    const std::string class_name = text_at(memory_.word(owner + php_class_name));
    name = class_name.substr(0, class_name.find('\0')) + "::" + name;
  }
  if (kind != php_in_script && kind != php_evaluated)
    return std::make_shared<OneLine>(kind == php_built_in ? std::move(name) : "", "", 0);
  if (name.empty()) name = kind == php_evaluated ? "<eval'd code>" : "<top-level>";
  return std::make_shared<OneLine>(std::move(name),
                                   text_at(memory_.word(function + layout_.function_file)), line);
}

std::string PhpStacks::text_at(uint64_t address) {
  if ((memory_.record<uint8_t>(address + php_text_type) & 0xf) != php_type_of_text) return {};
  return memory_.text(address + php_text_data,
                      std::min(memory_.word(address + php_text_length), php_text_bytes_max));
}

}  // namespace alloy::pyroscope::ebpf
