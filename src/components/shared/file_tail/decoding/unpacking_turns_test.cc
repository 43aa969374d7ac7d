#include "components/shared/file_tail/decoding/unpacking_turns.h"

#include <doctest/doctest.h>

namespace alloy::file_tail {
namespace {

struct Fixture {
  Fixture() {
    for (const char reader : {'a', 'b', 'c', 'd'}) REQUIRE(take(reader));
  }
  bool take(char reader) {
    return turns.take(&readers.at(reader - 'a'), {reader}, now,
                      [this, reader] { woken += reader; });
  }
  void give_back(char reader) { turns.give_back(&readers.at(reader - 'a'), {reader}, now); }

  UnpackingTurns turns;
  std::array<char, 26> readers = {};
  SteadyTime now;
  std::string woken;
};

}  // namespace

TEST_CASE_FIXTURE(Fixture, "a free turn to unpack wakes the waiting reader with the first path") {
  CHECK_FALSE(take('z'));
  CHECK_FALSE(take('y'));
  CHECK_FALSE(take('x'));
  CHECK(take('a'));
  give_back('a');
  CHECK(woken == "x");
  give_back('x');  // It no longer needs the turn.
  CHECK(woken == "xy");
  CHECK(take('y'));
  CHECK_FALSE(take('z'));
}

TEST_CASE_FIXTURE(Fixture, "a reader that hangs keeps its turn to unpack, but holds up no other") {
  now += UnpackingTurns::renewal_timeout;
  for (const char reader : {'a', 'b', 'c'}) CHECK(take(reader));
  CHECK_FALSE(take('x'));
  now += 1s;
  CHECK(take('x'));
  CHECK(take('d'));
}

}  // namespace alloy::file_tail
