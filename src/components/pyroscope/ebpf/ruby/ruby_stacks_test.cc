#include "components/pyroscope/ebpf/ruby/ruby_stacks.h"

#include <set>

#include <doctest/doctest.h>

#include "components/pyroscope/ebpf/memory_image.h"
#include "components/pyroscope/ebpf/ruby/ruby_lines.h"

namespace alloy::pyroscope::ebpf {
namespace {

// As Ruby stores it: how many of the positions there are up to each of the first ones, then blocks.
std::string encode_positions(const std::set<uint64_t>& positions) {
  const auto count_before = [&](uint64_t index) {
    return static_cast<uint64_t>(std::distance(positions.begin(), positions.lower_bound(index)));
  };
  std::vector<uint64_t> words(6 + 2 * 10);
  for (uint64_t i = 0; i < 54; ++i) words[i / 9] |= count_before(i + 1) << (i % 9 * 7);
  for (uint64_t block = 0; block < 2; ++block) {
    const uint64_t begin = 54 + block * 512;
    uint64_t* const place = words.data() + 6 + block * 10;
    place[0] = count_before(begin);
    for (uint64_t i = 1; i < 8; ++i)
      place[1] |= (count_before(begin + i * 64) - count_before(begin)) << ((i - 1) * 9);
    for (const uint64_t position : positions)
      if (position >= begin && position < begin + 512)
        place[2 + (position - begin) / 64] |= uint64_t{1} << (position - begin) % 64;
  }
  return {reinterpret_cast<const char*>(words.data()), words.size() * sizeof(uint64_t)};
}

constexpr uint64_t context_variable = 0x10000;
constexpr uint64_t context = 0x20000;
constexpr uint64_t ruby_stack = 0x30000;
constexpr uint64_t ruby_functions = 0x40000;
constexpr uint64_t machine_stack = 0x7000'0000;

// As Ruby 2.7 fills it.
class RubyImage : public MemoryImage {
 public:
  RubyImage() {
    put<uint64_t>(context_variable, context);
    put<uint64_t>(context, ruby_stack);
    put<uint64_t>(context + 8, 4 * 7);  // Four frames of seven words.
    put<uint64_t>(context + 16, ruby_stack);
    put<uint64_t>(context + 152, machine_stack);
    put<uint64_t>(context + 168, 0x10000);
  }
  void put_function(uint64_t code, std::string_view name, int line) {
    const uint64_t body = code + 0x100;
    put<uint64_t>(code + 16, body);
    put<uint32_t>(body + 4, 10);
    put<uint64_t>(body + 8, code + 0x800);
    put<uint64_t>(body + 64, code + 0x300);
    put<uint64_t>(body + 72, code + 0x400);
    put<uint64_t>(body + 120, code + 0x500);
    put<uint32_t>(body + 136, 1);
    put<int32_t>(code + 0x500, line);
    put_name(code + 0x300, "/srv/shop.rb");
    put_name(code + 0x400, name);
  }
  void put_frame(uint64_t index, uint64_t code, uint64_t flags) {
    const uint64_t frame = ruby_stack + index * 56;
    put<uint64_t>(frame, code == 0 ? 0 : code + 0x808);
    put<uint64_t>(frame + 16, code);
    put<uint64_t>(frame + 32, ruby_stack + 0x800 + index * 8);
    put<uint64_t>(ruby_stack + 0x800 + index * 8, flags);
  }

 private:
  void put_name(uint64_t address, std::string_view text) {
    put<uint64_t>(address, 5 | text.size() << 14);
    put_text(address + 16, text);
  }
};

}  // namespace

TEST_CASE("instructions of Ruby have lines") {
  const RubyLines lines{.positions = encode_positions({0, 3, 50, 60, 300, 700}),
                        .lines = {1, 2, 3, 4, 5, 6}};
  CHECK(lines.at(0) == 1);
  CHECK(lines.at(2) == 1);
  CHECK(lines.at(3) == 2);
  CHECK(lines.at(53) == 3);
  CHECK(lines.at(59) == 3);
  CHECK(lines.at(60) == 4);
  CHECK(lines.at(299) == 4);
  CHECK(lines.at(300) == 5);
  CHECK(lines.at(699) == 5);
  CHECK(lines.at(1000) == 6);
  CHECK(lines.at(100'000) == 0);
  CHECK(RubyLines{.positions = {}, .lines = {7}}.at(5) == 7);
}

TEST_CASE("the functions of the running Ruby thread are read from its memory") {
  RubyImage image;
  constexpr uint64_t outermost = 0x20;
  image.put_function(ruby_functions, "price", 12);
  image.put_function(ruby_functions + 0x1000, "<main>", 3);
  image.put_frame(0, ruby_functions, outermost);
  image.put_frame(1, 0, 0);  // A function in C called the innermost one.
  image.put_frame(2, ruby_functions + 0x1000, outermost);
  const auto layout = ruby_layout("2.7.2");
  REQUIRE(layout);
  RubyStacks stacks(*layout, context_variable, image.memory());
  const auto frames = stacks.read(machine_stack - 100, 0);
  REQUIRE(frames.size() == 4);
  CHECK(frames[0].function->name() == "price");
  CHECK(frames[0].function->file() == "/srv/shop.rb");
  CHECK(frames[0].function->line_at(frames[0].instruction) == 12);
  CHECK_FALSE(frames[1].function);
  CHECK(frames[2].function->name() == "<main>");
  CHECK_FALSE(frames[3].function);
  // Another thread has another stack.
  CHECK(stacks.read(machine_stack - 0x20000, 0).empty());
  CHECK(stacks.read(machine_stack + 0x20000, 0).empty());
  CHECK_FALSE(ruby_layout("1.8.7"));
}

}  // namespace alloy::pyroscope::ebpf
