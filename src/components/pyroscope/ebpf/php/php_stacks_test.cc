#include "components/pyroscope/ebpf/php/php_stacks.h"

#include <doctest/doctest.h>

#include "components/pyroscope/ebpf/machine_image.h"

namespace alloy::pyroscope::ebpf {
namespace {

// As PHP 8.2 fills it.
class PhpImage : public MachineImage {
 public:
  static constexpr uint64_t registry = first_address;
  static constexpr uint64_t globals = first_address + 0x20;

  explicit PhpImage(uint64_t interface = 2022'08'29) {
    put(registry + 16, add({add({interface << 32})}));
    put<uint32_t>(registry + 28, 1);
  }
  uint64_t text(std::string_view content) {
    if (content.empty()) return 0;
    const uint64_t address = add({uint64_t{0x56} << 32, 0, content.size()});
    add_text(content);
    return address;
  }
  // It reaches from line 10 to 20.
  uint64_t function(uint64_t kind, std::string_view name, std::string_view owner = {}) {
    std::vector<uint64_t> words = {kind, text(name), owner.empty() ? 0 : add({0, text(owner)})};
    words.resize(19);
    words.insert(words.end(), {text("/srv/shop.php"), uint64_t{20} << 32 | 10});
    return add(words);
  }
  // Returns the new innermost frame.
  uint64_t call(uint64_t function, uint64_t line) {
    frame_ = add({add({0, 0, 0, line}), 0, 0, function, 0, 0, frame_});
    put(globals + 488, frame_);
    return frame_;
  }
  PhpStacks stacks() const {
    RemoteMemory remote = memory();
    return {php_layout(registry, remote).value(), globals, remote};
  }

 private:
  uint64_t frame_ = 0;
};

}  // namespace

TEST_CASE("the functions of PHP are read from its memory") {
  PhpImage image;
  image.call(image.function(2, ""), 12);
  image.call(0, 0);
  image.call(image.function(1, "usort"), 0);
  image.call(image.function(2, "price", "Shop\\Cart"), 15);
  image.call(image.function(2, "add", {"class@anonymous\0/srv", 20}), 99);
  CHECK(describe_frames(image.stacks().read(0)) ==
        std::vector<std::string>{"class@anonymous::add /srv/shop.php:10",
                                 "Shop\\Cart::price /srv/shop.php:15", "usort :0",
                                 "<top-level> /srv/shop.php:12"});
}

TEST_CASE("a closure of PHP doesn't get the name of the one that had its memory") {
  PhpImage image;
  const uint64_t closure = image.function(2, "{closure}", "Cart");
  const uint64_t frame = image.call(closure, 11);
  PhpStacks stacks = image.stacks();
  CHECK(stacks.read(0).at(0).function->name() == "Cart::{closure}");
  image.put<uint64_t>(closure + 16, 0);
  image.put(frame, image.add({0, 0, 0, 12}));
  CHECK(stacks.read(0).at(0).function->name() == "{closure}");
}

TEST_CASE("frames of PHP that form a circle end") {
  PhpImage image;
  const uint64_t frame = image.call(image.function(2, "price"), 11);
  image.put(frame + 48, frame);
  CHECK(image.stacks().read(0).size() == 512);
}

TEST_CASE("unknown versions of PHP aren't read, nor taken for one that is starting") {
  const PhpImage image(2099'01'01);
  RemoteMemory memory = image.memory();
  CHECK_FALSE(php_layout(PhpImage::registry, memory));
  CHECK(has_php_modules(PhpImage::registry, memory));
  CHECK_FALSE(has_php_modules(PhpImage::globals, memory));
}

}  // namespace alloy::pyroscope::ebpf
