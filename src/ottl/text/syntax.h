// The grammar of OTTL, the OpenTelemetry Transformation Language: statements such as
// `set(attributes["a"], Concat(["x", body], "-")) where severity_number >= SEVERITY_NUMBER_WARN`,
// and conditions, which are what may stand behind `where`. What names mean is not known here.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"

namespace alloy::ottl {

struct Node {
  enum class Kind : uint8_t {
    // The following node kinds stand for values.
    nil,
    text,
    integer,
    real,
    boolean,
    bytes,
    list,        // A list, whose elements are `children`.
    map,         // `names` are the keys, `children` the values.
    symbol,      // An enumerator, or the name of a function as an argument.
    path,        // `names` are the segments, `children` the keys after them.
    call,        // `text` is the function, `names` and `children` are the arguments.
    arithmetic,  // `operation` applies to two children.
    sign,        // A unary '+' or '-' with one child.
    // The following node kinds are conditions.
    comparison,  // `operation` compares two children.
    both,        // The operator `and`.
    either,      // The operator `or`.
    negation,
    lambda,  // Stands for a lambda expression, a feature that Grafana Alloy doesn't enable.
  };

  Kind kind = Kind::nil;
  char operation = 0;  // One of + - * / = ! < >, or 'l' for <= and 'g' for >=.
  uint32_t offset = 0;
  std::string text;
  int64_t integer = 0;  // The value of an integer, or of a boolean (0 or 1).
  double real = 0;
  std::vector<std::string> names;
  std::vector<Node> children;
  std::vector<Node> keys;  // The keys that index the result of a call.

  bool is_condition() const { return kind >= Kind::comparison && kind < Kind::lambda; }
};

struct Statement {
  Node editor;  // The call of the editor function.
  bool has_condition = false;
  Node condition;
};

// Expressions that are nested deeper are refused.
inline constexpr int nesting_max = 200;

// The errors name line and column: "statement has invalid syntax: 1:23: unexpected token ...".
// `error_at` gets the byte that they are about, if it isn't null.
Result<Statement> parse_statement(std::string_view text, uint32_t* error_at = nullptr);
Result<Node> parse_condition(std::string_view text, uint32_t* error_at = nullptr);
// Parses a single value expression, as connectors take them.
Result<Node> parse_value(std::string_view text, uint32_t* error_at = nullptr);

// Calls `each(node)` for the node and everything below it.
template <class Each>
void for_each_node(const Node& node, const Each& each) {
  each(node);
  for (const Node& child : node.children) for_each_node(child, each);
  for (const Node& key : node.keys) for_each_node(key, each);
}

}  // namespace alloy::ottl
