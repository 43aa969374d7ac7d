#include "syntax/literal.h"

#include "base/text.h"
#include "syntax/scanner.h"
#include "text/go_string.h"

namespace alloy::syntax {

std::optional<std::string> unescape(std::string_view text) {
  std::string out;
  while (!text.empty()) {
    const size_t plain = std::min(text.find('\\'), text.size());
    out += text.substr(0, plain);
    text.remove_prefix(plain);
    if (text.empty()) break;
    text.remove_prefix(1);
    if (!take_go_escape(text, '"', out)) return std::nullopt;
  }
  return out;
}

std::optional<std::string> unquote(std::string_view literal) {
  if (literal.size() < 2 || literal.front() != literal.back()) return std::nullopt;
  const char quote = literal.front();
  const std::string_view inside = literal.substr(1, literal.size() - 2);
  if (quote == '"') return unescape(inside);
  if (quote != '`') return std::nullopt;
  std::string out(inside);
  std::erase(out, '\r');
  return out;
}

bool is_identifier(std::string_view text) {
  const bool is_keyword = text == "true" || text == "false" || text == "null";
  if (text.empty() || is_keyword || !is_utf8(text)) return false;
  if (!starts_identifier(next_code_point(text))) return false;
  while (!text.empty()) {
    if (!continues_identifier(next_code_point(text))) return false;
  }
  return true;
}

std::string sanitize_identifier(std::string_view text) {
  if (text.empty() || is_identifier(text)) return std::string(text);
  std::string out;
  while (!text.empty()) {
    const char32_t c = next_code_point(text);
    if (out.empty() && continues_identifier(c) && !starts_identifier(c)) out += '_';
    append_utf8(out, continues_identifier(c) ? c : U'_');
  }
  return out;
}

}  // namespace alloy::syntax
