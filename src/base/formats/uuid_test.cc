#include "base/formats/uuid.h"

#include <doctest/doctest.h>

namespace alloy {

TEST_CASE("a UUID is written in five groups") {
  const unsigned char bytes[] = {0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 255};
  CHECK(format_uuid(bytes) == "00010203-0405-0607-0809-0a0b0c0d0eff");
}

TEST_CASE("a new UUID has its version and variant, and one of version 7 begins with the time") {
  const std::string random = random_uuid();
  CHECK(random[14] == '4');
  CHECK(std::string_view("89ab").contains(random[19]));
  CHECK(random != random_uuid());
  const WallTime time{std::chrono::milliseconds(0x0123456789ab)};
  CHECK(timed_uuid(time).starts_with("01234567-89ab-7"));
  CHECK(timed_uuid(time) != timed_uuid(time));
}

}  // namespace alloy
