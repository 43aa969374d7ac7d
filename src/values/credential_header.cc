#include "values/credential_header.h"

#include <algorithm>
#include <array>

#include "base/ascii.h"
#include "base/formats/url_credentials.h"
#include "base/text.h"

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

std::string without_credentials(std::string_view argument) {
  size_t name_begin = 0;
  for (size_t at = 0; at < argument.size(); ++at) {
    const char c = argument[at];
    if (ascii::is_letter_or_digit(c) || c == '_' || c == '-' || c == '"') continue;
    const std::string_view name = trim(argument.substr(name_begin, at - name_begin), "\"");
    if ((c == '=' || c == ':') && carries_credentials(name))
      return hide_url_credentials(std::string(argument.substr(0, at + 1))) + "xxxxx";
    name_begin = at + 1;
  }
  return hide_url_credentials(std::string(argument));
}

}  // namespace alloy
