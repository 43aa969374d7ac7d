// The words of OTTL.
#pragma once

#include <cstdint>
#include <string_view>

namespace alloy::ottl {

enum class TokenKind : uint8_t {
  end,
  invalid,  // A character that no token begins with.
  text,     // "..." with its quotes
  integer,
  real,
  bytes,  // 0x0a
  lower,  // A name that begins with a small letter; and, or, not, where, true, false, nil, too.
  upper,  // A name that begins with a capital.
  comparison,
  sign,    // + -
  factor,  // * /
  arrow,   // =>
  mark,    // One of ( ) [ ] { } , . : =
};

struct Token {
  TokenKind kind = TokenKind::end;
  std::string_view text;
  uint32_t offset = 0;

  bool is(std::string_view word) const { return text == word && kind != TokenKind::text; }
};

// The first word at or behind `offset`.
Token next_token(std::string_view text, uint32_t offset);

}  // namespace alloy::ottl
