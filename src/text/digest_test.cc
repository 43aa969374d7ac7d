#include "text/digest.h"

#include <doctest/doctest.h>

namespace alloy {

TEST_CASE("digests are those of FIPS 180-4") {
  CHECK(sha256_hex("") == "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855");
  CHECK(sha256_hex("abc") == "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad");
}

TEST_CASE("keyed digests are those of RFC 4231, test case 2") {
  constexpr std::string_view key = "Jefe";
  constexpr std::string_view text = "what do ya want for nothing?";
  CHECK(hmac_sha256_hex(key, text) ==
        "5bdcc146bf60754e6a042426089575c75a003f089d2739839dec58b964ec3843");
  CHECK(hmac_sha512_hex(key, text).starts_with("164b7a7bfcf819e2e395fbe73b56e0a387bd64222e831fd6"));
}

}  // namespace alloy
