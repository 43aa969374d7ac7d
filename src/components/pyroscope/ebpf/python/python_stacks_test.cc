#include "components/pyroscope/ebpf/python/python_stacks.h"

#include <doctest/doctest.h>

#include "components/pyroscope/ebpf/memory_image.h"

namespace alloy::pyroscope::ebpf {
namespace {

constexpr uint64_t runtime = 0x10000;
constexpr int thread = 7;

// Memory as CPython 3.11 fills it, with everything at the offsets of that version's headers.
class PythonImage : public MemoryImage {
 public:
  PythonImage() {
    put<uint64_t>(runtime + 40, interpreter);
    put<uint64_t>(interpreter + 16, state);
    put<int64_t>(state + 160, thread);
    put<uint64_t>(state + 56, holder);
  }

  void put_name(uint64_t address, std::string_view text) {
    constexpr uint32_t one_byte_ascii = 1 << 2 | 1 << 5 | 1 << 6;
    put<uint64_t>(address + 16, text.size());
    put<uint32_t>(address + 32, one_byte_ascii);
    put_text(address + 48, text);
  }
  // A function whose lines are all the same.
  void put_function(uint64_t code, std::string_view name, int line) {
    put<int32_t>(code + 72, line);
    put<uint64_t>(code + 112, code + 0x200);
    put<uint64_t>(code + 128, code + 0x300);
    put<uint64_t>(code + 136, code + 0x400);
    put_name(code + 0x200, "/srv/shop.py");
    put_name(code + 0x300, name);
  }
  void put_frame(uint64_t frame, uint64_t code, uint64_t caller) {
    put<uint64_t>(frame + 32, code);
    put<uint64_t>(frame + 48, caller);
    put<uint64_t>(frame + 56, code + 184);
  }
  void set_innermost(uint64_t frame) { put<uint64_t>(holder + 8, frame); }

  // The names of the functions, with their lines.
  std::string read(PythonStacks& stacks, uint64_t now = 0) const {
    std::string text;
    for (const ScriptFrame& frame : stacks.read(thread, now)) {
      text += frame.function->name() + ":" +
              std::to_string(frame.function->line_at(frame.instruction)) + " ";
    }
    return text;
  }

 private:
  static constexpr uint64_t interpreter = 0x20000;
  static constexpr uint64_t state = 0x30000;
  static constexpr uint64_t holder = 0x40000;
};

constexpr uint64_t frames = 0x50000;
constexpr uint64_t functions = 0x60000;

}  // namespace

TEST_CASE("the functions of a Python thread are read from its memory") {
  PythonImage image;
  image.put_function(functions, "Shop.cart", 12);
  image.put_function(functions + 0x1000, "<module>", 3);
  image.put_frame(frames + 0x100, functions, frames);
  image.put_frame(frames, functions + 0x1000, 0);
  image.set_innermost(frames + 0x100);
  auto stacks = PythonStacks::create(11, runtime, image.memory());
  REQUIRE(stacks);
  CHECK(image.read(*stacks) == "Shop.cart:12 <module>:3 ");
  CHECK(stacks->read(thread, 0).front().function->file() == "/srv/shop.py");
  CHECK(stacks->read(thread + 1, 0).empty());
  CHECK(stacks->is_there());
}

TEST_CASE("names of Python functions may have any characters") {
  PythonImage image;
  image.put_function(functions, "", 1);
  constexpr uint32_t two_bytes = 2 << 2 | 1 << 5;
  image.put<uint64_t>(functions + 0x300 + 16, 3);
  image.put<uint32_t>(functions + 0x300 + 32, two_bytes);
  for (size_t i = 0; i < 3; ++i)
    image.put<char16_t>(functions + 0x300 + 72 + 2 * i, u"a\u00fc\u20ac"[i]);
  image.put_frame(frames, functions, 0);
  image.set_innermost(frames);
  auto stacks = PythonStacks::create(11, runtime, image.memory());
  REQUIRE(stacks);
  CHECK(image.read(*stacks) == "a\u00fc\u20ac:1 ");
}

TEST_CASE("a Python function that takes the place of another one is noticed") {
  PythonImage image;
  image.put_function(functions, "old", 1);
  image.put_frame(frames, functions, 0);
  image.set_innermost(frames);
  auto stacks = PythonStacks::create(11, runtime, image.memory());
  REQUIRE(stacks);
  CHECK(image.read(*stacks) == "old:1 ");
  image.put_function(functions, "new", 2);
  CHECK(image.read(*stacks, 1'000'000'000) == "new:2 ");
}

TEST_CASE("frames of Python that lead nowhere or in circles come to an end") {
  PythonImage image;
  image.put_function(functions, "f", 1);
  image.put_frame(frames, functions, frames);
  image.set_innermost(frames);
  auto stacks = PythonStacks::create(11, runtime, image.memory());
  REQUIRE(stacks);
  CHECK(stacks->read(thread, 0).size() == 512);
  image.put_frame(frames, functions, 0x999000);
  CHECK(image.read(*stacks) == "f:1 ");
  image.put_frame(frames, 0x999000, 0);
  CHECK(stacks->read(thread, 0).empty());
}

TEST_CASE("Python 3.13 and later tell where everything is") {
  PythonImage image;
  image.put_text(runtime, "xdebugpy");
  image.put<uint64_t>(runtime + 8, 0x030e'0000);
  const auto says = [&image](uint64_t word, uint64_t offset) {
    image.put<uint64_t>(runtime + word * 8, offset);
  };
  says(5, 1000);  // The interpreters,
  says(9, 24);    // their threads,
  says(26, 40);   // the frame of a thread
  says(28, 48);   // and its id.
  says(33, 0);    // A frame's function
  says(34, 16);   // and instruction.
  says(32, 8);
  says(36, 70);
  says(40, 112);  // A function's file, name, lines and first line.
  says(42, 128);
  says(43, 136);
  says(44, 72);
  says(48, 184);
  says(75, 16);
  says(76, 32);
  says(78, 32);
  says(79, 16);
  says(80, 48);
  image.put<uint64_t>(runtime + 1000, 0x70000);
  image.put<uint64_t>(0x70000 + 24, 0x71000);
  image.put<int64_t>(0x71000 + 48, thread);
  image.put<uint64_t>(0x71000 + 40, frames);
  image.put_function(functions, "f", 6);
  // The innermost one stands for a call from C.
  image.put<uint64_t>(frames, functions);
  image.put<uint64_t>(frames + 8, frames + 0x100);
  image.put<uint8_t>(frames + 70, 3);
  image.put<uint64_t>(frames + 0x100, functions | 1);
  image.put<uint64_t>(frames + 0x100 + 16, functions + 184);
  auto stacks = PythonStacks::create(14, runtime, image.memory());
  REQUIRE(stacks);
  CHECK(image.read(*stacks) == "f:6 ");
  CHECK_FALSE(PythonStacks::create(13, runtime, image.memory()));
  CHECK_FALSE(PythonStacks::create(99, runtime, image.memory()));
}

}  // namespace alloy::pyroscope::ebpf
