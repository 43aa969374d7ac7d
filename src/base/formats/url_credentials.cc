#include "base/formats/url_credentials.h"

#include <algorithm>
#include <array>
#include <string_view>

#include "base/formats/private_key_text.h"

namespace alloy {
namespace {

enum class HiddenParameters : unsigned char { credentials, all };

constexpr std::string_view hidden_part = "xxxxx";

// A URL that is the value of a parameter may be escaped.
struct Signs {
  std::string_view colon = ":";
  std::string_view at = "@";
  std::string_view slash = "/";
  std::string_view question_mark = "?";
  std::string_view after_scheme = "://";
  std::string_view equals = "=";
  std::string_view ampersand = "&";
};
constexpr Signs escaped_signs = {"%3A", "%40", "%2F", "%3F", "%3A%2F%2F", "%3D", "%26"};

void append_authority(std::string& out, std::string_view authority, const Signs& signs = {}) {
  const size_t separator = authority.rfind(signs.at);
  const bool has_user = separator != std::string_view::npos && separator > 0;
  const size_t colon = authority.substr(0, separator).find(signs.colon);
  const size_t begin = colon == std::string_view::npos ? 0 : colon + signs.colon.size();
  // Error messages of HTTP clients already have "***" in place of the password.
  if (!has_user || authority.substr(begin, separator - begin) == "***") {
    out += authority;
    return;
  }
  out.append(authority.substr(0, begin)).append(hidden_part).append(authority.substr(separator));
}

// Appends what follows the host of a URL within a parameter.
void append_inner_path(std::string& out, std::string_view rest, const Signs& signs) {
  for (std::string_view sign = signs.question_mark; rest.contains(sign); sign = signs.ampersand) {
    const size_t begin = rest.find(sign) + sign.size();
    out += rest.substr(0, begin);
    rest.remove_prefix(begin);
    const std::string_view parameter = rest.substr(0, rest.find(signs.ampersand));
    const size_t equals = parameter.find(signs.equals);
    if (equals == std::string_view::npos || !names_credentials(parameter.substr(0, equals)))
      continue;
    out.append(parameter.substr(0, equals + signs.equals.size())).append(hidden_part);
    rest.remove_prefix(parameter.size());
  }
  out += rest;
}

// A value may be a URL itself, such as the target of a probe.
void append_parameter(std::string& out, std::string_view parameter) {
  const Signs signs = parameter.contains(Signs().after_scheme) ? Signs() : escaped_signs;
  const size_t mark = parameter.find(signs.after_scheme);
  const size_t begin =
      mark == std::string_view::npos ? parameter.size() : mark + signs.after_scheme.size();
  const size_t end = std::min({parameter.size(), parameter.find(signs.slash, begin),
                               parameter.find(signs.question_mark, begin)});
  out += parameter.substr(0, begin);
  append_authority(out, parameter.substr(begin, end - begin), signs);
  append_inner_path(out, parameter.substr(end), signs);
}

// Removes the query from the front of `rest`. In JSON, "&" may be written as an escape.
void append_query(std::string& out, std::string_view& rest, HiddenParameters hidden) {
  constexpr std::string_view escaped_and = "\\u0026";
  while (true) {
    const std::string_view parameter = rest.substr(0, rest.find_first_of("&#\"'`<> \t\r\n\\"));
    rest.remove_prefix(parameter.size());
    const size_t equals = parameter.find('=');
    const bool has_value = equals != std::string_view::npos && equals + 1 < parameter.size();
    if (has_value &&
        (hidden == HiddenParameters::all || names_credentials(parameter.substr(0, equals))))
      out.append(parameter.substr(0, equals + 1)).append(hidden_part);
    else
      append_parameter(out, parameter);
    if (!rest.starts_with('&') && !rest.starts_with(escaped_and)) return;
    const size_t size = rest.starts_with('&') ? 1 : escaped_and.size();
    out += rest.substr(0, size);
    rest.remove_prefix(size);
  }
}

// An unescaped password may contain any character, such as the slashes of base64. Its beginning
// then looks like a non-numeric port, or like a host name of one word after an "@".
size_t end_of_authority(std::string_view text) {
  const size_t end = text.find_first_of("/?#\"'`<> \t\r\n\\");
  const std::string_view authority = text.substr(0, end);
  const size_t colon = authority.find(':');
  if (end == std::string_view::npos || colon == std::string_view::npos ||
      authority.starts_with('['))
    return end;
  std::string_view password_ends = "\" \t\r\n";
  if (const size_t user_end = authority.rfind('@');
      user_end != std::string_view::npos && user_end > colon) {
    if (authority.find_first_of(".:", user_end) != std::string_view::npos) return end;
    password_ends = "?\" \t\r\n";
  } else {
    // A database may have a list of hosts.
    const std::string_view port =
        authority.substr(colon + 1, authority.find(',', colon) - colon - 1);
    if (!port.empty() && port.find_first_not_of("0123456789") == std::string_view::npos)
      password_ends = "/?#\" \t\r\n";
  }
  constexpr size_t password_bytes_max = 512;
  std::string_view rest = text.substr(end, password_bytes_max);
  rest = rest.substr(0, std::min(rest.find_first_of(password_ends), rest.find("://")));
  const size_t separator = rest.rfind('@');
  return separator == std::string_view::npos ? end : end + separator + 1;
}

// `opener` is the sign behind which the parameters stand.
std::string hide_behind(char opener, std::string_view rest, HiddenParameters hidden) {
  constexpr std::string_view mark = "://";
  std::string out;
  const auto take = [&rest](size_t size) {
    const std::string_view taken = rest.substr(0, size);
    rest.remove_prefix(taken.size());
    return taken;
  };
  bool is_in_url = false;
  while (!rest.empty()) {
    if (rest.starts_with(mark)) {
      out += take(mark.size());
      append_authority(out, take(end_of_authority(rest)));
      is_in_url = true;
    } else if (is_in_url && rest.front() == opener) {
      out += take(1);
      append_query(out, rest, hidden);
    } else {
      is_in_url = is_in_url && !std::string_view("\"'`<> \t\r\n\\").contains(rest.front());
      out += take(1);
    }
  }
  return out;
}

// A fragment may have parameters, but also a query or further URLs, so it gets a pass of its own.
std::string hide_in_urls(std::string_view text, HiddenParameters hidden) {
  std::string shown = hide_behind('?', text, hidden);
  return shown.contains('#') ? hide_behind('#', shown, hidden) : shown;
}

}  // namespace

bool names_credentials(std::string_view parameter) {
  constexpr std::array<std::string_view, 7> parts = {"credential", "passw", "secret",   "signature",
                                                     "token",      "jwt",   "assertion"};
  constexpr std::array<std::string_view, 6> endings = {"key", "auth", "sig", "pwd", "pass", "code"};
  std::string name;
  for (const char c : parameter) name += c >= 'A' && c <= 'Z' ? static_cast<char>(c + 32) : c;
  return std::ranges::any_of(parts, [&](std::string_view part) { return name.contains(part); }) ||
         std::ranges::any_of(endings, [&](std::string_view end) { return name.ends_with(end); });
}

bool carries_credentials(std::string_view header) {
  // These parts of header names, without hyphens, mark credentials. Honeycomb's key is a "team".
  constexpr std::array<std::string_view, 8> signs = {"authorization", "cookie",     "credential",
                                                     "honeycombteam", "passphrase", "passw",
                                                     "secret",        "token"};
  constexpr std::array<std::string_view, 6> endings = {
      "auth", "authentication", "dsn", "jwt", "key", "pwd"};
  std::string name;
  for (const char c : header)
    if (c != '-' && c != '_') name += c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
  return (name.ends_with("pass") && !name.ends_with("bypass")) ||
         std::ranges::any_of(endings, [&](std::string_view end) { return name.ends_with(end); }) ||
         std::ranges::any_of(signs, [&](std::string_view sign) { return name.contains(sign); });
}

std::string hide_url_credentials(std::string text) {
  if (!text.contains("://")) return text;
  return hide_in_urls(text, HiddenParameters::credentials);
}

std::string hide_url_secrets(std::string text) {
  text = hide_private_keys(std::move(text));
  if (!text.contains("://")) return text;
  return hide_in_urls(text, HiddenParameters::all);
}

}  // namespace alloy
