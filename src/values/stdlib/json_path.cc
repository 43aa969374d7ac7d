// json_path: values in a JSON text.
#include "values/stdlib/json_path.h"

#include <algorithm>

#include <re2/re2.h>

#include "base/formats/matchable_text.h"
#include "base/text.h"
#include "text/patterns/compile_pattern.h"
#include "values/stdlib/json_decode.h"
#include "values/stdlib/library.h"
#include "values/stdlib/matches.h"

namespace alloy::stdlib {
namespace {

// Results beyond the first million cost extra steps, which bounds their memory.
constexpr size_t cheap_results_max = 1'000'000;
constexpr size_t steps_per_further_result = 8;

class Finder {
 public:
  Finder(const Value& root, const Value& current, EvaluationBudget& budget)
      : root_(root), current_(current), budget_(budget) {}

  std::vector<Value> run(const JsonPath& path) {
    if (path.is_empty) return {};
    std::vector<Value> values = {path.is_relative ? current_ : root_};
    for (const JsonStep& step : path.steps) {
      std::vector<Value> next;
      for (const Value& value : values) {
        if (!budget_.take_steps(1)) return {};
        const size_t paid = std::max(next.size(), cheap_results_max);
        std::visit([&](const auto& what) { follow(what, value, next); }, step.what);
        if (next.size() > paid &&
            !budget_.take_steps((next.size() - paid) * steps_per_further_result))
          return {};
      }
      if (!budget_.take_steps(1 + next.size() / 4)) return {};
      values = std::move(next);
    }
    return values;
  }

  bool holds(const JsonFilter& filter);

 private:
  using Kind = JsonFilter::Kind;

  // An operand of a filter; nothing if a path leads nowhere.
  struct Operand {
    std::optional<Value> value;
    bool is_found = false;  // The value comes from a path and therefore counts as true.

    bool is_true() const {
      return is_found || (value && value->is_boolean() && value->as_boolean());
    }
  };

  std::vector<Value> children(const Value& value);
  void follow(JsonStep::All, const Value& value, std::vector<Value>& out);
  void follow(JsonStep::Descend, const Value& value, std::vector<Value>& out);
  void follow(const JsonStep::Slice& slice, const Value& value, std::vector<Value>& out);
  void follow(const JsonStep::Filter& filter, const Value& value, std::vector<Value>& out);
  void follow(const JsonStep::Keys& keys, const Value& value, std::vector<Value>& out);

  // A path may lead to several values. Then the filter is tried with each of them.
  std::vector<Operand> evaluate(const JsonFilter& filter);
  // No operator does more than compare or copy its operands.
  bool take_operands(const Operand& left, const Operand& right) {
    const auto bytes = [](const Operand& one) {
      return one.value ? unshared_size(*one.value).bytes : 0;
    };
    return budget_.take_steps(1 + (bytes(left) + bytes(right)) / 128);
  }
  std::vector<Operand> combine(Kind kind, const std::vector<Operand>& left,
                               const std::vector<Operand>& right);
  Operand apply(Kind kind, const Operand& left, const Operand& right);

  const Value& root_;
  const Value& current_;
  EvaluationBudget& budget_;
};

std::vector<Value> Finder::children(const Value& value) {
  std::vector<Value> list;
  const size_t count = value.is_array()    ? value.as_array()->size()
                       : value.is_object() ? value.as_object()->size()
                                           : 0;
  if (!budget_.take_steps(1 + count / 4)) return list;
  if (value.is_array()) {
    for (size_t i = 0; i < value.as_array()->size(); ++i) list.push_back(value.as_array()->at(i));
  } else if (value.is_object()) {
    for (const auto& member : value.as_object()->members()) list.push_back(member.value);
  }
  return list;
}

void Finder::follow(JsonStep::All, const Value& value, std::vector<Value>& out) {
  for (Value& child : children(value)) out.push_back(std::move(child));
}

void Finder::follow(JsonStep::Descend, const Value& value, std::vector<Value>& out) {
  if (!value.is_array() && !value.is_object()) return;
  for (const Value& child : children(value)) follow(JsonStep::Descend{}, child, out);
  out.push_back(value);
}

// Omitted bounds mean the start and the end of the array, also with a negative step.
void Finder::follow(const JsonStep::Slice& slice, const Value& value, std::vector<Value>& out) {
  if (!value.is_array() || slice.step == 0) return;
  const auto size = static_cast<int64_t>(value.as_array()->size());
  const auto absolute = [&](int64_t index) { return index < 0 ? index + size : index; };
  const bool is_forward = slice.step > 0;
  const int64_t step = std::clamp(slice.step, -size - 1, size + 1);
  const int64_t end = slice.end ? absolute(*slice.end) : size;
  int64_t i = absolute(slice.start);
  if (is_forward) i = std::max<int64_t>(i, 0);
  for (; i >= 0 && i < size && (is_forward ? i < end : i > end); i += step) {
    out.push_back(value.as_array()->at(static_cast<size_t>(i)));
  }
}

void Finder::follow(const JsonStep::Filter& filter, const Value& value, std::vector<Value>& out) {
  for (const Value& child : children(value)) {
    if (Finder(root_, child, budget_).holds(*filter.condition)) out.push_back(child);
  }
}

void Finder::follow(const JsonStep::Keys& keys, const Value& value, std::vector<Value>& out) {
  if (!budget_.take_steps(keys.size())) return;
  for (const JsonStep::Key& key : keys) {
    if (const auto* name = std::get_if<std::string>(&key)) {
      const Value* found = value.is_object() ? value.as_object()->find(*name) : nullptr;
      if (found != nullptr) out.push_back(*found);
    } else if (value.is_array()) {
      auto size = static_cast<int64_t>(value.as_array()->size());
      int64_t index = std::get<int64_t>(key);
      if (index < 0) index += size;
      if (index >= 0 && index < size) {
        out.push_back(value.as_array()->at(static_cast<size_t>(index)));
      }
    }
  }
}

// Returns the length, in bytes for texts, or nothing if the value has no length.
std::optional<Value> length_of(const Value& value) {
  size_t length = 0;
  if (value.is_array()) {
    length = value.as_array()->size();
  } else if (value.is_object()) {
    length = value.as_object()->size();
  } else if (value.is_string()) {
    length = value.as_string().size();
  } else {
    return std::nullopt;
  }
  return Value::integer(static_cast<int64_t>(length));
}

bool matches(const std::string& text, const std::string& expression, EvaluationBudget& budget) {
  const auto pattern = find_or_compile_pattern(expression, budget);
  if (pattern == nullptr || !pattern->ok()) return false;
  const MatchableText matchable(text);
  return Matches(pattern, matchable.view(), Matches::Wanted::existence, budget).next();
}

// Whole numbers stay whole, also when they are divided.
std::optional<Value> calculate(JsonFilter::Kind kind, Number left, Number right) {
  using Kind = JsonFilter::Kind;
  if (kind == Kind::divide && right.is_zero()) return std::nullopt;
  if (common_kind(left, right) == NumberKind::floating) {
    const double a = left.as_floating();
    const double b = right.as_floating();
    return Value::floating(kind == Kind::add        ? a + b
                           : kind == Kind::subtract ? a - b
                           : kind == Kind::multiply ? a * b
                                                    : a / b);
  }
  const uint64_t a = left.as_unsigned();  // Unsigned, so that overflow wraps around.
  const uint64_t b = right.as_unsigned();
  if (kind == Kind::divide && right.as_integer() != -1) {
    return Value::integer(left.as_integer() / right.as_integer());
  }
  return Value::integer(static_cast<int64_t>(kind == Kind::add        ? a + b
                                             : kind == Kind::subtract ? a - b
                                             : kind == Kind::multiply ? a * b
                                                                      : 0 - a));
}

// Returns the order of two values if they can be compared.
std::optional<int> order_of(const Value& left, const Value& right) {
  if (left.is_string() && right.is_string()) return left.as_string().compare(right.as_string());
  if (!left.is_number() || !right.is_number()) return std::nullopt;
  const double a = left.as_number().as_floating();
  const double b = right.as_number().as_floating();
  return a < b ? -1 : (a > b ? 1 : 0);
}

std::vector<Finder::Operand> Finder::evaluate(const JsonFilter& filter) {
  if (!budget_.take_steps(1)) return {};
  if (filter.kind == Kind::literal) return {{filter.literal}};
  if (filter.kind == Kind::nothing) return {{}};
  if (filter.kind == Kind::path) {
    std::vector<Operand> found;
    for (Value& value : run(filter.path)) found.push_back({std::move(value), true});
    if (found.empty()) found.emplace_back();
    return found;
  }
  if (filter.kind == Kind::count) {
    const JsonFilter& argument = filter.operands[0];
    if (argument.kind != Kind::path) return {{}};
    return {{Value::integer(static_cast<int64_t>(run(argument.path).size()))}};
  }
  std::vector<Operand> left = evaluate(filter.operands[0]);
  if (filter.kind != Kind::chain) {
    return combine(
        filter.kind, left,
        filter.operands.size() > 1 ? evaluate(filter.operands[1]) : std::vector<Operand>{{}});
  }
  for (size_t i = 0; i < filter.operators.size() && !left.empty(); ++i)
    left = combine(filter.operators[i], left, evaluate(filter.operands[i + 1]));
  return left;
}

std::vector<Finder::Operand> Finder::combine(Kind kind, const std::vector<Operand>& left,
                                             const std::vector<Operand>& right) {
  std::vector<Operand> results;
  for (const Operand& a : left) {
    for (const Operand& b : right) {
      const bool is_cheap = results.size() < cheap_results_max;
      if (!take_operands(a, b) || !(is_cheap || budget_.take_steps(steps_per_further_result)))
        return results;
      results.push_back(apply(kind, a, b));
    }
  }
  return results;
}

Finder::Operand Finder::apply(Kind kind, const Operand& left, const Operand& right) {
  const auto give = [](bool value) { return Operand{Value::boolean(value)}; };
  if (kind == Kind::either) return give(left.is_true() || right.is_true());
  if (kind == Kind::both) return give(left.is_true() && right.is_true());
  if (kind == Kind::none) return give(!left.is_true());
  if (kind == Kind::exists) {
    return give(right.value && right.value->is_boolean() &&
                right.value->as_boolean() == left.value.has_value());
  }
  if (kind == Kind::equal || kind == Kind::not_equal) {
    const bool are_equal =
        left.value && right.value ? equal(*left.value, *right.value) : !left.value && !right.value;
    return give(are_equal == (kind == Kind::equal));
  }
  const Value a = left.value.value_or(Value());
  const Value b = right.value.value_or(Value());
  const bool are_texts = a.is_string() && b.is_string();
  const std::optional<int> order = order_of(a, b);
  switch (kind) {
    case Kind::less:
      return give(order && *order < 0);
    case Kind::less_equal:
      return give(order && *order <= 0);
    case Kind::greater:
      return give(order && *order > 0);
    case Kind::greater_equal:
      return give(order && *order >= 0);
    case Kind::in:
      return give(std::ranges::any_of(children(b), [&](const Value& e) { return equal(a, e); }));
    case Kind::empty: {
      const std::optional<Value> length = length_of(a);
      return give(length && b.is_boolean() && b.as_boolean() == length->as_number().is_zero());
    }
    case Kind::length:
      return {left.value ? length_of(a) : std::nullopt};
    case Kind::matches:
    case Kind::search:
      return give(are_texts && matches(a.as_string(), b.as_string(), budget_));
    case Kind::match_whole:
      return give(are_texts && matches(a.as_string(), "^(?:" + b.as_string() + ")$", budget_));
    case Kind::add:
      if (are_texts && budget_.take_bytes(unshared_size(a).bytes + unshared_size(b).bytes))
        return {Value::string(a.as_string() + b.as_string())};
      [[fallthrough]];
    default:
      if (!a.is_number() || !b.is_number()) return {};
      return {calculate(kind, a.as_number(), b.as_number())};
  }
}

bool Finder::holds(const JsonFilter& filter) {
  return std::ranges::any_of(evaluate(filter), &Operand::is_true);
}

CallResult json_path(Texts arguments, EvaluationBudget& budget) {
  // The tree of a path takes this much for each of its bytes at most.
  constexpr uint64_t bytes_per_path_byte = 128;
  if (!budget.take_bytes(arguments[1].size() * bytes_per_path_byte) ||
      !take_json_decoding(budget, arguments[0]))
    return std::unexpected(spent(budget));
  auto path = parse_json_path(arguments[1]);
  if (!path) return std::unexpected(CallError::failed(path.error().message()));
  const auto root =
      trim(arguments[0]).empty() ? Value() : decode_json(arguments[0], JsonReader::json_path);
  if (!root) return std::unexpected(CallError::failed(root.error().message()));
  ListBuilder found(budget);
  for (Value& value : find_all(*path, *root, budget)) found.add(std::move(value));
  return found.finish();
}

}  // namespace

std::vector<Value> find_all(const JsonPath& path, const Value& root, EvaluationBudget& budget) {
  return Finder(root, root, budget).run(path);
}

Value json_path_function() { return text_function(2, &json_path); }

}  // namespace alloy::stdlib
