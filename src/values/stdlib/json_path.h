// JSONPath, in the dialect of Grafana Alloy's library: finding values in values.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "base/error.h"
#include "text/evaluation_budget.h"
#include "values/value.h"

namespace alloy::stdlib {

struct JsonFilter;

// One step of a path.
struct JsonStep {
  struct All {};      // The wildcard .* or [*]
  struct Descend {};  // The step `..` selects the value and everything below it.
  struct Slice {      // An array slice: [start:end:step]
    int64_t start = 0;
    std::optional<int64_t> end;
    int64_t step = 1;
  };
  struct Filter {  // A filter: [?…]
    std::shared_ptr<const JsonFilter> condition;
  };
  using Key = std::variant<std::string, int64_t>;
  using Keys = std::vector<Key>;  // .name, ['name', 0]: several keys give all their values.

  std::variant<All, Descend, Slice, Filter, Keys> what;
};

struct JsonPath {
  bool is_empty = false;     // An empty path, which leads nowhere.
  bool is_relative = false;  // Starts with @, the element that a filter looks at.
  std::vector<JsonStep> steps;
};

// A condition, or an operand of one.
struct JsonFilter {
  enum class Kind : unsigned char {
    literal,
    nothing,  // The result of a path that leads nowhere.
    path,
    chain,   // Operands that `operators` join from left to right, stored flat to avoid deep trees.
    either,  // The operator ||
    both,    // The operator &&
    none,    // The operator !
    equal,
    not_equal,
    less,
    less_equal,
    greater,
    greater_equal,
    matches,  // The regular expression operator =~
    in,
    empty,   // The filter operator in `x empty true`.
    exists,  // The filter operator in `x exists true`.
    add,
    subtract,
    multiply,
    divide,
    length,       // The function length(x).
    count,        // The function count(x).
    match_whole,  // The function match(x, y).
    search,       // The function search(x, y).
  };

  Kind kind = Kind::literal;
  Value literal;
  JsonPath path;
  std::vector<JsonFilter> operands;
  std::vector<Kind> operators;
};

Result<JsonPath> parse_json_path(std::string_view text);

// All values that the path leads to, in the order of the document. They are incomplete if the
// budget is spent.
std::vector<Value> find_all(const JsonPath& path, const Value& root, EvaluationBudget& budget);

}  // namespace alloy::stdlib
