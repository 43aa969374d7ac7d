#include "ottl/text/token.h"

#include "text/hex.h"

namespace alloy::ottl {
namespace {

bool is_number(char c) { return c >= '0' && c <= '9'; }
bool is_lower(char c) { return (c >= 'a' && c <= 'z') || c == '_'; }
bool is_upper(char c) { return c >= 'A' && c <= 'Z'; }
template <class Is>
size_t run_of(std::string_view text, size_t from, Is is) {
  size_t end = from;
  while (end < text.size() && is(text[end])) ++end;
  return end - from;
}

// The size of a text with its quotes; 0 if it has no end.
size_t quoted_size(std::string_view text) {
  for (size_t at = 1; at < text.size(); ++at) {
    if (text[at] == '\\') {
      ++at;
    } else if (text[at] == '"') {
      return at + 1;
    }
  }
  return 0;
}

struct Found {
  TokenKind kind = TokenKind::invalid;
  size_t size = 0;
};

Found number(std::string_view text) {
  if (text.starts_with("0x")) {
    // Hex digits are taken in pairs. An odd last digit is left over, and causes a syntax error.
    const size_t digits = run_of(text, 2, is_hex_digit);
    if (digits >= 2) return {TokenKind::bytes, 2 + digits / 2 * 2};
  }
  const size_t whole = run_of(text, 0, is_number);
  if (whole == text.size() || text[whole] != '.') {
    return {whole > 0 ? TokenKind::integer : TokenKind::invalid, whole};
  }
  const size_t fraction = run_of(text, whole + 1, is_number);
  if (whole + fraction == 0) return {};
  size_t size = whole + 1 + fraction;
  if (size < text.size() && (text[size] == 'e' || text[size] == 'E')) {
    size_t digits = size + 1;
    if (digits < text.size() && (text[digits] == '+' || text[digits] == '-')) ++digits;
    if (const size_t count = run_of(text, digits, is_number)) size = digits + count;
  }
  return {TokenKind::real, size};
}

Found find_token(std::string_view text) {
  const char first = text[0];
  const char second = text.size() > 1 ? text[1] : '\0';
  if (first == '"') {
    const size_t size = quoted_size(text);
    return {size == 0 ? TokenKind::invalid : TokenKind::text, size};
  }
  if (is_number(first) || (first == '.' && is_number(second))) return number(text);
  if (is_lower(first) || is_upper(first)) {
    const size_t size =
        run_of(text, 0, [](char c) { return is_lower(c) || is_upper(c) || is_number(c); });
    return {is_upper(first) ? TokenKind::upper : TokenKind::lower, size};
  }
  if (first == '=' && second == '>') return {TokenKind::arrow, 2};
  if ((first == '=' || first == '!') && second == '=') return {TokenKind::comparison, 2};
  if (first == '<' || first == '>') return {TokenKind::comparison, second == '=' ? 2U : 1U};
  if (first == '+' || first == '-') return {TokenKind::sign, 1};
  if (first == '*' || first == '/') return {TokenKind::factor, 1};
  if (std::string_view("()[]{},.:=").contains(first)) return {TokenKind::mark, 1};
  return {};
}

}  // namespace

Token next_token(std::string_view text, uint32_t offset) {
  while (offset < text.size() && std::string_view(" \t\r\n\f\v").contains(text[offset])) ++offset;
  if (offset >= text.size()) {
    return {.kind = TokenKind::end, .text = {}, .offset = static_cast<uint32_t>(text.size())};
  }
  const Found found = find_token(text.substr(offset));
  const size_t size = found.kind == TokenKind::invalid ? text.size() - offset : found.size;
  return {.kind = found.kind, .text = text.substr(offset, size), .offset = offset};
}

}  // namespace alloy::ottl
