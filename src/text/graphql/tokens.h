// Cuts a GraphQL document into its tokens.
#pragma once

#include <string>
#include <string_view>

#include "text/graphql/document.h"

namespace alloy::graphql {

struct Token {
  enum class Kind : unsigned char { end, mark, name, integer, number, text, block_text, broken };
  Kind kind = Kind::end;
  // The punctuator's characters, the string's value, or the error of an invalid token.
  std::string value;
  Place place;

  bool is(std::string_view mark) const { return kind == Kind::mark && value == mark; }
  bool is_name(std::string_view name) const { return kind == Kind::name && value == name; }
  // Returns the token's kind for messages, such as "<EOF>", "{" or "Name".
  std::string_view kind_text() const;
  // Returns the token's kind and value for messages, such as: Name "x".
  std::string text() const;
};

class TokenReader {
 public:
  explicit TokenReader(std::string_view text) : rest_(text) {}
  // At the end of the text or after an error, it keeps returning the same token.
  Token next();

 private:
  Place place() const { return {line_, column_}; }
  void advance(size_t bytes);
  void skip_blanks();
  Token broken(std::string why);
  Token read_name();
  Token read_number();
  Token read_text();
  Token read_block();
  bool read_escape(std::string& out, std::string& why);

  std::string_view rest_;
  uint32_t line_ = 1;
  uint32_t column_ = 1;
};

}  // namespace alloy::graphql
