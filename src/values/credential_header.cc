#include "values/credential_header.h"

#include <algorithm>
#include <array>
#include <string>

namespace alloy {

bool carries_credentials(std::string_view header) {
  // Parts of names, without the hyphens. Honeycomb calls its API key a team.
  constexpr std::array<std::string_view, 7> signs = {
      "authorization", "cookie", "credential", "honeycombteam", "password", "secret", "token"};
  std::string name;
  for (const char c : header)
    if (c != '-' && c != '_') name += c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
  return name.ends_with("key") || name.ends_with("auth") ||
         std::ranges::any_of(signs, [&](std::string_view sign) { return name.contains(sign); });
}

}  // namespace alloy
