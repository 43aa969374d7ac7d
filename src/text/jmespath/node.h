// Expressions of JMESPath as trees.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "text/jmespath/token.h"
#include "text/json/json_value.h"

namespace alloy::jmespath {

enum class NodeKind : unsigned char {
  identity,          // The current value, also written @.
  root,              // The root of the document, written $.
  field,             // The member called `name`.
  literal,           // A JSON literal.
  index,             // An array element: [number]
  slice,             // An array slice: [a:b:c]
  sub,               // Evaluates the right child on the left child's result.
  pipe,              // A pipe: evaluates the right child on the left's result, even null.
  projection,        // Evaluates the right child on each element of the left.
  value_projection,  // Evaluates the right child on each member value of the left.
  filter,            // A projection whose third child is the condition.
  flatten,           // Flattens the result of its only child.
  or_,
  and_,
  not_,
  compare,     // Compares two operands by `operation`.
  arithmetic,  // Applies `operation` to one or two operands.
  list,        // A multi-select list: [a, b]
  hash,        // A multi-select hash {name: a}, with the keys in `names`.
  function,    // A function call: name(a, b)
  reference,   // An expression reference: &a
  let,         // The children are the values of `names`, then the body.
  variable,    // A variable reference: $name
};

struct Node {
  NodeKind kind = NodeKind::identity;
  TokenKind operation = TokenKind::unknown;
  std::string name;
  int64_t number = 0;
  std::optional<int64_t> bounds[3];
  JsonValue literal;
  std::vector<std::string> names;
  std::vector<Node> children;
  std::unique_ptr<Scratch> memory;  // Memory for literals.
};

Result<Node> parse(std::string_view expression);

}  // namespace alloy::jmespath
