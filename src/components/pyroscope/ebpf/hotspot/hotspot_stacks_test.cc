#include "components/pyroscope/ebpf/hotspot/hotspot_stacks.h"

#include <doctest/doctest.h>

#include "components/pyroscope/ebpf/hotspot/hotspot_image.h"
#include "components/pyroscope/ebpf/hotspot/hotspot_numbers.h"
#include "components/pyroscope/ebpf/hotspot/java_names.h"

namespace alloy::pyroscope::ebpf {
namespace {

// Walks the stack with the layout that the image's tables describe.
std::vector<std::string> methods_in(const HotSpotImage& image) {
  RemoteMemory memory = image.memory();
  const auto layout = hotspot_layout(HotSpotImage::symbols(), memory);
  REQUIRE(layout);
  HotSpotStacks stacks(*layout, image.memory());
  CHECK(stacks.is_there());
  return walk_machine(stacks, image.memory());
}

// The compiled method `total` has inlined `price`. The interpreter has called it, and a stub that.
struct HotSpotScene {
  static constexpr uint64_t stack = MachineImage::stack_begin;
  HotSpotImage image;
  uint64_t code = image.compile(image.method("total", 20), image.method("price", 10));
  uint64_t interpreter = image.generate("Interpreter", 0);

  HotSpotScene() {
    const uint64_t order = image.method("order", 300);
    const uint64_t frame = stack + 0x80;
    image.put_registers({.frame_pointer = 7, .stack_pointer = stack, .instruction = code + 0x30});
    image.put_words(stack + 0x10, {frame, interpreter + 8});
    image.put_words(frame - 64, {image.bytecode_of(order) + 4, 0, 0, 0, 0, order, 0, frame + 32, 0,
                                 image.generate("StubRoutines", 0) + 8});
  }
};

const std::string hotspot_order = "void shop.Cart.order() Cart.java:301";
const std::string hotspot_stub = "StubRoutines :0";

}  // namespace

TEST_CASE("HotSpot: compiled, inlined and interpreted methods have names and lines") {
  HotSpotScene scene;
  SUBCASE("as they are") {}
  SUBCASE("also once the compiled one is invalid") {
    const uint64_t stub = scene.image.generate("StubRoutines", 0);
    scene.image.put_registers({.stack_pointer = scene.stack - 8, .instruction = stub});
    scene.image.put_words(scene.stack - 8, {scene.code + 0x58, scene.code + 0x40});
  }
  auto methods = methods_in(scene.image);
  if (methods.front() == hotspot_stub) methods.erase(methods.begin());
  CHECK(methods == std::vector<std::string>{"void shop.Cart.price() Cart.java:11",
                                            "void shop.Cart.total() Cart.java:20", hotspot_order,
                                            hotspot_stub});
}

TEST_CASE("HotSpot: methods that begin or end their frame don't lose their caller") {
  HotSpotScene scene;
  scene.image.put_text(scene.code, "\x55\x48\x83\xec\x10");  // push rbp; sub rsp, 16
  // add rsp, 16; pop rbp; cmp rsp, [r15 + 40]; ret
  scene.image.put_text(scene.code + 0x48, "\x48\x83\xc4\x10\x5d\x49\x3b\x67\x28\xc3");
  // An old return address lies in the frame.
  scene.image.put(scene.stack, scene.code + 0x40);
  // The offset of an instruction, and how much of the frame is missing there.
  constexpr std::pair<uint64_t, uint64_t> moments[] = {{0, 24},    {1, 16},    {5, 0},    {0x48, 0},
                                                       {0x4c, 16}, {0x4d, 24}, {0x51, 24}};
  for (const auto& moment : moments) {
    CAPTURE(moment.first);
    scene.image.put_registers({.frame_pointer = scene.stack + 0x80,
                               .stack_pointer = scene.stack + moment.second,
                               .instruction = scene.code + moment.first});
    CHECK(methods_in(scene.image) == std::vector<std::string>{"void shop.Cart.total() Cart.java:20",
                                                              hotspot_order, hotspot_stub});
  }
}

TEST_CASE("HotSpot: a machine whose tables lack a field isn't read") {
  HotSpotImage image;
  image.put_text(image.name_of_last_field(), "_other");
  RemoteMemory memory = image.memory();
  CHECK_FALSE(hotspot_layout(HotSpotImage::symbols(), memory));
}

TEST_CASE("HotSpot: compressed numbers have no zeroes from Java 20 on") {
  MemoryImage image;
  image.put_text(0x1000, "\x05\xc8\x02\x03");
  RemoteMemory memory = image.memory();
  HotSpotNumbers before({}, memory, 0x1000);
  CHECK(before.take() == 5);
  CHECK(before.take() == 200 + 2 * 64);
  CHECK(before.take_signed() == -2);
  HotSpotNumbers after({.has_numbers_without_zero = true}, memory, 0x1000);
  CHECK(after.take() == 4);
  CHECK(after.take() == 199 + 64);
  CHECK(after.take_signed() == 1);
}

TEST_CASE("methods of Java are named as in their source text") {
  CHECK(java_name_of({"shop/Cart", "add", "([[ILjava/lang/String;Z)[Lshop/Item;"}) ==
        "shop.Item[] shop.Cart.add(int[][], java.lang.String, boolean)");
  CHECK(java_name_of({"A$$Lambda+0x00007f0001", "run", "()V"}) == "void A$$Lambda+<hidden>.run()");
  for (const char* broken : {"", "(", "()", "(L)V", "([)V", "(Q;)V", "()VV"})
    CHECK(java_name_of({"A", "f", broken}).empty());
}

}  // namespace alloy::pyroscope::ebpf
