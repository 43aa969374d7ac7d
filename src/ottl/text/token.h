// The tokens of OTTL.
#pragma once

#include <cstdint>
#include <string_view>

namespace alloy::ottl {

enum class TokenKind : uint8_t {
  end,
  invalid,  // A character that no token begins with.
  text,     // A string literal, including its quotes.
  integer,
  real,
  bytes,  // A bytes literal such as 0x0a.
  lower,  // A name that begins in lower case, or and, or, not, where, true, false, nil.
  upper,  // A name that begins with a capital.
  comparison,
  sign,    // The operators + and -.
  factor,  // The operators * and /.
  arrow,   // The => of a lambda.
  mark,    // One of ( ) [ ] { } , . : =
};

struct Token {
  TokenKind kind = TokenKind::end;
  std::string_view text;
  uint32_t offset = 0;

  bool is(std::string_view word) const { return text == word && kind != TokenKind::text; }
};

// Returns the first token at or after `offset`.
Token next_token(std::string_view text, uint32_t offset);

}  // namespace alloy::ottl
