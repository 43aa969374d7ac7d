#include "base/formats/private_key_text.h"

#include <doctest/doctest.h>

namespace alloy {
namespace {

TEST_CASE("a private key is hidden each time that an error quotes it, also if it is cut off") {
  const std::string begin = "-----BEGIN PRIVATE KEY-----";
  const std::string end = "-----END PRIVATE KEY-----";
  const std::string key = begin + "\nabc\n" + end;
  const std::string shown = begin + "xxxxx" + end;
  CHECK(hide_private_keys(key + ": open " + key + ": gone") ==
        shown + ": open " + shown + ": gone");
  CHECK(hide_private_keys(begin + "\nab") == shown);
  CHECK(hide_private_keys(shown) == shown);
}

}  // namespace
}  // namespace alloy
