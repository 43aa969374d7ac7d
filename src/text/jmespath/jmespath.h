// JMESPath, the query language for JSON (jmespath.org), with the community's extensions:
// arithmetic, let expressions, the root node, and its functions.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "text/json/json_value.h"

namespace alloy {

namespace jmespath {
struct Node;
}

class JmesPath {
 public:
  // Errors are worded as in Grafana Alloy: "SyntaxError: Expected TOKStar, received: TOKEOF".
  static Result<JmesPath> compile(std::string_view expression);

  // Returns the result of the expression. It may share memory with the value and the expression.
  Result<JsonValue> search(const JsonValue& value, Scratch& scratch) const;
  // The names, if the expression is no more than a.b.c.
  std::optional<std::vector<std::string>> as_path() const;

 private:
  explicit JmesPath(std::shared_ptr<const jmespath::Node> root) : root_(std::move(root)) {}

  std::shared_ptr<const jmespath::Node> root_;
};

// Returns the first part of an expression that looks like a name with a hyphen, such as
// "User-Agent". Outside quotes, a hyphen is a minus, so the expression finds nothing. Returns an
// empty text if there is none.
std::string_view find_hyphenated_name(std::string_view expression);

}  // namespace alloy
