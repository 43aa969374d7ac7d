#include "components/pyroscope/ebpf/ruby/ruby_stacks.h"

#include <algorithm>
#include <cstring>

#include "components/pyroscope/ebpf/ruby/ruby_lines.h"

namespace alloy::pyroscope::ebpf {
namespace {

constexpr size_t ruby_frames_max = 512;
constexpr uint64_t ruby_text_bytes_max = 4096;
constexpr uint64_t ruby_lines_max = 1 << 16;
constexpr uint64_t value_bytes = 8;

// These offsets are the same in all versions of Ruby.
constexpr uint64_t context_frame = 16;
constexpr uint64_t frame_function = 16;
constexpr uint64_t frame_environment = 32;
constexpr uint64_t function_body = 16;
constexpr uint64_t body_size = 4;
constexpr uint64_t body_instructions = 8;
constexpr uint64_t body_path = 64;
constexpr uint64_t body_name = 72;
constexpr uint64_t body_end = 96;

// These masks and values apply to the first word of an object or of a frame's environment.
constexpr uint64_t type_mask = 0x1f;
constexpr uint64_t type_text = 5;
constexpr uint64_t type_array = 7;
constexpr uint64_t flag_of_text_elsewhere = 1 << 13;
constexpr uint64_t flag_of_array_here = 1 << 13;
constexpr uint64_t flag_of_outermost_frame = 0x20;

class RubyFunction final : public ScriptFunction {
 public:
  RubyFunction(std::string name, std::string file, RubyLines lines, uint64_t instructions)
      : ScriptFunction(std::move(name), std::move(file)),
        lines_(std::move(lines)),
        instructions_(instructions) {}
  // `instruction` is the address of the instruction that runs next.
  int64_t line_at(uint64_t instruction) const override {
    const uint64_t next = (instruction - instructions_) / value_bytes;
    return lines_.at(next == 0 ? 0 : next - 1);
  }

 private:
  RubyLines lines_;
  uint64_t instructions_;
};

}  // namespace

std::optional<RubyLayout> ruby_layout(std::string_view version) {
  RubyLayout layout{.context_in_ractor = 520,
                    .machine_stack = 152,
                    .frame_bytes = 56,
                    .lines = 120,
                    .line_bytes = 8};
  if (version.starts_with("2.6.") || version.starts_with("2.7.")) {
    layout.context_in_ractor = 0;
    if (version.starts_with("2.6.")) layout.machine_stack = 0;
  } else if (version.starts_with("3.0.")) {
    layout.machine_stack = 0;
  } else if (version.starts_with("3.1.")) {
    layout.machine_stack = 144;
    layout.frame_bytes = 64;
    layout.line_bytes = 12;
  } else if (version.starts_with("3.2.")) {
    layout.frame_bytes = 64;
    layout.lines = 112;
    layout.line_bytes = 12;
    layout.has_length_before_text = true;
  } else {
    return std::nullopt;
  }
  return layout;
}

std::vector<ScriptFrame> RubyStacks::read(std::optional<uint64_t> stack_pointer, uint64_t now) {
  memory_.forget();
  uint64_t context = memory_.word(context_);
  if (context != 0 && layout_.context_in_ractor != 0)
    context = memory_.word(context + layout_.context_in_ractor);
  if (context == 0) return {};
  if (stack_pointer && layout_.machine_stack != 0) {
    const uint64_t begin = memory_.word(context + layout_.machine_stack);
    const uint64_t size = memory_.word(context + layout_.machine_stack + 2 * sizeof(uint64_t));
    if (*stack_pointer > begin || begin - *stack_pointer > size) return {};
  }
  // The outermost frame stands for no function.
  const uint64_t end = memory_.word(context) +
                       memory_.word(context + sizeof(uint64_t)) * value_bytes - layout_.frame_bytes;
  std::vector<ScriptFrame> stack;
  uint64_t frame = memory_.word(context + context_frame);
  for (size_t i = 0; frame < end && i < ruby_frames_max; ++i, frame += layout_.frame_bytes) {
    const uint64_t instruction = memory_.word(frame);
    const uint64_t code = memory_.word(frame + frame_function);
    // Functions in C have neither an instruction nor code.
    if (instruction != 0 && code != 0) {
      auto function = function_at(code, now);
      if (!function) break;
      stack.push_back({std::move(function), instruction});
    }
    const uint64_t flags = memory_.word(memory_.word(frame + frame_environment));
    const bool is_outermost = (flags & flag_of_outermost_frame) != 0;
    if (is_outermost && !stack.empty() && stack.back().function) stack.emplace_back();
  }
  return stack;
}

std::shared_ptr<const ScriptFunction> RubyStacks::function_at(uint64_t code, uint64_t now) {
  uint64_t body = 0;
  const auto identify = [&] {
    body = memory_.word(code + function_body);
    return memory_.text(body + body_instructions, body_end - body_instructions);
  };
  return functions_.find(code, now, identify, [&] { return read_function(body); });
}

std::shared_ptr<const ScriptFunction> RubyStacks::read_function(uint64_t body) {
  std::string name = text_at(memory_.word(body + body_name));
  if (name.empty()) return nullptr;
  const uint64_t instructions = memory_.record<uint32_t>(body + body_size);
  const uint64_t count = memory_.record<uint32_t>(body + layout_.lines + 2 * sizeof(uint64_t));
  RubyLines lines;
  if (count <= ruby_lines_max && instructions <= ruby_lines_max * 16) {
    const std::string entries =
        memory_.text(memory_.word(body + layout_.lines), count * layout_.line_bytes);
    for (size_t at = 0; at < entries.size(); at += layout_.line_bytes) {
      int32_t line = 0;
      std::memcpy(&line, entries.data() + at, sizeof line);
      lines.lines.push_back(line);
    }
    uint64_t bytes = RubyLines::counts_bytes;
    if (instructions > RubyLines::counted_positions) {
      bytes +=
          ((instructions - RubyLines::counted_positions - 1) / RubyLines::block_positions + 1) *
          RubyLines::block_bytes;
    }
    if (count > 1) lines.positions = memory_.text(memory_.word(body + layout_.lines + 24), bytes);
  }
  return std::make_shared<RubyFunction>(std::move(name), path_at(memory_.word(body + body_path)),
                                        std::move(lines), memory_.word(body + body_instructions));
}

std::string RubyStacks::text_at(uint64_t address) {
  const uint64_t flags = memory_.word(address);
  if ((flags & type_mask) != type_text) return {};
  const bool is_elsewhere = (flags & flag_of_text_elsewhere) != 0;
  uint64_t length = memory_.word(address + 16);
  uint64_t text = address + 24;
  if (is_elsewhere) {
    text = memory_.word(text);
  } else if (!layout_.has_length_before_text) {
    length = flags >> 14 & 0x1f;
    text = address + 16;
  }
  return memory_.text(text, std::min(length, ruby_text_bytes_max));
}

// The object is either the path, or an array of the path and the absolute path.
std::string RubyStacks::path_at(uint64_t address) {
  const uint64_t flags = memory_.word(address);
  if ((flags & type_mask) != type_array) return text_at(address);
  const bool is_here = (flags & flag_of_array_here) != 0;
  const uint64_t values = is_here ? address + 16 : memory_.word(address + 32);
  const std::string path = text_at(memory_.word(values + value_bytes));
  return path.empty() ? text_at(memory_.word(values)) : path;
}

}  // namespace alloy::pyroscope::ebpf
