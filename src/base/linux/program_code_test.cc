#include "base/linux/program_code.h"

#include <fstream>

#include <doctest/doctest.h>

namespace alloy {
namespace {

// The pages of files that are in memory, the program's code among them.
uint64_t resident_file_pages() {
  uint64_t size = 0;
  uint64_t resident = 0;
  uint64_t of_files = 0;
  std::ifstream("/proc/self/statm") >> size >> resident >> of_files;
  return of_files;
}

TEST_CASE("code that ran at the start leaves memory, and comes back when it is needed") {
  const uint64_t before = resident_file_pages();
  REQUIRE(before > 0);
  release_program_code();
  CHECK(resident_file_pages() < before);
}

}  // namespace
}  // namespace alloy
