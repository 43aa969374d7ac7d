// The kinds of token the language has, with the names that diagnostics print.
#pragma once

#include <cstdint>
#include <string_view>

#include "syntax/source.h"

namespace alloy::syntax {

enum class TokenKind : uint8_t {
  illegal,
  end_of_file,
  comment,
  identifier,
  number,    // An integer, such as 1234.
  floating,  // A floating-point number, such as 12.5 or 1e3.
  string,    // A string, written "text" or `raw text`.
  boolean,   // The literal true or false.
  null,
  logical_or,     // The operator ||
  logical_and,    // The operator &&
  logical_not,    // The operator !
  assign,         // The assignment sign =
  equal,          // The operator ==
  not_equal,      // The operator !=
  less,           // The operator <
  less_equal,     // The operator <=
  greater,        // The operator >
  greater_equal,  // The operator >=
  plus,           // The operator +
  minus,          // The operator -
  multiply,       // The operator *
  divide,         // The operator /
  modulo,         // The operator %
  power,          // The operator ^
  left_curly,
  right_curly,
  left_paren,
  right_paren,
  left_bracket,
  right_bracket,
  comma,
  dot,
  colon,       // Only in a loop: [for x in xs : x]
  terminator,  // The line end that closes a statement.
};

// Returns the name of the kind in diagnostics. For operators, this is also their text.
std::string_view name_of(TokenKind kind);

// Returns the precedence of a binary operator, from 1 (||) to 6 (^); 0 for everything else.
int binary_precedence(TokenKind kind);

struct Token {
  // Literals, identifiers and comments as written (strings with their quotes); else empty.
  std::string_view text;
  Position position;
  TokenKind kind = TokenKind::illegal;

  bool is_word(std::string_view word) const {
    return kind == TokenKind::identifier && text == word;
  }
};

}  // namespace alloy::syntax
