#include "components/otelcol/auth/basic/password_file.h"

#include <algorithm>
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

constexpr std::string_view crypt_alphabet =
    "./0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";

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
  const auto byte = [&](size_t i) { return static_cast<unsigned char>(digest[i]); };
  std::string hash = std::string(mark) + std::string(salt) + "$";
  const auto append = [&](unsigned value, int letters) {
    for (; letters > 0; --letters, value >>= 6) hash += crypt_alphabet[value & 0x3f];
  };
  constexpr std::array<std::array<size_t, 3>, 5> order = {
      {{0, 6, 12}, {1, 7, 13}, {2, 8, 14}, {3, 9, 15}, {4, 10, 5}}};
  for (const auto& [a, b, c] : order) append(byte(a) << 16U | byte(b) << 8U | byte(c), 4);
  append(byte(11), 2);
  return hash;
}

bool fits_crypt(std::string_view password, const std::string& hash) {
  // The library would only look at what stands before a NUL.
  if (password.contains('\0')) return false;
  const auto data = std::make_unique<crypt_data>();
  const char* made = crypt_r(std::string(password).c_str(), hash.c_str(), data.get());
  return made != nullptr && equal_in_constant_time(made, hash);
}

// Tells whether a hash begins with a scheme's name, as in "$argon2id$..." or "{MD5}...".
bool names_a_scheme(std::string_view hash) {
  if (!hash.starts_with('$') && !hash.starts_with('{')) return false;
  const size_t end = hash.find(hash.front() == '$' ? '$' : '}', 1);
  if (end == std::string_view::npos || end == 1) return false;
  return std::ranges::all_of(hash.substr(1, end - 1), [](unsigned char c) {
    return std::isalnum(c) != 0 || c == '-' || c == '_';
  });
}

bool has_form_of_des(std::string_view hash) {
  // The last character of a DES hash encodes only four bits.
  return hash.size() == 13 && std::string_view(".26AEIMQUYcgkosw").contains(hash.back()) &&
         hash.find_first_not_of(crypt_alphabet) == std::string_view::npos;
}

// Tools lock a user with "!" or "*", alone or in front of the hash.
bool is_locked(std::string_view hash) {
  if (!hash.starts_with('!') && !hash.starts_with('*')) return false;
  const std::string_view rest = hash.substr(std::min(hash.size(), hash.find_first_not_of("!*")));
  return rest.empty() || rest.starts_with("LK*") || names_a_scheme(rest) || has_form_of_des(rest);
}

// A half-written file may end within a hash's prefix, which would be an easily guessed password.
bool is_beginning_of_mark(std::string_view hash) {
  constexpr std::string_view marks[] = {"$apr1$", "$1$", "$2a$", "$2b$",  "$2y$",
                                        "$5$",    "$6$", "$y$",  "{SHA}", "{SSHA}"};
  return std::ranges::any_of(marks, [&](std::string_view mark) { return mark.starts_with(hash); });
}

}  // namespace

HashForm form_of(const std::string& hash) {
  if (is_beginning_of_mark(hash) || is_locked(hash)) return HashForm::unusable;
  if (hash.starts_with("{SHA}") || hash.starts_with("{SSHA}")) return HashForm::digest;
  if (!names_a_scheme(hash)) return has_form_of_des(hash) ? HashForm::des : HashForm::plain;
  if (hash.starts_with("$apr1$")) return HashForm::slow;
  const int known = hash.starts_with('$') ? crypt_checksalt(hash.c_str()) : CRYPT_SALT_INVALID;
  const bool is_known = known != CRYPT_SALT_INVALID && known != CRYPT_SALT_METHOD_DISABLED;
  return is_known ? HashForm::slow : HashForm::unusable;
}

bool fits_hash(std::string_view password, const std::string& hash) {
  const HashForm form = form_of(hash);
  if (form == HashForm::unusable) return false;
  if (hash.starts_with("{SHA}")) {
    const std::string digest = encode_base64(sha1(password), Base64Alphabet::standard);
    return equal_in_constant_time(digest, std::string_view(hash).substr(5));
  }
  if (hash.starts_with("{SSHA}")) {  // The base64 holds the digest, then the salt.
    constexpr size_t digest_size = 20;
    const auto bytes = decode_base64(std::string_view(hash).substr(6), Base64Alphabet::standard);
    if (!bytes || bytes->size() < digest_size) return false;
    const std::string salted = std::string(password) + bytes->substr(digest_size);
    return equal_in_constant_time(sha1(salted), std::string_view(*bytes).substr(0, digest_size));
  }
  // Some hashes take a thousand rounds, so a huge password would cost too much time.
  constexpr size_t password_max = 4096;
  if (form == HashForm::slow && password.size() > password_max) return false;
  if (hash.starts_with("$apr1$")) {
    const std::string_view rest = std::string_view(hash).substr(6);
    return equal_in_constant_time(apr1(password, rest.substr(0, rest.find('$'))), hash);
  }
  if (form == HashForm::slow) return fits_crypt(password, hash);
  if (form == HashForm::des && fits_crypt(password, hash)) return true;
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
