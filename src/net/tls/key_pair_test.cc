#include "net/tls/key_pair.h"

#include <doctest/doctest.h>

#include "net/http/client/authorization.h"
#include "net/signing.h"
#include "net/testing/test_key_pair.h"

namespace alloy::net {
namespace {

std::string decode(std::string_view base64) {
  constexpr std::string_view alphabet =
      "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
  std::string bytes;
  uint32_t bits = 0;
  int count = 0;
  for (const char c : base64) {
    if (c == '=') break;
    bits = bits << 6 | static_cast<uint32_t>(alphabet.find(c));
    if ((count += 6) < 8) continue;
    count -= 8;
    bytes += static_cast<char>(bits >> count & 0xff);
  }
  return bytes;
}

}  // namespace

TEST_CASE("a certificate and its key are read from PEM and from PKCS #12") {
  const std::string pem = std::string(test_certificate_pem) + std::string(test_key_pem);
  const auto from_pem = read_key_pair(pem, "");
  REQUIRE(from_pem);
  CHECK(from_pem->key_pem == test_key_pem);
  REQUIRE(from_pem->certificates.size() == 1);
  CHECK(encode_base64(sha256(from_pem->certificates[0])) ==
        "zRlPcSKB3iJQ/NqgKCVkVlDZE6pGHgey0RuNyF5Ap5s=");
  const auto from_bundle = read_key_pair(decode(test_bundle), "p");
  REQUIRE(from_bundle);
  CHECK(from_bundle->key_pem == from_pem->key_pem);
  CHECK(from_bundle->certificates == from_pem->certificates);
}

TEST_CASE("a file without both says what is missing") {
  CHECK(read_key_pair(test_certificate_pem, "").error().message() == "found no private key");
  CHECK(read_key_pair(test_key_pem, "").error().message() == "found no certificate");
  CHECK(read_key_pair(decode(test_bundle), "wrong").error().message() ==
        "it is neither PEM nor PKCS #12 with that password");
  CHECK_FALSE(read_key_pair("nothing", ""));
}

}  // namespace alloy::net
