#include "components/pyroscope/ebpf/dotnet/dotnet_stacks.h"

#include <doctest/doctest.h>

#include "components/pyroscope/ebpf/machine_image.h"

namespace alloy::pyroscope::ebpf {
namespace {

// As .NET 10 fills it. The assembly Shop has the methods Cart.Total and Cart/Item.Price.
class DotnetImage : public MachineImage {
 public:
  static constexpr uint64_t variables = registers_begin + 0x20;
  // Price was compiled at run time. Total is precompiled, and has a handler of exceptions.
  static constexpr uint64_t price = code_begin + 0x48;
  static constexpr uint64_t total = file_begin + 0x10;
  static constexpr uint64_t handler = file_begin + 0x40;

  DotnetImage() {
    module = add(std::vector<uint64_t>(89));
    put(module + 192, add_metadata());
    // The first number tells where Price begins, and the second one points there.
    const uint64_t heap = add({0, 0, 0, 0, code_begin, add({uint64_t{0x4b} << 32 | 0x0030'0000})});
    put_words(price - 8, {add({0, 0, 0, method(2, 2), uint64_t{0x48} << 32 | 1, 0x200})});
    put_text(price, "\x55\x53\x48\x8d\x6c\x24\x08");  // push rbp; push rbx; lea rbp, [rsp + 8]
    std::vector<uint64_t> known(48);
    known[10] = add({uint64_t{0x40} << 32 | 0x10, uint64_t{0x40} << 32, 0x60});
    known[11] = 2;
    const uint64_t halved = method(1, 1) / 2;
    known[47] = add({2, 0, 0, 0, 0, 0, 0, 0, 0, total, 0, 0, 0, halved, 0, 0});
    put(module + 704, add(known));
    uint64_t node = add({0, file_begin, code_begin, add({file_begin, code_begin, 0, 0, module})});
    node = add({node, code_begin, objects_begin, add({code_begin, objects_begin, 2, 0, 0, heap})});
    for (int level = 0; level < 5; ++level) node = add({node});
    put(variables, node);
  }
  // Returns the description of a method by its row and that of its type.
  uint64_t method(uint64_t row, uint64_t type_row) {
    return add({add({0, type_row << 8, 0, module}), 0, 0, row}) + 24;
  }
  // The innermost frame is called by `caller`, which has the last frame.
  void put_frames(uint64_t instruction, uint64_t caller) {
    put_registers({stack_begin + 8, stack_begin, instruction});
    put_words(stack_begin + 8, {stack_begin + 0x40, caller});
  }
  std::vector<std::string> methods() const {
    DotnetStacks stacks(*dotnet_layout("/dotnet/10.0.1/libcoreclr.so"), variables, memory());
    return walk_machine(stacks, memory());
  }

  uint64_t module = 0;

 private:
  // Returns the address of the assembly's name.
  uint64_t add_metadata() {
    // The header says that there are two types, two methods and one nested type.
    std::vector<uint16_t> tables = {0, 0, 2, 0, 0x44, 0, 0x200, 0, 0, 0, 0, 0, 2, 0, 2, 0, 1, 0};
    tables.insert(tables.end(), {0, 0, 6, 1, 0, 1, 1, 0, 0, 11, 0, 0, 1, 2});
    tables.insert(tables.end(), {0, 0, 0, 0, 16, 0, 0, 0, 0, 0, 0, 22, 0, 0});
    tables.insert(tables.end(), {2, 1});
    const uint64_t root = add(std::vector<uint64_t>(24));
    put_words(root, {0x424a'5342, uint64_t{4} << 32, uint64_t{2} << 48, 56, 0x7e23});
    put<uint64_t>(root + 36, uint64_t{32} << 32 | 160);
    put_text(root + 44, "#Strings");
    put_text(root + 56, {reinterpret_cast<const char*>(tables.data()), tables.size() * 2});
    put_text(root + 160, {"\0Shop\0Cart\0Item\0Total\0Price", 27});
    return root + 161;
  }
};

const std::vector<std::string> dotnet_price_and_total = {"Shop.Cart/Item.Price Shop.dll:0",
                                                         "Shop.Cart.Total Shop.dll:0"};

}  // namespace

TEST_CASE(".NET: compiled and precompiled methods have their names") {
  DotnetImage image;
  SUBCASE("near the beginning") { image.put_frames(image.price + 0x30, image.total + 8); }
  SUBCASE("far behind it") { image.put_frames(image.price + 0x130, image.total + 8); }
  SUBCASE("in a handler") { image.put_frames(image.price + 0x30, image.handler + 8); }
  CHECK(image.methods() == dotnet_price_and_total);
}

TEST_CASE(".NET: a method that sets up its frame doesn't lose its caller") {
  DotnetImage image;
  image.put_frames(0, image.total + 8);
  // The offset of an instruction, and how much of the frame is missing there.
  for (const auto& [offset, missing] : {std::pair{0, 16}, {1, 8}, {2, 0}}) {
    image.put_registers(
        {image.stack_begin + 0x40, image.stack_begin + missing, image.price + offset});
    CHECK(image.methods() == dotnet_price_and_total);
  }
}

TEST_CASE(".NET: a method whose type doesn't fit the metadata gets no name") {
  DotnetImage image;
  image.put(image.memory().word(image.price - 8) + 24, image.method(2, 1));
  image.put_frames(image.price + 0x30, image.total + 8);
  CHECK(image.methods() == std::vector<std::string>{"-", "Shop.Cart.Total Shop.dll:0"});
}

TEST_CASE(".NET: unknown versions aren't read") {
  CHECK(dotnet_layout("/usr/share/dotnet/shared/Microsoft.NETCore.App/8.0.15/libcoreclr.so"));
  CHECK_FALSE(dotnet_layout("/usr/share/dotnet/shared/Microsoft.NETCore.App/6.0.36/libcoreclr.so"));
  CHECK_FALSE(dotnet_layout("/app/libcoreclr.so"));
}

}  // namespace alloy::pyroscope::ebpf
