// Marks the tests of large sizes or many rounds, which take minutes under sanitizers.
#pragma once

#include <cstdlib>

#include <doctest/doctest.h>

#include "base/system/is_sanitized.h"

namespace alloy {

// Tells whether large tests run in this program. `make asan` and `make tsan` ask for them, and CI
// runs them with the optimised code instead (tests/CMakeLists.txt).
inline bool runs_large_tests() {
  return !is_sanitized || std::getenv("ALLOY_LARGE_TESTS") != nullptr;
}

// Use it as in TEST_CASE("name" * large_test()).
inline doctest::skip large_test() { return doctest::skip(!runs_large_tests()); }

}  // namespace alloy
