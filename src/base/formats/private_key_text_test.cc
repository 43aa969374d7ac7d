#include "base/formats/private_key_text.h"

#include <doctest/doctest.h>

namespace alloy {
namespace {

TEST_CASE("a private key is hidden each time that an error quotes it, also if it is cut off") {
  const std::string begin = "-----BEGIN ENCRYPTED PRIVATE KEY-----";
  const std::string end = "-----END ENCRYPTED PRIVATE KEY-----\nrest";
  CHECK(hide_private_keys(begin + "\na+/=\n" + end) == begin + "\nxxxx\n" + end);
  CHECK(hide_private_keys(begin + "\\nab: open " + begin + "\nab: gone") ==
        begin + "\\nxx: open " + begin + "\nxx: gone");
  CHECK(hide_private_keys(begin + "\nA-b: c\n# ab\n" + end) == begin + "\nx-x: x\n# xx\n" + end);
  CHECK(hide_private_keys(begin + "\"\nrest") == begin + "\"\nrest");
}

}  // namespace
}  // namespace alloy
