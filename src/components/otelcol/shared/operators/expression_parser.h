// Parses the text of an expression into a tree of nodes.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "components/otelcol/shared/operators/expression.h"

namespace alloy::otelcol::operators {

struct Token {
  enum class Kind : uint8_t { end, number, text, bytes, name, mark };
  Kind kind = Kind::end;
  std::string text;  // A string literal is stored without quotes and escapes.
  size_t place = 0;
};
Result<std::vector<Token>> read_tokens(std::string_view text);

Result<NodePointer> parse_expression(std::string_view text, Scratch& constants);

}  // namespace alloy::otelcol::operators
