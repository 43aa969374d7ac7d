#include "base/formats/stray_password.h"

#include <algorithm>

#include "base/ascii.h"

namespace alloy {
namespace {

constexpr std::string_view between_settings = " ;,&";

// Tells a host ("db:1433") from the start of a login ("ann:secret") cut off at a separator.
bool begins_with_host(std::string_view url) {
  if (const size_t scheme = url.find("://"); scheme != url.npos) url.remove_prefix(scheme + 3);
  std::string_view host = url.substr(0, url.find_first_of(between_settings));
  host.remove_prefix(host.rfind('@') + 1);
  const size_t colon = host.rfind(':');
  return colon == host.npos ||
         (colon + 1 < host.size() && std::ranges::all_of(host.substr(colon + 1), ascii::is_digit));
}

// In "db://ann:p@s/word@host/name", the password continues after what a parser takes for the host.
// A real database name has no "@" followed by an address, and a parameter has a "=" before it.
std::string with_whole_password(std::string_view url) {
  const size_t scheme = url.find("://");
  const size_t at = url.rfind('@');
  // MySQL's logins have no scheme, and take a password as it stands.
  if (scheme == url.npos || at == url.npos || at < scheme || url.find(':') != scheme)
    return std::string(url);
  const std::string_view address = url.substr(at, url.find_first_of("?#", at) - at);
  const std::string_view login = url.substr(scheme + 3, at - scheme - 3);
  const size_t cut = login.find_first_of("/?#");
  if (cut == login.npos || login.find('@') > cut || login.find(':') > login.find('@') ||
      login.find('=', login.find('?')) != login.npos || address.find_first_of(":/") == url.npos)
    return std::string(url);
  std::string whole(url.substr(0, scheme + 3));
  for (const char c : login)
    whole += c == '/'   ? "%2F"
             : c == '?' ? "%3F"
             : c == '#' ? "%23"
             : c == '@' ? "%40"
                        : std::string(1, c);
  return whole.append(url.substr(at));
}

}  // namespace

size_t find_password_setting(std::string_view text, std::string_view separators) {
  for (size_t end = 0; (end = text.find('=', end + 1)) != text.npos;) {
    const size_t key_end = text.find_last_not_of(" \t\r\n", end - 1) + 1;
    for (const std::string_view name : {"password", "pwd"}) {
      if (key_end < name.size()) continue;
      const size_t begin = key_end - name.size();
      const bool is_separate =
          begin == 0 || separators.empty() || separators.contains(text[begin - 1]);
      if (is_separate && ascii::lower(text.substr(begin, name.size())) == name) return end + 1;
    }
  }
  return text.npos;
}

std::string without_stray_password(std::string_view name) {
  const size_t password = find_password_setting(name, "");
  return password == name.npos ? std::string(name)
                               : std::string(name.substr(0, password)) + "xxxxx";
}

std::string without_stray_host(std::string_view url) {
  const size_t at = url.rfind('@');
  if (at == url.npos || !begins_with_host(url)) return with_whole_password(url);
  // After a separator, a password setting may have a longer name, such as "trustStorePassword".
  const std::string_view login = url.substr(0, std::min(at, url.find('?')));
  const size_t separator = std::min(login.find_first_of(between_settings), login.size());
  if (find_password_setting(login, between_settings) == url.npos &&
      find_password_setting(login.substr(separator), "") == url.npos)
    return with_whole_password(url);
  return std::string(url.substr(0, at + 1)) + "xxxxx.invalid";  // ".invalid" never resolves.
}

}  // namespace alloy
