#include "base/memory/memory_ceiling.h"

#include <vector>

#include <doctest/doctest.h>

namespace alloy {
namespace {

// Accounts for an allocation as the program's operator new does.
void take_under_ceiling(int64_t bytes) {
  MemoryCeiling::require(bytes);
  MemoryCeiling::count(bytes);
}

TEST_CASE("a ceiling counts what work holds at one time") {
  const auto passing = [] {
    for (int i = 0; i < 10; ++i) {
      take_under_ceiling(3 << 20);
      MemoryCeiling::count(-(3 << 20));
    }
    return 7;
  };
  CHECK(under_ceiling(4 << 20, passing).value_or(0) == 7);
  int steps = 0;
  const auto refused = under_ceiling(4 << 20, [&] {
    for (; steps < 10; ++steps) take_under_ceiling(1 << 20);
  });
  REQUIRE(!refused);
  CHECK(refused.error().message() == "the work takes more than 4 MiB of memory");
  CHECK(steps <= 4);
  CHECK(!MemoryCeiling::is_set());
}

TEST_CASE("small allocations have a reserve above the ceiling, which ends too") {
  int steps = 0;
  CHECK(!under_ceiling(0, [&] {
    for (; steps < 100'000; ++steps) take_under_ceiling(1 << 10);
  }));
  CHECK(steps / 1024 == 16);
}

TEST_CASE("a threshold gives notice once, before the memory is taken") {
  static int steps = 0;
  static std::vector<int> noticed_at;
  const MemoryCeiling::Threshold threshold(3 << 20, [] { noticed_at.push_back(steps); });
  CHECK(under_ceiling(UINT64_MAX, [] {
    for (; steps < 10; ++steps) take_under_ceiling(1 << 20);
  }));
  CHECK(noticed_at == std::vector{3});
}

TEST_CASE("an inner ceiling doesn't lift the outer one, and none holds while work is left") {
  struct Cleanup {
    ~Cleanup() { take_under_ceiling(8 << 20); }
  };
  bool is_inner_done = true;
  CHECK(under_ceiling(1 << 20, [&] {
    is_inner_done = under_ceiling(UINT64_MAX, [] {
                      const Cleanup cleanup;
                      take_under_ceiling(2 << 20);
                    }).has_value();
  }));
  CHECK(!is_inner_done);
}

}  // namespace
}  // namespace alloy
