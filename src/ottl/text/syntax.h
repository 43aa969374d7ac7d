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
    // Values.
    nil,
    text,
    integer,
    real,
    boolean,
    bytes,
    list,        // children
    map,         // names and children
    symbol,      // An enumerator, or the name of a function as an argument.
    path,        // names: the segments; children: the keys behind it
    call,        // text(names=children), keys behind it
    arithmetic,  // operation and two children
    sign,        // '+' or '-' before a child
    // Conditions.
    comparison,  // operation and two children
    both,        // and
    either,      // or
    negation,
    lambda,  // The place of a function of its own, which is not enabled in Grafana Alloy.
  };

  Kind kind = Kind::nil;
  char operation = 0;  // + - * /, or = ! < l(<=) > g(>=)
  uint32_t offset = 0;
  std::string text;
  int64_t integer = 0;  // Also of booleans.
  double real = 0;
  std::vector<std::string> names;
  std::vector<Node> children;
  std::vector<Node> keys;  // Only for calls.

  bool is_condition() const { return kind >= Kind::comparison && kind < Kind::lambda; }
};

struct Statement {
  Node editor;  // A call.
  bool has_condition = false;
  Node condition;
};

// Deeper nested they are refused.
inline constexpr int nesting_max = 200;

// The errors name line and column: "statement has invalid syntax: 1:23: unexpected token ...".
// `error_at` gets the byte that they are about, if it isn't null.
Result<Statement> parse_statement(std::string_view text, uint32_t* error_at = nullptr);
Result<Node> parse_condition(std::string_view text, uint32_t* error_at = nullptr);
// A single value, as connectors take them.
Result<Node> parse_value(std::string_view text, uint32_t* error_at = nullptr);

// Calls `each(node)` for the node and everything below it.
template <class Each>
void for_each_node(const Node& node, const Each& each) {
  each(node);
  for (const Node& child : node.children) for_each_node(child, each);
  for (const Node& key : node.keys) for_each_node(key, each);
}

}  // namespace alloy::ottl
