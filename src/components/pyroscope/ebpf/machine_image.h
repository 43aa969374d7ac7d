// A fake sample of a virtual machine for tests, with the memory of its process.
#pragma once

#include <string>
#include <vector>

#include <fmt/format.h>

#include "components/pyroscope/ebpf/memory_image.h"
#include "components/pyroscope/ebpf/virtual_machine.h"

namespace alloy::pyroscope::ebpf {

// A fake process memory whose regions lie close together, which makes it a good fuzzer seed.
class MachineImage : public MemoryImage {
 public:
  // The registers come first, then the stack, code from a file, generated code and objects.
  static constexpr uint64_t registers_begin = first_address;
  static constexpr uint64_t stack_begin = 0x1100;
  static constexpr uint64_t file_begin = 0x1400;
  static constexpr uint64_t code_begin = 0x1500;
  static constexpr uint64_t objects_begin = 0x1900;

  // Returns the address of new memory, and fills it with these words.
  uint64_t add(const std::vector<uint64_t>& words) {
    const uint64_t address = std::exchange(free_, free_ + words.size() * sizeof(uint64_t));
    put_words(address, words);
    return address;
  }
  // Stores a zero-terminated text in new memory, and returns its address.
  uint64_t add_text(std::string_view text) {
    const uint64_t address = add(std::vector<uint64_t>(text.size() / sizeof(uint64_t) + 1));
    put_text(address, text);
    return address;
  }
  void put_words(uint64_t address, const std::vector<uint64_t>& words) {
    for (size_t i = 0; i < words.size(); ++i) put(address + i * sizeof(uint64_t), words[i]);
  }
  void put_registers(const Registers& registers) { put(registers_begin, registers); }

 private:
  uint64_t free_ = objects_begin;
};

// Returns "name file:line" for each frame.
inline std::vector<std::string> describe_frames(const std::vector<ScriptFrame>& frames) {
  std::vector<std::string> texts;
  for (const auto& [function, instruction] : frames) {
    texts.push_back(fmt::format("{} {}:{}", function->name(), function->file(),
                                function->line_at(instruction)));
  }
  return texts;
}

// Walks the stack in the memory of an image. Returns "name file:line" for each function, and "-"
// for frames without any.
inline std::vector<std::string> walk_machine(VirtualMachine& machine, RemoteMemory memory,
                                             uint64_t time = 0) {
  using Image = MachineImage;
  const auto registers = memory.record<Registers>(Image::registers_begin);
  const std::string bytes =
      memory.text(registers.stack_pointer, (Image::file_begin - registers.stack_pointer) % 0x400);
  const CopiedStack stack{.address = registers.stack_pointer, .bytes = bytes};
  const MemoryRegion regions[] = {
      {.start = Image::file_begin, .end = Image::code_begin, .inode = 1},
      {.start = Image::code_begin, .end = Image::objects_begin}};
  std::vector<std::string> frames;
  const auto ask = [&](const Registers& now, Halt halt) {
    std::vector<ScriptFrame> functions;
    const auto caller = machine.read({now, halt, stack, regions, time}, functions);
    for (std::string& text : describe_frames(functions)) frames.push_back(std::move(text));
    if (functions.empty()) frames.emplace_back("-");
    return caller;
  };
  std::vector<uint64_t> addresses;
  machine.begin_sample();
  (void)walk_stack(registers, stack, [](uint64_t) { return FrameRule(); }, addresses, ask);
  return frames;
}

}  // namespace alloy::pyroscope::ebpf
