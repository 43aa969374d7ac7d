#include "convert/otelcol/value_parts.h"

#include <algorithm>
#include <filesystem>
#include <unordered_set>

#include "base/ascii.h"
#include "base/formats/url_credentials.h"
#include "base/text.h"
#include "text/number_text.h"
#include "text/url_escape.h"

namespace alloy::convert::otelcol {
namespace {

// Returns "b" of "b:80" and of "http://a@b/c", and an empty text for what is no address.
std::string_view host_of(std::string_view address) {
  const size_t scheme = address.find("://");
  if (scheme != std::string_view::npos) {
    // gRPC has the host in the path: "dns:///b:80".
    address.remove_prefix(scheme + (address.starts_with("dns:///") ? 4 : 3));
    address = address.substr(0, address.find_first_of("/?#"));
    address.remove_prefix(address.rfind('@') + 1);
  }
  const size_t colon = address.rfind(':');
  if (colon != std::string_view::npos && ascii::is_digits(address.substr(colon + 1)))
    return address.substr(0, colon);
  return scheme != std::string_view::npos ? address : std::string_view();
}

// The text may be any piece of a URL, since a reference can stand anywhere in one.
std::vector<std::string_view> parts_of_url(std::string_view text) {
  std::vector<std::string_view> parts = {text, host_of(text)};
  if (const size_t scheme = text.find("://"); scheme != std::string_view::npos)
    text.remove_prefix(scheme + 3);
  while (!text.empty()) {
    const std::string_view part = text.substr(0, text.find_first_of(":@?&#"));
    if (part.size() >= distinct_bytes_min) parts.push_back(part);
    text.remove_prefix(std::min(part.size() + 1, text.size()));
  }
  return parts;
}

// Errors take an address apart, however short its parts are, and also if it is malformed.
void add_parts_of_address(std::string_view address, const Replacement& whole,
                          std::vector<Replacement>& parts) {
  if (!address.contains(':')) return;
  const auto add = [&](std::string_view part, const char* before = "", const char* after = "") {
    if (!is_common_word(part) && part != whole.value)
      parts.push_back(
          {before + whole.reference + after, before + std::string(part) + after, whole.line});
  };
  add(hide_url_credentials(std::string(address)));
  add(hide_url_secrets(std::string(address)));
  if (const size_t scheme = address.find("://"); scheme != std::string_view::npos)
    address.remove_prefix(scheme + 3);
  else if (const auto host = address.substr(0, address.find(':')); ascii::lower(host) != host)
    add(ascii::lower(host));  // A parser may take the host for a scheme, and lowercase it.
  if (const size_t at = address.rfind('@'); at != std::string_view::npos) {
    add(address.substr(0, at), "", "@");
    add(address.substr(0, address.find_first_of(":@")), "//", ":");
    address.remove_prefix(at + 1);
  }
  const std::string_view host_and_port = address.substr(0, address.find_first_of("/?#"));
  const size_t colon = host_and_port.rfind(':');
  if (colon == std::string_view::npos || host_and_port.ends_with(']')) return;
  const std::string_view port = host_and_port.substr(colon + 1);
  if (address != host_and_port) add(address.substr(colon + 1));
  if (const auto number = parse_integer(port); !number || *number > UINT16_MAX) return add(port);
  // Other servers have the same port, so it is only masked with the punctuation around it.
  add(port, ":", ":");
  add(port, ":", " ");
}

// A parser may split a password at any punctuation and quote a piece. Pieces that could be words of
// the program aren't masked, unless they follow an "@" and so look like a host.
std::vector<std::string> pieces_of_password(std::string_view value) {
  constexpr size_t piece_bytes_min = 6;
  std::vector<std::string> pieces;
  for (auto at = value.begin(); at != value.end();) {
    const auto begin = std::find_if(at, value.end(), ascii::is_letter_or_digit);
    at = std::find_if_not(begin, value.end(), ascii::is_letter_or_digit);
    const std::string piece(begin, at);
    const bool is_word = std::ranges::all_of(piece.substr(piece.empty() ? 0 : 1), ascii::is_lower);
    if (piece.size() >= piece_bytes_min && !is_word)
      pieces.insert(pieces.end(), {piece, ascii::lower(piece)});
  }
  if (const size_t end = value.find_first_of("/?#"); end != std::string_view::npos) {
    if (const size_t at = value.substr(0, end).rfind('@'); at != std::string_view::npos)
      pieces.emplace_back(value.substr(at + 1, end - at - 1));
  }
  return pieces;
}

// Returns a glob's fixed folder, such as "/a/b" for "/a//b/*.log". Returns "" if the text is no
// glob or the folder's path is short.
std::string folder_of_pattern(std::string_view text) {
  const size_t wildcard = text.find_first_of("*?[");
  if (wildcard == std::string_view::npos || text.contains("://")) return {};
  const std::filesystem::path fixed(text.substr(0, wildcard));
  std::string folder = fixed.lexically_normal().parent_path();
  return folder.size() >= distinct_bytes_min ? folder : std::string();
}

}  // namespace

std::vector<std::pair<std::string, std::string>> headers_in_list(std::string_view list) {
  std::vector<std::pair<std::string, std::string>> headers;
  for (const std::string_view pair : split(list, ',')) {
    const size_t equals = pair.find('=');
    if (equals == std::string_view::npos) continue;
    const std::string value(trim(pair.substr(equals + 1)));
    headers.emplace_back(trim(pair.substr(0, equals)),
                         unescape_url_part(value, UrlPart::path).value_or(value));
  }
  return headers;
}

void add_elements_and_hosts(std::vector<Replacement>& replacements) {
  constexpr size_t list_bytes_max = 16 << 10;
  std::vector<Replacement> parts;
  std::unordered_set<std::string_view> seen;  // Many settings may have the same reference.
  for (const Replacement& whole : replacements) {
    const auto& [reference, value, line, is_piece] = whole;
    if (value.size() > list_bytes_max || !seen.insert(value).second) continue;
    // Each value in a referenced map or list is a replacement of its own.
    if (!value.contains('\n') && !value.contains(": ")) {
      for (std::string& piece : pieces_of_password(value))
        if (piece != value && !is_common_word(piece))
          parts.push_back({reference, std::move(piece), line, /*is_piece=*/true});
    }
    const auto elements = split(value, ',');
    for (auto [name, text] : headers_in_list(value))
      if (!name.contains(' ') && text.size() >= distinct_bytes_min && !is_common_word(text))
        parts.push_back({reference, std::move(text), line});
    const auto is_prose = [](std::string_view text) {
      return trim(text).find_first_of(" \n\"{(") != std::string_view::npos;
    };
    if (std::ranges::any_of(elements, is_prose)) continue;
    for (const std::string_view element : elements) {
      for (const std::string_view part : parts_of_url(trim(element)))
        if (part != value && !is_common_word(part))
          parts.push_back({reference, std::string(part), line});
      add_parts_of_address(trim(element), whole, parts);
      if (std::string folder = folder_of_pattern(trim(element)); !folder.empty())
        parts.push_back({reference, std::move(folder), line});
    }
  }
  // Partial values go first, since later replacements win and a whole value matches better.
  replacements.insert(replacements.begin(), parts.begin(), parts.end());
}

}  // namespace alloy::convert::otelcol
