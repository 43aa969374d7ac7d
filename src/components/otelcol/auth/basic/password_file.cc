#include "components/otelcol/auth/basic/password_file.h"

#include <array>
#include <crypt.h>
#include <memory>

#include "base/text.h"
#include "net/signing.h"
#include "services/http/basic_auth.h"
#include "text/base64.h"
#include "text/digest.h"
#include "text/hex.h"

namespace alloy::otelcol::auth_basic {
namespace {

std::string md5(std::string_view text) { return from_hex(md5_hex(text)).value_or(""); }
std::string sha1(std::string_view text) { return from_hex(net::sha1_hex(text)).value_or(""); }

// Apache's variant of the MD5 crypt (httpd.apache.org/docs/2.4/misc/password_encryptions.html): the
// algorithm of "$1$" with another mark in the first digest.
std::string apr1(std::string_view password, std::string_view salt) {
  constexpr std::string_view mark = "$apr1$";
  const std::string word(password);
  const std::string inner = md5(word + std::string(salt) + word);
  std::string text = word + std::string(mark) + std::string(salt);
  for (size_t left = word.size(); left > 0; left -= std::min<size_t>(16, left)) {
    text += inner.substr(0, std::min<size_t>(16, left));
  }
  for (size_t bits = word.size(); bits != 0; bits >>= 1) text += (bits & 1) != 0 ? '\0' : word[0];
  std::string digest = md5(text);
  constexpr int rounds = 1000;
  for (int i = 0; i < rounds; ++i) {
    std::string next = i % 2 != 0 ? word : digest;
    if (i % 3 != 0) next += salt;
    if (i % 7 != 0) next += word;
    next += i % 2 != 0 ? digest : word;
    digest = md5(next);
  }
  constexpr std::string_view alphabet =
      "./0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";
  const auto byte = [&](size_t i) { return static_cast<unsigned char>(digest[i]); };
  std::string hash = std::string(mark) + std::string(salt) + "$";
  const auto append = [&](unsigned value, int letters) {
    for (; letters > 0; --letters, value >>= 6) hash += alphabet[value & 0x3f];
  };
  constexpr std::array<std::array<size_t, 3>, 5> order = {
      {{0, 6, 12}, {1, 7, 13}, {2, 8, 14}, {3, 9, 15}, {4, 10, 5}}};
  for (const auto& [a, b, c] : order) append(byte(a) << 16U | byte(b) << 8U | byte(c), 4);
  append(byte(11), 2);
  return hash;
}

}  // namespace

bool fits_hash(std::string_view password, const std::string& hash) {
  if (hash.starts_with("{SHA}")) {
    const std::string digest = encode_base64(sha1(password), Base64Alphabet::standard);
    return equal_in_constant_time(digest, std::string_view(hash).substr(5));
  }
  if (hash.starts_with("{SSHA}")) {  // The digest, and the salt behind it.
    constexpr size_t digest_size = 20;
    const auto bytes = decode_base64(std::string_view(hash).substr(6), Base64Alphabet::standard);
    if (!bytes || bytes->size() < digest_size) return false;
    const std::string salted = std::string(password) + bytes->substr(digest_size);
    return equal_in_constant_time(sha1(salted), std::string_view(*bytes).substr(0, digest_size));
  }
  // Some hashes take a thousand rounds, which a sender must not make long ones.
  constexpr size_t password_max = 4096;
  if (hash.starts_with("$") && password.size() > password_max) return false;
  if (hash.starts_with("$apr1$")) {
    const std::string_view rest = std::string_view(hash).substr(6);
    return equal_in_constant_time(apr1(password, rest.substr(0, rest.find('$'))), hash);
  }
  if (hash.starts_with("$")) {
    const auto data = std::make_unique<crypt_data>();
    const char* made = crypt_r(std::string(password).c_str(), hash.c_str(), data.get());
    // A password may begin with a dollar, too: crypt() says by a star that this is no hash.
    if (made != nullptr && *made != '*') return equal_in_constant_time(made, hash);
  }
  return equal_in_constant_time(password, hash);
}

std::map<std::string, std::string> parse_htpasswd(std::string_view text) {
  std::map<std::string, std::string> users;
  for (std::string_view line : split(text, '\n')) {
    line = trim(line);
    const size_t colon = line.find(':');
    if (line.starts_with('#') || colon == std::string_view::npos || colon == 0) continue;
    users[std::string(line.substr(0, colon))] = line.substr(colon + 1);
  }
  return users;
}

}  // namespace alloy::otelcol::auth_basic
