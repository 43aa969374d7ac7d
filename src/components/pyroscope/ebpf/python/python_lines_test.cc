#include "components/pyroscope/ebpf/python/python_lines.h"

#include <doctest/doctest.h>

namespace alloy::pyroscope::ebpf {

using namespace std::string_view_literals;

// Each table is what a version of Python makes of this function, whose first line is the 1st:
//   def shop(a):
//       total = 0
//       for x in a:
//           total += x
//
//       return (total +
//               len(a))
TEST_CASE("instructions of Python up to 3.9 have lines") {
  const auto line = [](uint64_t offset) {
    constexpr auto table = "\x00\x01\x04\x01\x08\x01\x0a\x02\x02\x01\x06\xff"sv;
    return python_line(PythonLineTable::differences, table, 1, offset);
  };
  CHECK(line(0) == 2);
  CHECK(line(10) == 3);
  CHECK(line(12) == 4);
  CHECK(line(22) == 6);
  CHECK(line(24) == 7);
  CHECK(line(30) == 6);
}

TEST_CASE("instructions of Python 3.10 have lines") {
  const auto line = [](uint64_t offset) {
    constexpr auto table = "\x04\x01\x08\x01\x0a\x01\x02\x02\x06\x01\x04\xff"sv;
    return python_line(PythonLineTable::ranges, table, 1, offset);
  };
  CHECK(line(0) == 2);
  CHECK(line(10) == 3);
  CHECK(line(12) == 4);
  CHECK(line(22) == 6);
  CHECK(line(24) == 7);
  CHECK(line(32) == 6);
  CHECK(line(1000) == 1);  // Behind its end.
}

TEST_CASE("instructions of Python from 3.11 on have lines") {
  const auto line = [](uint64_t offset) {
    constexpr auto table =
        "\x80\x00\xd8\x0c\x0d\x80\x45\xd8\x0d\x0e\xf0\x00\x01\x05\x13\xf0\x00\x01\x05\x13\x88\x01"
        "\xd8\x08\x0d\x90\x11\x89\x0a\x88\x05\x88\x05\xe0\x0c\x11\xdd\x0c\x0f\x90\x01\x89\x46\x8c"
        "\x46\xf1\x03\x01\x0d\x13\xf0\x00\x01\x05\x14"sv;
    return python_line(PythonLineTable::locations, table, 1, offset);
  };
  CHECK(line(0) == 1);
  CHECK(line(4) == 2);
  CHECK(line(12) == 3);
  CHECK(line(22) == 4);
  CHECK(line(26) == 6);
  CHECK(line(46) == 7);
  CHECK(line(60) == 6);
}

TEST_CASE("instructions without a line count for the first one of their function") {
  CHECK(python_line(PythonLineTable::ranges, "\x04\x80\x04\x01"sv, 5, 0) == 5);
  CHECK(python_line(PythonLineTable::ranges, "\x04\x80\x04\x01"sv, 5, 4) == 6);
  CHECK(python_line(PythonLineTable::locations, "\xf8\xd9\x01\x02"sv, 5, 0) == 5);
  CHECK(python_line(PythonLineTable::locations, "\xf8\xd9\x01\x02"sv, 5, 2) == 6);
  CHECK(python_line(PythonLineTable::locations, "", 5, 0) == 5);
}

}  // namespace alloy::pyroscope::ebpf
