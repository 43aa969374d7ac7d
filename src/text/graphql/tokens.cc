#include "text/graphql/tokens.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/ascii.h"
#include "base/text.h"

namespace alloy::graphql {
namespace {

bool begins_name(char c) { return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_'; }

std::string next_as_text(std::string_view rest) {
  if (rest.empty()) return "<EOF>";
  std::string out = "\"";
  append_utf8(out, next_code_point(rest));
  return out + "\"";
}

std::vector<std::string_view> lines_of(std::string_view text) {
  std::vector<std::string_view> lines;
  while (true) {
    const size_t end = text.find_first_of("\r\n");
    lines.push_back(text.substr(0, end));
    if (end == std::string_view::npos) return lines;
    text.remove_prefix(end + (text.substr(end).starts_with("\r\n") ? 2 : 1));
  }
}

// The specification's BlockStringValue(): without the indentation that all lines but the first
// share, and without blank lines around.
std::string unindented(std::string_view text) {
  std::vector<std::string_view> lines = lines_of(text);
  const auto indent_of = [](std::string_view line) { return line.find_first_not_of(" \t"); };
  size_t common = std::string_view::npos;
  for (size_t i = 1; i < lines.size(); ++i) common = std::min(common, indent_of(lines[i]));
  for (size_t i = 1; i < lines.size(); ++i)
    lines[i].remove_prefix(std::min(common, lines[i].size()));
  const auto is_blank = [&](std::string_view line) {
    return indent_of(line) == std::string_view::npos;
  };
  while (!lines.empty() && is_blank(lines.back())) lines.pop_back();
  const auto first = std::ranges::find_if_not(lines, is_blank);
  return fmt::format("{}", fmt::join(first, lines.end(), "\n"));
}

}  // namespace

std::string_view Token::kind_text() const {
  switch (kind) {
    case Kind::end:
      return "<EOF>";
    case Kind::mark:
      return value;
    case Kind::name:
      return "Name";
    case Kind::integer:
      return "Int";
    case Kind::number:
      return "Float";
    case Kind::text:
      return "String";
    case Kind::block_text:
      return "BlockString";
    case Kind::broken:
      break;
  }
  return "<Invalid>";
}

std::string Token::text() const {
  if (kind == Kind::end || kind == Kind::mark || value.empty()) return std::string(kind_text());
  return fmt::format("{} {}", kind_text(), quote_abridged(value));
}

// Advances within a line. The column counts characters, not bytes.
void TokenReader::advance(size_t bytes) {
  for (const char c : rest_.substr(0, bytes))
    if ((static_cast<unsigned char>(c) & 0xC0) != 0x80) ++column_;
  rest_.remove_prefix(bytes);
}

void TokenReader::skip_blanks() {
  constexpr std::string_view byte_order_mark = "\xEF\xBB\xBF";
  while (!rest_.empty()) {
    const char c = rest_[0];
    if (c == '\n' || c == '\r') {
      rest_.remove_prefix(rest_.starts_with("\r\n") ? 2 : 1);
      ++line_;
      column_ = 1;
    } else if (c == ' ' || c == '\t' || c == ',') {
      advance(1);
    } else if (c == '#') {
      advance(std::min(rest_.find_first_of("\r\n"), rest_.size()));
    } else if (rest_.starts_with(byte_order_mark)) {
      advance(byte_order_mark.size());
    } else {
      return;
    }
  }
}

Token TokenReader::broken(std::string why) {
  return {.kind = Token::Kind::broken, .value = std::move(why), .place = place()};
}

Token TokenReader::next() {
  skip_blanks();
  if (rest_.empty()) return {.place = place()};
  const char c = rest_[0];
  if (begins_name(c)) return read_name();
  if (ascii::is_digit(c) || c == '-') return read_number();
  if (rest_.starts_with("\"\"\"")) return read_block();
  if (c == '"') return read_text();
  if (rest_.starts_with("...") || std::string_view("!$&():=@[]{}|").contains(c)) {
    Token mark{.kind = Token::Kind::mark,
               .value = std::string(rest_.substr(0, c == '.' ? 3 : 1)),
               .place = place()};
    advance(mark.value.size());
    return mark;
  }
  if (c == '\'') return broken("Texts stand in double quotes, not in single ones.");
  return broken(fmt::format("Cannot parse the unexpected character {}.", next_as_text(rest_)));
}

Token TokenReader::read_name() {
  size_t size = 1;
  while (size < rest_.size() && (begins_name(rest_[size]) || ascii::is_digit(rest_[size]))) ++size;
  Token token{
      .kind = Token::Kind::name, .value = std::string(rest_.substr(0, size)), .place = place()};
  advance(size);
  return token;
}

Token TokenReader::read_number() {
  Token token{.kind = Token::Kind::integer, .place = place()};
  const std::string_view all = rest_;
  const auto read_digits = [this] {
    size_t size = 0;
    while (size < rest_.size() && ascii::is_digit(rest_[size])) ++size;
    advance(size);
    return size;
  };
  const auto digit_expected = [this] {
    return broken(fmt::format("Invalid number, expected digit but got: {}.", next_as_text(rest_)));
  };
  if (rest_[0] == '-') advance(1);
  const bool begins_with_zero = rest_.starts_with('0');
  if (begins_with_zero) advance(1);
  if (begins_with_zero && !rest_.empty() && ascii::is_digit(rest_[0]))
    return broken(
        fmt::format("Invalid number, unexpected digit after 0: {}.", next_as_text(rest_)));
  if (!begins_with_zero && read_digits() == 0) return digit_expected();
  if (rest_.starts_with('.')) {
    token.kind = Token::Kind::number;
    advance(1);
    if (read_digits() == 0) return digit_expected();
  }
  if (rest_.starts_with('e') || rest_.starts_with('E')) {
    token.kind = Token::Kind::number;
    advance(1);
    if (rest_.starts_with('-') || rest_.starts_with('+')) advance(1);
    if (read_digits() == 0) return digit_expected();
  }
  token.value = all.substr(0, all.size() - rest_.size());
  return token;
}

// Reads the rest of an escape after the backslash. Returns false and the reason if it is invalid.
bool TokenReader::read_escape(std::string& out, std::string& why) {
  constexpr std::string_view escapes = "\"/\\bfnrt";
  constexpr std::string_view meanings = "\"/\\\b\f\n\r\t";
  if (const size_t at = rest_.empty() ? std::string_view::npos : escapes.find(rest_[0]);
      at != std::string_view::npos) {
    out += meanings[at];
    advance(1);
    return true;
  }
  constexpr size_t size = 5;  // The length of an escape such as "u00e9".
  char32_t code = 0;
  bool is_code = rest_.size() >= size && rest_[0] == 'u';
  for (size_t i = 1; is_code && i < size; ++i) {
    const size_t digit = std::string_view("0123456789abcdefABCDEF").find(rest_[i]);
    is_code = digit != std::string_view::npos;
    code = code * 16 + static_cast<char32_t>(digit < 16 ? digit : digit - 6);
  }
  if (!is_code) {
    why = fmt::format("Invalid character escape sequence: \\{}.",
                      rest_.empty() ? "" : std::string(1, rest_[0]));
    return false;
  }
  const bool is_surrogate = code >= 0xD800 && code < 0xE000;
  append_utf8(out, is_surrogate ? U'\uFFFD' : code);
  advance(size);
  return true;
}

// As in Grafana Alloy, a string's position is that of its first character after the quote.
Token TokenReader::read_text() {
  advance(1);
  Token token{.kind = Token::Kind::text, .place = place()};
  while (!rest_.empty() && rest_[0] != '\n' && rest_[0] != '\r') {
    const char c = rest_[0];
    if (c == '"') {
      advance(1);
      return token;
    }
    if (static_cast<unsigned char>(c) < ' ' && c != '\t')
      return broken(fmt::format("Invalid character within String: \"\\u{:04x}\".", c));
    if (c == '\\') {
      advance(1);
      std::string why;
      if (!read_escape(token.value, why)) return broken(std::move(why));
      continue;
    }
    const size_t size = std::min(rest_.find_first_of("\"\\\r\n\t"), rest_.size());
    const std::string_view plain = rest_.substr(0, std::max<size_t>(size, 1));
    const auto control =
        std::ranges::find_if(plain, [](unsigned char b) { return b < ' ' && b != '\t'; });
    const auto taken = static_cast<size_t>(control - plain.begin());
    token.value += plain.substr(0, taken);
    advance(taken);
  }
  return broken("Unterminated string.");
}

Token TokenReader::read_block() {
  constexpr std::string_view quotes = "\"\"\"";
  constexpr std::string_view escaped = "\\\"\"\"";
  advance(quotes.size());
  Token token{.kind = Token::Kind::block_text, .place = place()};
  std::string raw;
  while (!rest_.empty()) {
    if (rest_.starts_with(quotes)) {
      advance(quotes.size());
      token.value = unindented(raw);
      return token;
    }
    if (rest_.starts_with(escaped)) {
      raw += quotes;
      advance(escaped.size());
    } else if (rest_[0] == '\n' || rest_[0] == '\r') {
      raw += '\n';
      rest_.remove_prefix(rest_.starts_with("\r\n") ? 2 : 1);
      ++line_;
      column_ = 1;
    } else {
      raw += rest_[0];
      advance(1);
    }
  }
  return broken("Unterminated string.");
}

}  // namespace alloy::graphql
