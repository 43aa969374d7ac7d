#include "components/pyroscope/ebpf/perl/perl_stacks.h"

#include <doctest/doctest.h>

#include "components/pyroscope/ebpf/machine_image.h"

namespace alloy::pyroscope::ebpf {
namespace {

// As Perl 5.36 fills it.
class PerlImage : public MachineImage {
 public:
  static constexpr uint64_t interpreter = first_address + 8;

  PerlImage() {
    put(first_address, interpreter);
    begin_stack();
  }
  uint64_t key(std::string_view text) {
    const uint64_t address = add({text.size() << 32});
    add_text(std::string(text) + '\0');
    return address;
  }
  uint64_t value(uint64_t type, const std::vector<uint64_t>& body) {
    return add({add(body), type << 32, 0});
  }
  uint64_t package(std::string_view name) { return value(12, {0, 0, 0, 0, key(name), 0, 0, 0}); }
  uint64_t subroutine(std::string_view owner, std::string_view name) {
    const uint64_t symbol = value(9, {0, 0, 0, 0, key(name), package(owner)});
    return value(13, {0, 0, 0, 0, 0, 0, 0, symbol, 0, 0, 0, 0});
  }
  // Perl makes no symbol for a subroutine until it needs one.
  uint64_t named_subroutine(std::string_view owner, std::string_view name) {
    return value(13,
                 {0, 0, 0, 0, package(owner), 0, 0, key(name), 0, 0, 0, uint64_t{0x8000} << 32});
  }
  void run_line(uint64_t line) {
    statement_ = add({0, 0, 0, 0, line << 32, 0, add_text("shop.pl")});
    put(interpreter + 208, statement_);
  }
  // Returns the new stack of contexts.
  uint64_t begin_stack() {
    contexts_ = add(std::vector<uint64_t>(4 * 13));
    count_ = 0;
    stack_ = add({0, contexts_, stack_, 0, UINT32_MAX});
    put(interpreter + 224, stack_);
    return stack_;
  }
  void enter(uint64_t type, uint64_t subroutine = 0) {
    put_words(contexts_ + count_ * 104, {type, 0, statement_, 0, 0, 0, 0, 0, 0, subroutine});
    put(stack_ + 32, count_++);
  }
  std::vector<std::string> frames() const {
    return describe_frames(PerlStacks(*perl_layout(36), first_address, memory()).read(0));
  }

 private:
  uint64_t statement_ = 0;
  uint64_t stack_ = 0;
  uint64_t contexts_ = 0;
  uint64_t count_ = 0;
};

}  // namespace

TEST_CASE("the subroutines of Perl are read from its memory") {
  PerlImage image;
  image.run_line(30);
  image.enter(9, image.named_subroutine("main", "order"));
  image.run_line(20);
  image.enter(4);  // A loop.
  image.run_line(21);
  image.enter(11 | 0x40);  // A block that catches errors.
  image.run_line(22);
  image.begin_stack();
  image.enter(9, image.subroutine("Shop::Cart",
                                  "gr\xf6\xdf"
                                  "e"));
  image.run_line(5);
  CHECK(image.frames() == std::vector<std::string>{"Shop::Cart::größe shop.pl:5",
                                                   "main::order shop.pl:22",
                                                   "<top-level> shop.pl:30"});
}

TEST_CASE("a context of Perl that isn't filled yet is left out") {
  PerlImage image;
  image.run_line(30);
  image.enter(9, image.package("main"));
  CHECK(image.frames() == std::vector<std::string>{"<top-level> shop.pl:30"});
}

TEST_CASE("stacks of Perl that form a circle end") {
  PerlImage image;
  const uint64_t stack = image.begin_stack();
  image.put(stack + 16, stack);
  CHECK(image.frames().empty());
}

TEST_CASE("unknown versions of Perl aren't read") {
  CHECK_FALSE(perl_layout(24));
  CHECK_FALSE(perl_layout(37));
  CHECK_FALSE(perl_layout(46));
}

}  // namespace alloy::pyroscope::ebpf
