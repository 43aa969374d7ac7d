// Grok: regular expressions made of named patterns, %{NUMBER:field:type}.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "base/error.h"
#include "text/patterns/search_expression.h"

namespace alloy::ottl {

struct GrokCapture {
  std::string_view name;  // Borrowed from the pattern.
  std::variant<std::string_view, int64_t, double, bool> value;
};

enum class GrokNames : unsigned char {
  all,    // Patterns without a field are captured by their own name.
  given,  // Only patterns with a field name are captured.
};

using GrokDefinitions = std::span<const std::pair<std::string, std::string>>;

class GrokPattern {
 public:
  // The patterns in `definitions` take precedence over the built-in ones.
  static Result<GrokPattern> create(std::string_view pattern, GrokNames names,
                                    GrokDefinitions definitions);

  // Tells whether anything can be captured.
  bool has_fields() const;
  // Returns the non-empty captures of the first match, or nothing. Fails if a capture doesn't have
  // its declared type.
  Result<std::vector<GrokCapture>> match(std::string_view text) const;

 private:
  enum class Type : uint8_t { text, integer, real, boolean };
  struct Field {
    std::string name;
    Type type = Type::text;
  };
  class Builder;

  GrokPattern(SearchExpression expression, std::vector<Field> fields)
      : expression_(std::move(expression)), fields_(std::move(fields)) {}

  SearchExpression expression_;
  std::vector<Field> fields_;  // Indexed by capture group. Nameless fields are ignored.
};

// The pattern of a name that is built in; empty for none.
std::string_view built_in_grok_pattern(std::string_view name);

}  // namespace alloy::ottl
