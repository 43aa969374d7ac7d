#include "components/pyroscope/ebpf/python/python_stacks.h"

#include <algorithm>
#include <bit>

#include "base/text.h"
#include "components/pyroscope/shared/own_process_id.h"

namespace alloy::pyroscope::ebpf {
namespace {

constexpr size_t stack_frames_max = 512;
constexpr size_t interpreters_max = 256;
constexpr size_t states_max = 10'000;
constexpr uint64_t instructions_bytes_max = 16 << 20;
constexpr uint64_t line_table_bytes_max = 1 << 16;
constexpr uint64_t text_length_max = 4096;
constexpr int attempts = 3;
// Frames with this or a higher owner value only stand for a call from C.
constexpr uint8_t owner_is_c = 3;
// References to objects may have marks in their lowest bits.
constexpr uint64_t reference_mask = ~uint64_t{7};

class PythonFunction final : public ScriptFunction {
 public:
  PythonFunction(std::string name, std::string file, PythonLineTable kind, std::string table,
                 int64_t first_line)
      : ScriptFunction(std::move(name), std::move(file)),
        kind_(kind),
        table_(std::move(table)),
        first_line_(first_line) {}
  int64_t line_at(uint64_t instruction) const override {
    return python_line(kind_, table_, first_line_, instruction);
  }

 private:
  PythonLineTable kind_;
  std::string table_;
  int64_t first_line_;
};

// "<frozen importlib._bootstrap>" is in the file "_bootstrap.py". That is what Grafana Alloy shows.
std::string file_name_of(std::string file) {
  constexpr std::string_view frozen = "<frozen ";
  if (!file.starts_with(frozen) || !file.ends_with('>')) return file;
  const size_t dot = file.rfind('.');
  const size_t begin = dot == std::string::npos ? frozen.size() : dot + 1;
  if (begin + 1 >= file.size()) return file;
  return file.substr(begin, file.size() - begin - 1) + ".py";
}

// Where the C library keeps the kernel's id of a thread: glibc and musl.
#ifdef __x86_64__
constexpr uint64_t id_places[] = {720, 48};
#else
constexpr uint64_t id_places[] = {208, 32};
#endif

}  // namespace

std::optional<PythonStacks> PythonStacks::create(int minor, uint64_t runtime, RemoteMemory memory) {
  const auto layout = python_layout(minor, runtime, memory);
  if (!layout) return std::nullopt;
  return PythonStacks(*layout, runtime, std::move(memory));
}

int PythonStacks::id_of(uint64_t state) {
  if (layout_.thread_id != 0) return memory_.record<int>(state + layout_.thread_id);
  // Only the address of the C library's thread structure is known, so the id is read from there.
  const uint64_t handle = memory_.word(state + layout_.thread_handle);
  for (const uint64_t place : id_places) {
    const int id = memory_.record<int>(handle + place);
    if (id > 0 && id <= (1 << 22)) return id;  // Linux's largest thread id.
  }
  return 0;
}

uint64_t PythonStacks::frame_of(uint64_t state) {
  const uint64_t frame = memory_.word(state + layout_.thread_frame);
  if (!layout_.frame_in_holder || frame == 0) return frame;
  return memory_.word(frame + *layout_.frame_in_holder);
}

void PythonStacks::find_states() {
  states_.clear();
  uint64_t interpreter = memory_.word(runtime_ + layout_.runtime_interpreters);
  size_t visited = 0;  // The lists that are read may contain a cycle.
  for (size_t i = 0; interpreter != 0 && i < interpreters_max; ++i) {
    uint64_t state = memory_.word(interpreter + layout_.interpreter_threads);
    for (; state != 0 && visited < states_max; ++visited) {
      // A thread may have a state in each interpreter, and the running one is preferred.
      const auto [known, is_new] = states_.try_emplace(id_of(state), state);
      if (!is_new && frame_of(state) != 0) known->second = state;
      state = memory_.word(state + layout_.thread_next);
    }
    interpreter = memory_.word(interpreter + layout_.interpreter_next);
  }
}

uint64_t PythonStacks::state_of(int thread) {
  if (threads_.size() > states_max) threads_.clear();
  const auto [known, is_new] = threads_.try_emplace(thread);
  if (is_new) known->second.own_id = own_process_id(thread);
  const int id = known->second.own_id;
  const auto find = [&] {
    const auto state = states_.find(id);
    return state != states_.end() && id_of(state->second) == id ? state->second : 0;
  };
  if (const uint64_t state = find(); state != 0) return state;
  if (!std::has_single_bit(++known->second.misses)) return 0;
  find_states();
  return find();
}

std::vector<PythonStacks::Frame> PythonStacks::walk(uint64_t frame) {
  std::vector<Frame> frames;
  for (size_t i = 0; frame != 0 && i < stack_frames_max; ++i) {
    const uint64_t code = memory_.word(frame + layout_.frame_code) & reference_mask;
    const bool is_c = layout_.frame_owner != 0 &&
                      memory_.record<uint8_t>(frame + layout_.frame_owner) >= owner_is_c;
    if (code == 0) break;
    uint64_t instruction = 0;
    if (layout_.code_instructions != 0) {
      instruction =
          memory_.word(frame + layout_.frame_instruction) - code - layout_.code_instructions;
    } else {
      instruction = uint64_t{memory_.record<uint32_t>(frame + layout_.frame_instruction)} *
                    layout_.bytes_per_instruction;
    }
    // A frame that hasn't run its first instruction yet has no valid offset.
    if (instruction > instructions_bytes_max) instruction = 0;
    if (!is_c) frames.push_back({code, instruction});
    frame = memory_.word(frame + layout_.frame_caller);
  }
  return frames;
}

std::vector<ScriptFrame> PythonStacks::read(int thread, uint64_t now) {
  memory_.forget();
  const uint64_t state = state_of(thread);
  if (state == 0) return {};
  for (int i = 0; i < attempts; ++i) {
    const uint64_t innermost = frame_of(state);
    const std::vector<Frame> frames = walk(innermost);
    std::vector<ScriptFrame> stack;
    stack.reserve(frames.size());
    for (const Frame& frame : frames) {
      auto function = function_at(frame.code, now);
      if (!function) break;
      stack.push_back({std::move(function), frame.instruction});
    }
    memory_.forget();
    const bool is_same = frame_of(state) == innermost;
    if (is_same && (stack.size() == frames.size())) return stack;
  }
  return {};
}

std::shared_ptr<const ScriptFunction> PythonStacks::function_at(uint64_t code, uint64_t now) {
  const auto identify = [&] {
    // All fields that identify the function lie between its first line and its line table.
    const uint64_t begin = code + layout_.code_first_line;
    return memory_.text(begin, code + layout_.code_line_table + sizeof(uint64_t) - begin);
  };
  return functions_.find(code, now, identify, [&] { return read_function(code); });
}

std::shared_ptr<const ScriptFunction> PythonStacks::read_function(uint64_t code) {
  std::string name = text_at(memory_.word(code + layout_.code_name));
  std::string file = text_at(memory_.word(code + layout_.code_file));
  const uint64_t table = memory_.word(code + layout_.code_line_table);
  const uint64_t table_bytes = memory_.word(table + layout_.bytes_size);
  if (name.empty() || table_bytes > line_table_bytes_max) return nullptr;
  return std::make_shared<PythonFunction>(std::move(name), file_name_of(std::move(file)),
                                          layout_.line_table,
                                          memory_.text(table + layout_.bytes_data, table_bytes),
                                          memory_.record<int32_t>(code + layout_.code_first_line));
}

// A text of Python has one, two or four bytes for each character.
std::string PythonStacks::text_at(uint64_t address) {
  const uint64_t length = memory_.word(address + layout_.text_length);
  const uint32_t state = memory_.record<uint32_t>(address + layout_.text_state);
  const uint32_t width = state >> layout_.text_kind_bit & 7;
  const bool is_compact = (state >> layout_.text_kind_bit & 8) != 0;
  const bool is_ascii = (state >> layout_.text_kind_bit & 16) != 0;
  const bool is_sound = is_compact && (width == 1 || width == 2 || width == 4);
  if (!is_sound || length > text_length_max) return {};
  if (is_ascii) return memory_.text(address + layout_.text_data, length);
  const std::string characters = memory_.text(address + layout_.wide_text_data, length * width);
  std::string text;
  for (size_t at = 0; at < characters.size(); at += width) {
    uint32_t character = 0;
    std::memcpy(&character, characters.data() + at, width);
    append_utf8(text, character);
  }
  return text;
}

}  // namespace alloy::pyroscope::ebpf
