// Explains why a value can't be used, and which part of it is wrong.
#pragma once

#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "values/value.h"

namespace alloy {

// An error in a value. The evaluator turns it into a diagnostic: it follows the path into the
// expression of the value and reports the most precise position.
struct ValueError {
  enum class Kind : unsigned char {
    message,      // Anything else; see message.
    type,         // The value has another type than `expected`.
    missing_key,  // The value has a member with an unknown key, which is in `message`.
  };
  using Step = std::variant<size_t, std::string>;  // Element index or object key.

  Kind kind = Kind::message;
  std::string message;
  ValueType expected = ValueType::null;
  Value part;              // The part of the value that is wrong.
  std::vector<Step> path;  // The path to the wrong part, innermost step first.

  static ValueError failed(const Value& part, std::string message) {
    return {.message = std::move(message), .part = part};
  }
  static ValueError wrong_type(const Value& part, ValueType expected) {
    return {.kind = Kind::type, .expected = expected, .part = part};
  }
  static ValueError unknown_key(const Value& part, std::string_view key) {
    return {.kind = Kind::missing_key, .message = std::string(key), .part = part};
  }

  // Returns this error with the value's index or key added to its path.
  ValueError inside(size_t index) && {
    path.emplace_back(index);
    return std::move(*this);
  }
  ValueError inside(std::string_view key) && {
    path.emplace_back(std::string(key));
    return std::move(*this);
  }

  // The sentence for a place that does not know the expression: "expected number, got string".
  std::string to_string() const;
  // Returns the words to follow an expression's text: "should be number, got string".
  std::string predicate() const;
};

template <class T = void>
using Converted = std::expected<T, ValueError>;

}  // namespace alloy
