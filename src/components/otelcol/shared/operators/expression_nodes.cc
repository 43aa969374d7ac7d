#include "components/otelcol/shared/operators/expression_nodes.h"

#include <cmath>
#include <optional>

#include <fmt/format.h>

#include "components/otelcol/shared/operators/expression_times.h"
#include "components/otelcol/shared/telemetry_builder.h"
#include "text/find_text.h"
#include "text/patterns/data_pattern_budget.h"
#include "text/patterns/search_expression.h"

namespace alloy::otelcol::operators {
namespace {

class Constant final : public Node {
 public:
  explicit Constant(AnyValue value) : value_(value) {}
  Result<AnyValue> evaluate(Scope&) const override { return value_; }
  const AnyValue* constant() const override { return &value_; }

 private:
  AnyValue value_;
};

enum class VariableName : uint8_t {
  body,
  attributes,
  resource,
  timestamp,
  severity_text,
  severity_number,
  element,
  index,
  accumulated,
  unknown,
};

VariableName variable_named(std::string_view name) {
  if (name == "body" || name == "$") return VariableName::body;
  if (name == "attributes") return VariableName::attributes;
  if (name == "resource") return VariableName::resource;
  if (name == "timestamp") return VariableName::timestamp;
  if (name == "severity_text") return VariableName::severity_text;
  if (name == "severity_number") return VariableName::severity_number;
  if (name == "#") return VariableName::element;
  if (name == "#index") return VariableName::index;
  if (name == "#acc") return VariableName::accumulated;
  return VariableName::unknown;
}

class Variable final : public Node {
 public:
  explicit Variable(VariableName name) : name_(name) {}
  Result<AnyValue> evaluate(Scope& scope) const override {
    Entry& entry = scope.entry;
    switch (name_) {
      case VariableName::body:
        return entry.body;
      case VariableName::attributes:
        return AnyValue::of(entry.attributes);
      case VariableName::resource:
        return AnyValue::of(entry.resource);
      case VariableName::timestamp:
        return time_of_record(entry.time_ns, scope.scratch);
      case VariableName::severity_text:
        return AnyValue::text(entry.severity_text);
      case VariableName::severity_number:
        return AnyValue::integer(entry.severity);
      case VariableName::element:
        return scope.element ? *scope.element : AnyValue();
      case VariableName::index:
        return AnyValue::integer(scope.index);
      case VariableName::accumulated:
        return scope.accumulated;
      case VariableName::unknown:
        break;
    }
    return AnyValue();
  }

 private:
  VariableName name_;
};

class Local final : public Node {
 public:
  explicit Local(std::string name) : name_(std::move(name)) {}
  Result<AnyValue> evaluate(Scope& scope) const override {
    for (const Binding* each = scope.bindings; each != nullptr; each = each->outer)
      if (each->name == name_) return each->value;
    return AnyValue();
  }

 private:
  std::string name_;
};

class Let final : public Node {
 public:
  Let(std::string name, NodePointer value, NodePointer inner)
      : name_(std::move(name)), value_(std::move(value)), inner_(std::move(inner)) {}
  Result<AnyValue> evaluate(Scope& scope) const override {
    TRY(const AnyValue value, value_->evaluate(scope));
    const Binding binding{.name = name_, .value = value, .outer = scope.bindings};
    Scope inner = scope;
    inner.bindings = &binding;
    return inner_->evaluate(inner);
  }

 private:
  std::string name_;
  NodePointer value_;
  NodePointer inner_;
};

// Numbers from JSON are floats, so floats are accepted as indices too.
std::optional<int64_t> whole_index(const AnyValue& value) {
  if (value.is(AnyKind::integer)) return value.as_integer();
  if (!value.is(AnyKind::real) || !(std::abs(value.as_real()) < 0x1p63)) return std::nullopt;
  return static_cast<int64_t>(value.as_real());
}

class Member final : public Node {
 public:
  Member(NodePointer object, NodePointer key) : object_(std::move(object)), key_(std::move(key)) {}
  Result<AnyValue> evaluate(Scope& scope) const override {
    TRY(const AnyValue object, object_->evaluate(scope));
    TRY(const AnyValue key, key_->read(scope));
    if (object.is(AnyKind::map)) {
      // groupBy() and fromPairs() turn other keys into texts.
      const Attributes& map = object.as_map();
      TRY(scope.budget.charge(map.size()));
      const AnyValue* found =
          key.is(AnyKind::text) ? map.find(key.as_text()) : map.find(key.to_text());
      return found ? *found : AnyValue();
    }
    const bool is_text = object.is(AnyKind::text) || object.is(AnyKind::bytes);
    const auto index = whole_index(key);
    if (!index || (!is_text && !object.is(AnyKind::array)))
      return fail(fmt::format("cannot fetch {} from {}", key.to_text(), kind_name(object)));
    const auto size =
        static_cast<int64_t>(is_text ? object.as_text().size() : object.as_array().size());
    const int64_t at = *index < 0 ? *index + size : *index;
    if (at < 0 || at >= size) return fail(fmt::format("index out of range: {}", *index));
    if (!is_text) return object.as_array()[static_cast<size_t>(at)];
    return AnyValue::integer(static_cast<unsigned char>(object.as_text()[static_cast<size_t>(at)]));
  }

 private:
  NodePointer object_;
  NodePointer key_;
};

class Slice final : public Node {
 public:
  Slice(NodePointer object, NodePointer from, NodePointer to)
      : object_(std::move(object)), from_(std::move(from)), to_(std::move(to)) {}
  Result<AnyValue> evaluate(Scope& scope) const override {
    TRY(const AnyValue object, object_->evaluate(scope));
    const bool is_text = object.is(AnyKind::text);
    if (!is_text && !object.is(AnyKind::array))
      return fail(fmt::format("cannot slice {}", kind_name(object)));
    const auto size =
        static_cast<int64_t>(is_text ? object.as_text().size() : object.as_array().size());
    TRY(const int64_t from, end_of(from_, scope, 0, size));
    TRY(const int64_t to, end_of(to_, scope, size, size));
    const int64_t count = std::max<int64_t>(to - from, 0);
    if (is_text)
      return AnyValue::text(
          object.as_text().substr(static_cast<size_t>(from), static_cast<size_t>(count)));
    const AnyValue made = AnyValue::array(scope.scratch);
    for (int64_t i = 0; i < count; ++i)
      made.as_array().push_back(scope.scratch, object.as_array()[static_cast<size_t>(from + i)]);
    return made;
  }

 private:
  static Result<int64_t> end_of(const NodePointer& node, Scope& scope, int64_t usual,
                                int64_t size) {
    if (node == nullptr) return usual;
    TRY(const AnyValue value, node->evaluate(scope));
    const auto at = whole_index(value);
    if (!at) return fail("the ends of a slice are integers");
    return std::clamp<int64_t>(*at < 0 ? *at + size : *at, 0, size);
  }

  NodePointer object_;
  NodePointer from_;
  NodePointer to_;
};

Result<bool> read_condition(const Node& node, Scope& scope) {
  TRY(const AnyValue value, node.evaluate(scope));
  if (value.is(AnyKind::boolean)) return value.as_boolean();
  return fail(fmt::format("expected bool, but got {}", kind_name(value)));
}

class Not final : public Node {
 public:
  explicit Not(NodePointer operand) : operand_(std::move(operand)) {}
  Result<AnyValue> evaluate(Scope& scope) const override {
    TRY(const bool value, read_condition(*operand_, scope));
    return AnyValue::boolean(!value);
  }

 private:
  NodePointer operand_;
};

class Conditional final : public Node {
 public:
  Conditional(NodePointer condition, NodePointer yes, NodePointer no)
      : condition_(std::move(condition)), yes_(std::move(yes)), no_(std::move(no)) {}
  Result<AnyValue> evaluate(Scope& scope) const override {
    TRY(const bool value, read_condition(*condition_, scope));
    return (value ? yes_ : no_)->evaluate(scope);
  }

 private:
  NodePointer condition_;
  NodePointer yes_;
  NodePointer no_;
};

class ArrayNode final : public Node {
 public:
  explicit ArrayNode(std::vector<NodePointer> elements) : elements_(std::move(elements)) {}
  Result<AnyValue> evaluate(Scope& scope) const override {
    const AnyValue made = AnyValue::array(scope.scratch);
    for (const NodePointer& element : elements_) {
      TRY(const AnyValue value, element->evaluate(scope));
      made.as_array().push_back(scope.scratch, value);
    }
    return made;
  }

 private:
  std::vector<NodePointer> elements_;
};

class MapNode final : public Node {
 public:
  MapNode(std::vector<NodePointer> keys, std::vector<NodePointer> values)
      : keys_(std::move(keys)), values_(std::move(values)) {}
  Result<AnyValue> evaluate(Scope& scope) const override {
    const AnyValue made = AnyValue::map(scope.scratch);
    for (size_t i = 0; i < keys_.size(); ++i) {
      TRY(const AnyValue key, keys_[i]->read(scope));
      TRY(const AnyValue value, values_[i]->evaluate(scope));
      const std::string_view name =
          key.is(AnyKind::text) ? key.as_text() : keep_text(scope.scratch, key.to_text()).as_text();
      put(scope.scratch, made.as_map(), name, value);
    }
    return made;
  }

 private:
  std::vector<NodePointer> keys_;
  std::vector<NodePointer> values_;
};

enum class Operation : uint8_t {
  either,
  both,
  coalesce,
  equal,
  unequal,
  less,
  greater,
  at_least,
  at_most,
  in,
  matches,
  contains,
  starts_with,
  ends_with,
  range,
  add,
  subtract,
  multiply,
  divide,
  remainder,
  power,
};

struct OperationName {
  std::string_view name;
  Operation operation;
};
constexpr OperationName operation_names[] = {
    {"or", Operation::either},
    {"||", Operation::either},
    {"and", Operation::both},
    {"&&", Operation::both},
    {"??", Operation::coalesce},
    {"==", Operation::equal},
    {"!=", Operation::unequal},
    {"<", Operation::less},
    {">", Operation::greater},
    {">=", Operation::at_least},
    {"<=", Operation::at_most},
    {"in", Operation::in},
    {"matches", Operation::matches},
    {"contains", Operation::contains},
    {"startsWith", Operation::starts_with},
    {"endsWith", Operation::ends_with},
    {"..", Operation::range},
    {"+", Operation::add},
    {"-", Operation::subtract},
    {"*", Operation::multiply},
    {"/", Operation::divide},
    {"%", Operation::remainder},
    {"**", Operation::power},
    {"^", Operation::power},
};

class Binary final : public Node {
 public:
  Binary(OperationName name, NodePointer left, NodePointer right,
         std::optional<SearchExpression> pattern)
      : name_(name),
        left_(std::move(left)),
        right_(std::move(right)),
        pattern_(std::move(pattern)) {}

  Result<AnyValue> evaluate(Scope& scope) const override {
    if (name_.operation == Operation::either || name_.operation == Operation::both) {
      TRY(const bool left, read_condition(*left_, scope));
      if (left == (name_.operation == Operation::either)) return AnyValue::boolean(left);
      TRY(const bool right, read_condition(*right_, scope));
      return AnyValue::boolean(right);
    }
    TRY(const AnyValue left, left_->read(scope));
    if (name_.operation == Operation::coalesce && !left.is(AnyKind::none)) return left;
    TRY(const AnyValue right, right_->read(scope));
    switch (name_.operation) {
      case Operation::coalesce:
        return right;
      case Operation::equal:
        return AnyValue::boolean(are_equal(left, right));
      case Operation::unequal:
        return AnyValue::boolean(!are_equal(left, right));
      case Operation::in:
        return is_in(left, right);
      case Operation::range:
        return range(left, right, scope.scratch);
      case Operation::matches:
      case Operation::contains:
      case Operation::starts_with:
      case Operation::ends_with:
        return search(left, right);
      case Operation::less:
      case Operation::greater:
      case Operation::at_least:
      case Operation::at_most:
        return order(left, right);
      default:
        return calculate(left, right, scope.scratch);
    }
  }

 private:
  std::unexpected<Error> refuse(const AnyValue& left, const AnyValue& right) const {
    return fail(
        fmt::format("invalid operation: {} {} {}", kind_name(left), name_.name, kind_name(right)));
  }

  Result<AnyValue> is_in(const AnyValue& left, const AnyValue& right) const {
    if (right.is(AnyKind::none)) return AnyValue::boolean(false);
    if (right.is(AnyKind::map) && left.is(AnyKind::text))
      return AnyValue::boolean(right.as_map().find(left.as_text()) != nullptr);
    if (!right.is(AnyKind::array)) return refuse(left, right);
    for (const AnyValue& element : right.as_array())
      if (are_equal(left, element)) return AnyValue::boolean(true);
    return AnyValue::boolean(false);
  }

  Result<AnyValue> range(const AnyValue& left, const AnyValue& right, Scratch& scratch) const {
    constexpr int64_t range_max = 1'000'000;
    if (!left.is(AnyKind::integer) || !right.is(AnyKind::integer)) return refuse(left, right);
    const AnyValue made = AnyValue::array(scratch);
    if (right.as_integer() > left.as_integer() &&
        static_cast<uint64_t>(right.as_integer()) - static_cast<uint64_t>(left.as_integer()) >
            range_max)
      return fail("memory budget exceeded");
    for (__int128 i = left.as_integer(); i <= right.as_integer(); ++i)
      made.as_array().push_back(scratch, AnyValue::integer(static_cast<int64_t>(i)));
    return made;
  }

  Result<AnyValue> search(const AnyValue& left, const AnyValue& right) const {
    if (left.is(AnyKind::none) || right.is(AnyKind::none)) return AnyValue::boolean(false);
    if (!left.is(AnyKind::text) || !right.is(AnyKind::text)) return refuse(left, right);
    const std::string_view text = left.as_text();
    const std::string_view part = right.as_text();
    if (name_.operation == Operation::contains) return AnyValue::boolean(contains_text(text, part));
    if (name_.operation == Operation::starts_with) return AnyValue::boolean(text.starts_with(part));
    if (name_.operation == Operation::ends_with) return AnyValue::boolean(text.ends_with(part));
    if (pattern_) return AnyValue::boolean(pattern_->matches(text));
    const DataPatternBudget budget;
    TRY(const SearchExpression pattern, SearchExpression::create(part));
    const bool is_found = pattern.matches(text);
    TRY(budget.check());
    return AnyValue::boolean(is_found);
  }

  Result<AnyValue> order(const AnyValue& left, const AnyValue& right) const {
    const auto ordered = compare(left, right);
    if (!ordered) return refuse(left, right);
    return AnyValue::boolean(name_.operation == Operation::less       ? *ordered < 0
                             : name_.operation == Operation::greater  ? *ordered > 0
                             : name_.operation == Operation::at_least ? *ordered >= 0
                                                                      : *ordered <= 0);
  }

  Result<AnyValue> calculate(const AnyValue& left, const AnyValue& right, Scratch& scratch) const {
    if (name_.operation == Operation::add && left.is(AnyKind::text) && right.is(AnyKind::text))
      return keep_text(scratch, std::string(left.as_text()) + std::string(right.as_text()));
    const auto a = number_of(left);
    const auto b = number_of(right);
    if (!a || !b) {
      const auto result = calculate_times(name_.name, left, right, scratch);
      if (result) return *result;
      return refuse(left, right);
    }
    if (name_.operation == Operation::divide) return AnyValue::real(*a / *b);
    if (name_.operation == Operation::power) return AnyValue::real(std::pow(*a, *b));
    if (!left.is(AnyKind::integer) || !right.is(AnyKind::integer)) {
      if (name_.operation == Operation::remainder) return refuse(left, right);
      return AnyValue::real(name_.operation == Operation::add        ? *a + *b
                            : name_.operation == Operation::subtract ? *a - *b
                                                                     : *a * *b);
    }
    // As in Go, integers wrap around.
    const auto x = static_cast<uint64_t>(left.as_integer());
    const auto y = static_cast<uint64_t>(right.as_integer());
    if (name_.operation == Operation::remainder) {
      if (y == 0) return fail("integer divide by zero");
      return AnyValue::integer(right.as_integer() == -1 ? 0
                                                        : left.as_integer() % right.as_integer());
    }
    return AnyValue::integer(static_cast<int64_t>(name_.operation == Operation::add ? x + y
                                                  : name_.operation == Operation::subtract
                                                      ? x - y
                                                      : x * y));
  }

  OperationName name_;
  NodePointer left_;
  NodePointer right_;
  std::optional<SearchExpression> pattern_;  // The regular expression, if it is a literal.
};

}  // namespace

NodePointer make_constant(AnyValue value) { return std::make_unique<Constant>(value); }
NodePointer make_variable(std::string_view name) {
  return std::make_unique<Variable>(variable_named(name));
}
NodePointer make_local(std::string name) { return std::make_unique<Local>(std::move(name)); }
NodePointer make_let(std::string name, NodePointer value, NodePointer inner) {
  return std::make_unique<Let>(std::move(name), std::move(value), std::move(inner));
}
NodePointer make_member(NodePointer object, NodePointer key) {
  return std::make_unique<Member>(std::move(object), std::move(key));
}
NodePointer make_slice(NodePointer object, NodePointer from, NodePointer to) {
  return std::make_unique<Slice>(std::move(object), std::move(from), std::move(to));
}
NodePointer make_not(NodePointer operand) { return std::make_unique<Not>(std::move(operand)); }
NodePointer make_conditional(NodePointer condition, NodePointer yes, NodePointer no) {
  return std::make_unique<Conditional>(std::move(condition), std::move(yes), std::move(no));
}
NodePointer make_array(std::vector<NodePointer> elements) {
  return std::make_unique<ArrayNode>(std::move(elements));
}
NodePointer make_map(std::vector<NodePointer> keys, std::vector<NodePointer> values) {
  return std::make_unique<MapNode>(std::move(keys), std::move(values));
}

Result<NodePointer> make_binary(std::string_view operation, NodePointer left, NodePointer right) {
  for (const OperationName& each : operation_names) {
    if (each.name != operation) continue;
    std::optional<SearchExpression> pattern;
    const AnyValue* known = right->constant();
    if (each.operation == Operation::matches && known != nullptr && known->is(AnyKind::text)) {
      TRY(pattern, SearchExpression::create(known->as_text()));
    }
    return std::make_unique<Binary>(each, std::move(left), std::move(right), std::move(pattern));
  }
  return fail(fmt::format("unknown operator {}", operation), ErrorKind::invalid);
}

}  // namespace alloy::otelcol::operators
