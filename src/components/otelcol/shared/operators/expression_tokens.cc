// Divides an expression into tokens: names, numbers, texts and symbols.
#include <array>
#include <charconv>
#include <optional>

#include <fmt/format.h>

#include "base/text.h"
#include "components/otelcol/shared/operators/expression_parser.h"

namespace alloy::otelcol::operators {
namespace {

// Every character outside of ASCII counts as a letter.
bool begins_name(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_' || c == '$' || c == '#' ||
         static_cast<unsigned char>(c) >= 0x80;
}
bool is_expression_digit(char c) { return c >= '0' && c <= '9'; }

// Longer symbols come first, so that the longest one matches.
constexpr std::array<std::string_view, 32> marks = {
    "**", "==", "!=", "<=", ">=", "&&", "||", "??", "?.", "..", "|", "(", ")", "[", "]", "{",
    "}",  "+",  "-",  "*",  "/",  "%",  "^",  "<",  ">",  "!",  "?", ":", ",", ".", "=", ";",
};

std::unexpected<Error> refuse_token(std::string_view why, size_t place) {
  return fail(fmt::format("{} at position {}", why, place), ErrorKind::invalid);
}

// Takes the number of a character that follows a backslash: 101, x41, u0041, u{41} or U00000041.
std::optional<uint32_t> take_character_number(std::string_view& rest) {
  const char c = rest.front();
  const bool has_braces = rest.starts_with("u{");
  const bool is_octal = c >= '0' && c <= '3';
  const size_t begin = has_braces ? 2 : is_octal ? 0 : 1;
  const size_t size = has_braces             ? rest.find('}') - begin
                      : is_octal             ? 3
                      : c == 'x' || c == 'X' ? 2
                      : c == 'u'             ? 4
                      : c == 'U'             ? 8
                                             : 0;
  if (size == 0 || size > rest.size() - begin) return std::nullopt;
  const char* end = rest.data() + begin + size;
  uint32_t number = 0;
  const auto read = std::from_chars(rest.data() + begin, end, number, is_octal ? 8 : 16);
  if (read.ec != std::errc() || read.ptr != end || number > 0x10ffff) return std::nullopt;
  rest.remove_prefix(begin + size + (has_braces ? 1 : 0));
  return number;
}

// Takes what follows a backslash.
Result<> read_escape(std::string_view& rest, Token& into) {
  constexpr std::string_view names = "nrtabfv0\\\"'`?";
  constexpr std::string_view values("\n\r\t\a\b\f\v\0\\\"'`?", names.size());
  if (const auto number = take_character_number(rest)) {
    if (into.kind == Token::Kind::bytes && *number <= 0xff) {
      into.text += static_cast<char>(*number);
    } else {
      append_utf8(into.text, static_cast<char32_t>(*number));
    }
    return {};
  }
  const size_t at = names.find(rest.front());
  if (at == std::string_view::npos) return refuse_token("invalid char escape", into.place);
  into.text += values[at];
  rest.remove_prefix(1);
  return {};
}

// `rest` begins with the quote. Backticks have no escapes, but two of them stand for one.
Result<> read_quoted(std::string_view& rest, Token& into) {
  const char quote = rest.front();
  rest.remove_prefix(1);
  while (!rest.empty()) {
    const char c = rest.front();
    rest.remove_prefix(1);
    if (c == quote && (quote != '`' || !rest.starts_with(quote))) return {};
    if (c == quote) rest.remove_prefix(1);
    if (c != '\\' || quote == '`') {
      into.text += c;
    } else if (!rest.empty()) {
      TRY(read_escape(rest, into));
    }
  }
  return refuse_token("literal not terminated", into.place);
}

// Returns false if a comment has no end.
bool skip_blanks_and_comments(std::string_view& rest) {
  while (true) {
    rest.remove_prefix(std::min(rest.find_first_not_of(" \t\r\n"), rest.size()));
    if (rest.starts_with("//")) {
      rest.remove_prefix(std::min(rest.find('\n'), rest.size()));
      continue;
    }
    if (!rest.starts_with("/*")) return true;
    const size_t end = rest.find("*/", 2);
    if (end == std::string_view::npos) return false;
    rest.remove_prefix(end + 2);
  }
}

}  // namespace

Result<std::vector<Token>> read_tokens(std::string_view text) {
  std::vector<Token> tokens;
  std::string_view rest = text;
  for (;;) {
    const bool are_comments_closed = skip_blanks_and_comments(rest);
    Token token{.place = text.size() - rest.size()};
    if (!are_comments_closed) return refuse_token("unclosed comment", token.place);
    if (rest.empty()) {
      tokens.push_back(std::move(token));
      return tokens;
    }
    const char c = rest.front();
    if (c == '"' || c == '\'' || c == '`') {
      token.kind = Token::Kind::text;
      TRY(read_quoted(rest, token));
    } else if ((c == 'b' || c == 'B') && rest.size() > 1 && (rest[1] == '"' || rest[1] == '\'')) {
      rest.remove_prefix(1);
      token.kind = Token::Kind::bytes;
      TRY(read_quoted(rest, token));
    } else if (begins_name(c)) {
      size_t size = 1;
      while (size < rest.size() && (begins_name(rest[size]) || is_expression_digit(rest[size])))
        ++size;
      token.kind = Token::Kind::name;
      token.text = rest.substr(0, size);
      rest.remove_prefix(size);
    } else if (is_expression_digit(c) ||
               (c == '.' && rest.size() > 1 && is_expression_digit(rest[1]))) {
      size_t size = 1;
      const auto is_part = [&](char next) {
        const char last = rest[size - 1];
        const bool is_sign = (next == '-' || next == '+') && (last == 'e' || last == 'E');
        const bool is_range = next == '.' && size + 1 < rest.size() && rest[size + 1] == '.';
        return (next == '.' && !is_range) || next == '_' || is_sign || is_expression_digit(next) ||
               (next >= 'a' && next <= 'z') || (next >= 'A' && next <= 'Z');
      };
      while (size < rest.size() && is_part(rest[size])) ++size;
      token.kind = Token::Kind::number;
      for (const char digit : rest.substr(0, size))
        if (digit != '_') token.text += digit;
      rest.remove_prefix(size);
    } else {
      token.kind = Token::Kind::mark;
      for (const std::string_view mark : marks) {
        if (!rest.starts_with(mark)) continue;
        token.text = mark;
        break;
      }
      if (token.text.empty()) return refuse_token("unrecognized character", token.place);
      rest.remove_prefix(token.text.size());
    }
    tokens.push_back(std::move(token));
  }
}

}  // namespace alloy::otelcol::operators
