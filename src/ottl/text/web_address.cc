#include "ottl/text/web_address.h"

#include <algorithm>

#include <fmt/format.h>

#include "text/number_text.h"

namespace alloy::ottl {
namespace {

bool is_letter_or_digit(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
}

Result<std::string> unescape(std::string_view text) {
  std::string result;
  for (size_t at = 0; at < text.size(); ++at) {
    if (text[at] != '%') {
      result += text[at];
      continue;
    }
    const std::string_view digits = text.substr(at + 1, 2);
    const auto byte = digits.size() == 2 && digits[0] != '+' && digits[0] != '-'
                          ? parse_integer(digits, 16)
                          : std::nullopt;
    if (!byte) return fail(fmt::format("invalid URL escape \"{}\"", text.substr(at, 3)));
    result += static_cast<char>(*byte);
    at += 2;
  }
  return result;
}

// Leaves escapes that are there as they are.
void append_escaped(std::string_view text, std::string_view allowed, std::string& out) {
  for (const char c : text) {
    if (is_letter_or_digit(c) || c == '%' || allowed.contains(c)) {
      out += c;
    } else {
      fmt::format_to(std::back_inserter(out), "%{:02X}", static_cast<unsigned char>(c));
    }
  }
}

// Removes and returns the part before the first colon if it looks like a scheme.
std::string_view take_scheme(std::string_view& text) {
  const size_t colon = text.find(':');
  if (colon == std::string_view::npos || colon == 0) return {};
  const std::string_view scheme = text.substr(0, colon);
  const bool is_valid =
      !(scheme[0] >= '0' && scheme[0] <= '9') && std::ranges::all_of(scheme, [](char c) {
        return is_letter_or_digit(c) || c == '+' || c == '-' || c == '.';
      });
  if (!is_valid) return {};
  text.remove_prefix(colon + 1);
  return scheme;
}

Result<> read_user(std::string_view text, WebAddress& address) {
  address.user_info = text;
  const size_t colon = std::min(text.find(':'), text.size());
  TRY(address.user, unescape(text.substr(0, colon)));
  if (colon < text.size()) {
    TRY(address.password, unescape(text.substr(colon + 1)));
  }
  return {};
}

Result<> read_host(std::string_view text, WebAddress& address) {
  std::string_view port;
  if (text.starts_with('[')) {
    const size_t end = text.find(']');
    if (end == std::string_view::npos) return fail("missing ']' in host");
    address.host = text.substr(1, end - 1);
    port = text.substr(end + 1);
  } else {
    const size_t colon = std::min(text.rfind(':'), text.size());
    TRY(address.host, unescape(text.substr(0, colon)));
    port = text.substr(colon);
  }
  if (port.empty()) return {};
  port.remove_prefix(1);
  if (port.find_first_not_of("0123456789") != std::string_view::npos) {
    return fail(fmt::format("invalid port \":{}\" after host", port));
  }
  address.port = port;
  return {};
}

}  // namespace

std::string_view WebAddress::extension() const {
  const std::string_view whole = path;
  const std::string_view file = whole.substr(whole.rfind('/') + 1);
  const size_t dot = file.rfind('.');
  return dot == std::string_view::npos ? std::string_view() : file.substr(dot + 1);
}

Result<WebAddress> parse_web_address(std::string_view text) {
  if (std::ranges::any_of(text, [](char c) { return (c >= 0 && c < ' ') || c == '\x7f'; })) {
    return fail("invalid control character in URL");
  }
  WebAddress address;
  const size_t hash = std::min(text.find('#'), text.size());
  const std::string_view fragment = text.substr(hash);
  text = text.substr(0, hash);
  for (const char c : take_scheme(text)) {
    address.scheme += c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
  }
  if (address.scheme.empty() && text.starts_with(':')) return fail("missing protocol scheme");
  const size_t question = std::min(text.find('?'), text.size());
  const std::string_view query = text.substr(question);
  text = text.substr(0, question);

  if (!address.scheme.empty()) address.text = address.scheme + ":";
  if (text.starts_with("//")) {
    const size_t slash = std::min(text.find('/', 2), text.size());
    std::string_view authority = text.substr(2, slash - 2);
    address.text += "//";
    address.text += authority;
    if (const size_t at = authority.rfind('@'); at != std::string_view::npos) {
      TRY(read_user(authority.substr(0, at), address));
      authority.remove_prefix(at + 1);
    }
    TRY(read_host(authority, address));
    text = text.substr(slash);
  } else if (address.scheme.empty() && text.substr(0, text.find('/')).contains(':')) {
    return fail("first path segment in URL cannot contain colon");
  }
  TRY(address.path, unescape(text));
  append_escaped(text, "/-_.~$&+,:;=@!*'()", address.text);
  if (!query.empty()) address.query = query.substr(1);
  address.text += query;
  if (!fragment.empty()) {
    TRY(address.fragment, unescape(fragment.substr(1)));
    address.text += '#';
    append_escaped(fragment.substr(1), "/-_.~$&+,:;=@!*'()?", address.text);
  }
  return address;
}

}  // namespace alloy::ottl
