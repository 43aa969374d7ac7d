#include "text/xml_entities.h"

#include <algorithm>
#include <charconv>

#include <fmt/format.h>

#include "base/text.h"

namespace alloy {
namespace {

Result<> append_entity(std::string& out, std::string_view name) {
  constexpr std::pair<std::string_view, char> known[] = {
      {"lt", '<'}, {"gt", '>'}, {"amp", '&'}, {"quot", '"'}, {"apos", '\''}};
  for (const auto& [entity, c] : known) {
    if (name != entity) continue;
    out += c;
    return {};
  }
  if (!name.starts_with('#')) return fail(fmt::format("invalid character entity &{};", name));
  const bool is_hexadecimal = name.starts_with("#x");
  const auto digits = name.substr(is_hexadecimal ? 2 : 1);
  uint32_t code = 0;
  const auto end = digits.data() + digits.size();
  const auto [stopped, failure] =
      std::from_chars(digits.data(), end, code, is_hexadecimal ? 16 : 10);
  constexpr uint32_t code_max = 0x10ffff;
  const bool is_surrogate = code >= 0xd800 && code <= 0xdfff;
  if (failure != std::errc() || stopped != end || code == 0 || code > code_max || is_surrogate)
    return fail(fmt::format("invalid character entity &{};", name));
  append_utf8(out, code);
  return {};
}

}  // namespace

Result<std::string> resolve_xml_entities(std::string_view text) {
  std::string out;
  while (!text.empty()) {
    const size_t begin = std::min(text.find('&'), text.size());
    out += text.substr(0, begin);
    text.remove_prefix(begin);
    if (text.empty()) break;
    const size_t end = text.find(';');
    if (end == std::string_view::npos) return fail("an entity has no end");
    TRY(append_entity(out, text.substr(1, end - 1)));
    text.remove_prefix(end + 1);
  }
  return out;
}

}  // namespace alloy
