#include "components/pyroscope/ebpf/v8/v8_stacks.h"

#include <doctest/doctest.h>

#include "base/protobuf.h"
#include "components/pyroscope/ebpf/machine_image.h"

namespace alloy::pyroscope::ebpf {
namespace {

using Frames = std::vector<std::string>;

// As Node.js 22 fills it. Its script has a line for every ten characters.
class V8Image : public MachineImage {
 public:
  static constexpr uint64_t interpreter = file_begin + 0x10;
  static constexpr uint64_t built_in = file_begin + 0x80;
  enum Type : uint16_t { one_byte = 8, other = 128, bytecode, code, header, scope, script, shared };

  V8Image() {
    std::string source;
    for (int i = 0; i < 9; ++i) source += "123456789\n";
    script_ = object(script, {text(source), text("shop.js"), 0, 0, 0, 0, 0, integer(1)});
  }
  static V8Layout layout() {
    V8Layout layout = *v8_layout_of_version(1204);
    layout.first_other_type = other;
    layout.bytecode_type = bytecode;
    layout.code_type = code;
    layout.instructions_type = header;
    layout.scope_type = scope;
    layout.script_type = script;
    layout.shared_type = shared;
    layout.bytecode_sizes = std::string(3 * 8, '\2');
    return layout;
  }
  static uint64_t integer(uint64_t value) { return value << 32; }

  uint64_t map_of(uint16_t type) {
    uint64_t& map = maps_[type];
    if (map == 0) map = add({objects_begin + 1, uint64_t{type} << 32}) + 1;
    return map;
  }
  uint64_t object(uint16_t type, std::vector<uint64_t> fields) {
    fields.insert(fields.begin(), map_of(type));
    return add(fields) + 1;
  }
  // Strings and arrays of bytes have their lengths at the same place.
  uint64_t text(std::string_view bytes, uint16_t type = one_byte) {
    const uint64_t string = object(type, {integer(bytes.size() / (type == 0 ? 2 : 1))});
    add_text(bytes);
    return string;
  }
  // Each entry has an offset, a line, and the number of an inlined call.
  uint64_t positions(const std::vector<std::array<int64_t, 3>>& entries) {
    std::string table;
    int64_t offset = -1;
    int64_t position = 0;
    for (const auto& [at, line, call] : entries) {
      const int64_t change = (call << 31 | (line * 10 - 5) << 1) - position;
      protobuf::append_varint(table, static_cast<uint64_t>(at - std::exchange(offset, at)) << 1);
      protobuf::append_varint(table,
                              static_cast<uint64_t>(change < 0 ? ~change * 2 + 1 : change * 2));
      position += change;
    }
    return text(table, other);
  }

  struct Function {
    uint64_t shared = 0;
    uint64_t bytecode = 0;
    uint64_t closure = 0;
  };
  // Its three bytecodes are in the lines behind its first one.
  Function function(std::string_view name, int64_t line) {
    const uint64_t table = positions({{0, line + 1, 0}, {2, line + 2, 0}, {4, line + 3, 0}});
    Function made;
    made.bytecode = object(bytecode, {integer(6), 0, table, 0, 0, 0, 0, 0x0505'0505'0505});
    const uint64_t variables =
        object(scope, {0, 0, integer(1), text("x"), 0, text(name), 0, integer(line * 10 - 5)});
    made.shared = object(shared, {made.bytecode, variables, 0, script_});
    made.closure = object(other, {0, 0, 0, made.shared});
    return made;
  }
  // Returns where the machine code begins.
  uint64_t generate(uint64_t origin, uint64_t table) {
    const uint64_t at = std::exchange(free_code_, free_code_ + 0x100);
    put_words(at,
              {map_of(header), object(code, {origin, table, 0, 0, at + 32, uint64_t{0xc0} << 32})});
    return at + 32;
  }
  // `inner` is inlined from the offset 0x40 on, by a call in line 8.
  uint64_t optimise(const Function& outer, const Function& inner) {
    const V8Position call{(8 * 10 - 5) << 1};
    const uint64_t calls = object(other, {integer(16), call.bits, 0});
    const uint64_t literals = object(other, {integer(1), inner.shared | 2});
    return generate(object(other, {integer(8), 0, 0, literals, 0, 0, 0, outer.shared, calls}),
                    positions({{0, 7, 0}, {0x40, 3, 1}}));
  }
  // Adds a frame outside of the last one, which the innermost code has a word below.
  void put_frame(uint64_t instruction, const Function& function, uint64_t offset = 0) {
    const uint64_t before = std::exchange(frame_, frame_ + 0x40);
    if (before == stack_begin) {
      put_registers({frame_, stack_begin, instruction});
    } else {
      put_words(before, {frame_, instruction});
    }
    put_words(frame_ - 40, {integer(63 + offset), function.bytecode, 0, function.closure, script_});
  }

 private:
  std::map<uint16_t, uint64_t> maps_;
  uint64_t script_ = 0;
  uint64_t free_code_ = code_begin;
  uint64_t frame_ = stack_begin;
};

// A stack with frames of all kinds: optimised with an inlined function, baseline and interpreted.
V8Image v8_image_with_all_frames() {
  V8Image image;
  const auto total = image.function("total", 6);
  image.put_frame(image.optimise(total, image.function("price", 2)) + 0x50, total);
  const auto order = image.function("order", 4);
  const uint64_t lengths = image.text("\x10\x10\x10\x10", V8Image::other);
  image.put_frame(image.generate(order.bytecode, lengths) + 0x30, order);
  image.put_frame(V8Image::interpreter, image.function("", 1), 4);
  return image;
}

}  // namespace

TEST_CASE("V8: optimised, inlined, baseline and interpreted functions have names and lines") {
  const V8Image image = v8_image_with_all_frames();
  V8Stacks stacks(V8Image::layout(), image.memory());
  CHECK(walk_machine(stacks, image.memory()) ==
        Frames{"price shop.js:3", "total shop.js:8", "order shop.js:6", "<anonymous> shop.js:4"});
}

TEST_CASE("V8: a closure that has moved never gives its frame the name of another") {
  V8Image image;
  const auto price = image.function("price", 2);
  const uint64_t another = image.function("another", 5).shared;
  image.put_frame(V8Image::built_in, {});
  image.put_frame(V8Image::interpreter, price);
  V8Stacks stacks(V8Image::layout(), image.memory());
  V8Stacks late(V8Image::layout(), image.memory());
  CHECK(walk_machine(stacks, image.memory()) == Frames{"-", "price shop.js:3"});
  image.put(price.closure - 1 + 32, another);
  CHECK(walk_machine(stacks, image.memory()) == Frames{"-", "price shop.js:3"});
  CHECK(walk_machine(late, image.memory()) == Frames{"-", "-"});
}

TEST_CASE("V8: leftovers in the frame of a built-in function are no function") {
  V8Image image;
  const auto price = image.function("price", 2);
  image.put_frame(V8Image::built_in, {});
  image.put_frame(V8Image::interpreter, price);
  image.put_frame(V8Image::built_in,
                  {.bytecode = price.bytecode, .closure = image.function("map", 1).closure});
  V8Stacks stacks(V8Image::layout(), image.memory());
  CHECK(walk_machine(stacks, image.memory()) == Frames{"-", "price shop.js:3", "-"});
}

TEST_CASE("V8: code without a frame doesn't hide its caller") {
  V8Image image;
  const auto total = image.function("total", 6);
  const auto price = image.function("price", 2);
  const uint64_t caller = image.optimise(total, price) + 0x10;
  const uint64_t entry = image.optimise(price, price);
  std::string innermost = "-";
  SUBCASE("built in") { image.put_frame(V8Image::built_in, total); }
  SUBCASE("at its first instruction") {
    image.put_frame(entry, total);
    innermost = "price shop.js:7";
  }
  image.put(V8Image::stack_begin, caller);
  V8Stacks stacks(V8Image::layout(), image.memory());
  CHECK(walk_machine(stacks, image.memory()) == Frames{innermost, "total shop.js:7"});
}

TEST_CASE("V8: code that has taken the place of other code is noticed") {
  V8Image image;
  const auto total = image.function("total", 6);
  const auto price = image.function("price", 2);
  const uint64_t code = image.optimise(total, total);
  image.put_frame(code, {});
  V8Stacks stacks(V8Image::layout(), image.memory());
  CHECK(walk_machine(stacks, image.memory()) == Frames{"total shop.js:7"});
  const uint64_t object = image.memory().word(image.optimise(price, price) - 24);
  image.put(object - 1 + 40, code);
  image.put(code - 24, object);
  CHECK(walk_machine(stacks, image.memory(), 2'000'000'000) == Frames{"price shop.js:7"});
}

TEST_CASE("V8: memory without code isn't searched again for each sample") {
  V8Image image;
  const auto price = image.function("price", 2);
  image.put_frame(V8Image::code_begin + 0x30, {});
  V8Stacks stacks(V8Image::layout(), image.memory());
  CHECK(walk_machine(stacks, image.memory()) == Frames{"-"});
  image.optimise(price, price);
  CHECK(walk_machine(stacks, image.memory(), 2'000'000'000) == Frames{"-"});
  CHECK(walk_machine(stacks, image.memory(), 20'000'000'000) == Frames{"price shop.js:7"});
}

TEST_CASE("V8: strings are read in all their forms") {
  V8Image image;
  const uint64_t wide = image.text({"\xf6\x00\x3d\xd8\x00\xde", 6}, 0);
  const uint64_t external = image.object(8 | 2, {V8Image::integer(4), 0, image.add_text("shop")});
  const uint64_t pair = image.object(1, {V8Image::integer(7), external, wide});
  const uint64_t slice = image.object(3, {V8Image::integer(3), pair, V8Image::integer(2)});
  const uint64_t circle = image.object(5, {V8Image::integer(1), 0});
  image.put(circle - 1 + 16, circle);
  V8Heap heap(V8Image::layout(), image.memory());
  CHECK(heap.text_of(pair) == "shopö😀");
  CHECK(heap.text_of(slice) == "opö");
  CHECK(heap.text_of(circle).empty());
  CHECK(heap.text_of(V8Image::integer(1)).empty());
}

TEST_CASE("V8: newer versions have two flags in the offsets of positions") {
  CHECK(read_v8_positions("\x14\x08", 1).at(9) == 4);
  CHECK_FALSE(read_v8_positions("\x14\x08", 1).at(8));
  CHECK(read_v8_positions("\x14\x08", 2).at(4) == 4);
}

TEST_CASE("V8: unknown versions aren't read") {
  CHECK(v8_layout_of_version(1103));
  CHECK_FALSE(v8_layout_of_version(904));
  CHECK_FALSE(v8_layout_of_version(1500));
  const MemoryImage image;
  RemoteMemory memory = image.memory();
  CHECK_FALSE(v8_layout(std::vector<NamedAddress>(v8_names().size()), memory));
}

}  // namespace alloy::pyroscope::ebpf
