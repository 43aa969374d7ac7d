// The tokens of templates.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace alloy::go_template {

enum class TokenKind : unsigned char {
  end,      // The end of the template.
  error,    // A lexing error; the token's text is the message.
  plain,    // Text outside of actions.
  open,     // The start of an action: {{
  close,    // The end of an action: }}
  name,     // The name of a function.
  keyword,  // A keyword such as `if` or `range`.
  boolean,
  nil,
  dot,
  field,     // A field access: .name
  variable,  // A variable: $name
  number,    // A number, or a character constant such as 'c'.
  string,    // A string literal: "…" or `…`
  pipe,
  comma,
  assign,   // The assignment sign =
  declare,  // The declaration sign :=
  left_parenthesis,
  right_parenthesis,
  other,  // Some other character.
};

struct Token {
  TokenKind kind = TokenKind::end;
  std::string text;
  int line = 1;
  bool after_space = false;

  // Returns the token as error messages show it.
  std::string describe() const;
};

// The last token is `end` or `error`.
std::vector<Token> tokenize(std::string_view text);

}  // namespace alloy::go_template
