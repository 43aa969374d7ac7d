// The lines of htpasswd files: user names with hashes of their passwords.
#pragma once

#include <map>
#include <string>
#include <string_view>

namespace alloy::otelcol::auth_basic {

enum class HashForm : unsigned char {
  plain,     // The password is stored as plain text.
  digest,    // The SHA-1 formats {SHA} and {SSHA}.
  slow,      // $apr1$ and the formats of crypt(3), such as bcrypt and SHA-512.
  des,       // A DES hash of 13 characters, which may also be a plain password.
  unusable,  // Empty, a locked account's placeholder, or an unknown kind of hash.
};

HashForm form_of(const std::string& hash);

// Tells whether the password matches a hash. Nothing matches one that is unusable.
bool fits_hash(std::string_view password, const std::string& hash);

// User names with their hashes; comments and lines without a colon are left out.
std::map<std::string, std::string> parse_htpasswd(std::string_view text);

}  // namespace alloy::otelcol::auth_basic
