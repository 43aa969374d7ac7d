#include "ottl/compile.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text.h"
#include "signals/otlp/attributes_filler.h"

namespace alloy::ottl {
namespace {

using Kind = Node::Kind;

class Constant final : public Expression {
 public:
  explicit Constant(const Value& value) : value_(value) {}
  Constant(std::string text, AnyKind kind) : text_(std::move(text)) {
    value_ = kind == AnyKind::text ? Value::text(text_) : Value::bytes(text_);
  }
  Result<Value> evaluate(Context&) const override { return value_; }
  const Value* constant() const override { return &value_; }

 private:
  std::string text_;
  Value value_;
};

Result<AnyValue> as_element(const Value& value, Scratch& scratch) {
  if (value.is(ValueKind::any)) return value.any();
  if (value.is_id()) return AnyValue::bytes(scratch.keep(value.id_bytes()));
  return fail(fmt::format("a {} is no value of telemetry", type_name(value)));
}

class ListOf final : public Expression {
 public:
  explicit ListOf(std::vector<ExpressionPointer> elements) : elements_(std::move(elements)) {
    AnyValue list = AnyValue::array(scratch_);
    for (const ExpressionPointer& each : elements_) {
      const Value* element = each->constant();
      if (element == nullptr || !element->is(ValueKind::any)) return;
      list.as_array().push_back(scratch_, element->any());
    }
    constant_ = Value(list);
  }
  Result<Value> evaluate(Context& context) const override {
    if (constant_) return *constant_;
    AnyValue list = AnyValue::array(context.scratch);
    for (const ExpressionPointer& each : elements_) {
      TRY(const Value value, each->evaluate(context));
      TRY(const AnyValue element, as_element(value, context.scratch));
      list.as_array().push_back(context.scratch, element);
    }
    return Value(list);
  }
  const Value* constant() const override { return constant_ ? &*constant_ : nullptr; }
  const std::vector<ExpressionPointer>* elements() const override { return &elements_; }

 private:
  std::vector<ExpressionPointer> elements_;
  Scratch scratch_{256};
  std::optional<Value> constant_;
};

class MapOf final : public Expression {
 public:
  MapOf(std::vector<std::string> keys, std::vector<ExpressionPointer> values)
      : keys_(std::move(keys)), values_(std::move(values)) {
    AnyValue map = AnyValue::map(scratch_);
    otlp::AttributesFiller members(map.as_map(), scratch_);
    for (size_t i = 0; i < keys_.size(); ++i) {
      const Value* value = values_[i]->constant();
      if (value == nullptr || !value->is(ValueKind::any)) return;
      members.set(keys_[i], value->any());
    }
    constant_ = Value(map);
  }
  Result<Value> evaluate(Context& context) const override {
    if (constant_) return *constant_;
    AnyValue map = AnyValue::map(context.scratch);
    otlp::AttributesFiller members(map.as_map(), context.scratch);
    for (size_t i = 0; i < keys_.size(); ++i) {
      TRY(const Value value, values_[i]->evaluate(context));
      TRY(const AnyValue element, as_element(value, context.scratch));
      members.set(keys_[i], element);
    }
    return Value(map);
  }
  const Value* constant() const override { return constant_ ? &*constant_ : nullptr; }

 private:
  std::vector<std::string> keys_;
  std::vector<ExpressionPointer> values_;
  Scratch scratch_{256};
  std::optional<Value> constant_;
};

class Calculation final : public Expression {
 public:
  Calculation(char operation, ExpressionPointer left, ExpressionPointer right)
      : operation_(operation), left_(std::move(left)), right_(std::move(right)) {}
  Result<Value> evaluate(Context& context) const override {
    TRY(const Value left, left_->evaluate(context));
    TRY(const Value right, right_->evaluate(context));
    return calculate(operation_, left, right);
  }

 private:
  char operation_;
  ExpressionPointer left_;
  ExpressionPointer right_;
};

class Signed final : public Expression {
 public:
  Signed(char sign, ExpressionPointer inner) : sign_(sign), inner_(std::move(inner)) {}
  Result<Value> evaluate(Context& context) const override {
    TRY(const Value value, inner_->evaluate(context));
    if (!value.is_number()) {
      return fail(fmt::format("unsupported type for a sign: {}", type_name(value)));
    }
    if (sign_ == '+') return value;
    if (value.is(AnyKind::real)) return Value::real(-value.any().as_real());
    return calculate('-', Value::integer(0), value);
  }

 private:
  char sign_;
  ExpressionPointer inner_;
};

class Comparison final : public Expression {
 public:
  Comparison(char operation, ExpressionPointer left, ExpressionPointer right)
      : operation_(operation),
        left_(std::move(left)),
        right_(std::move(right)),
        known_right_(right_->constant()) {}
  Result<Value> evaluate(Context& context) const override {
    TRY(const Value left, left_->evaluate(context));
    if (known_right_ != nullptr) return Value::boolean(compare(operation_, left, *known_right_));
    TRY(const Value right, right_->evaluate(context));
    return Value::boolean(compare(operation_, left, right));
  }

 private:
  char operation_;
  ExpressionPointer left_;
  ExpressionPointer right_;
  const Value* known_right_;  // Null unless the right side is a constant. right_ owns it.
};

Result<bool> truth_of(const Expression& condition, Context& context) {
  TRY(const Value value, condition.evaluate(context));
  if (!value.is(AnyKind::boolean)) {
    return fail(fmt::format("a condition must be a bool, not a {}", type_name(value)));
  }
  return value.any().as_boolean();
}

// Evaluates `and` and `or` from left to right, and stops once the result is known.
class Junction final : public Expression {
 public:
  Junction(bool decisive, std::vector<ExpressionPointer> parts)
      : decisive_(decisive), parts_(std::move(parts)) {}
  Result<Value> evaluate(Context& context) const override {
    for (const ExpressionPointer& part : parts_) {
      TRY(const bool holds, truth_of(*part, context));
      if (holds == decisive_) return Value::boolean(decisive_);
    }
    return Value::boolean(!decisive_);
  }

 private:
  bool decisive_;  // The value that decides the result: true for or, false for and.
  std::vector<ExpressionPointer> parts_;
};

class Truth final : public Expression {
 public:
  enum class As : uint8_t { itself, opposite };
  Truth(As as, ExpressionPointer inner) : as_(as), inner_(std::move(inner)) {}
  Result<Value> evaluate(Context& context) const override {
    TRY(const bool holds, truth_of(*inner_, context));
    return Value::boolean(holds == (as_ == As::itself));
  }

 private:
  As as_;
  ExpressionPointer inner_;
};

ExpressionPointer make_boolean(bool value) {
  return std::make_unique<Constant>(Value::boolean(value));
}

std::string valid_paths(const Environment& environment, std::string_view path) {
  std::vector<std::string> options;
  for (int i = level_count - 1; i >= 0; --i) {
    const auto level = static_cast<Level>(i);
    if (is_within(environment.level, level)) {
      options.push_back(quote(fmt::format("{}.{}", name_of(level), path)));
    }
  }
  return fmt::format("{}", fmt::join(options, ", "));
}

// Names the first segment that no path of the context has there, in the words of Grafana Alloy.
std::unexpected<Error> unknown_path(std::string_view path, Level level,
                                    std::span<const Field> fields) {
  const auto is_known = [&](std::string_view start) {
    return std::ranges::any_of(fields, [&](const Field& field) {
      return field.name.starts_with(start) &&
             (field.name.size() == start.size() || field.name[start.size()] == '.');
    });
  };
  size_t begin = 0;
  size_t end = std::min(path.find('.'), path.size());
  while (end < path.size() && is_known(path.substr(0, end))) {
    begin = end + 1;
    end = std::min(path.find('.', begin), path.size());
  }
  return fail(
      fmt::format("segment {} from path \"{}.{}\" is not a valid path nor a valid OTTL keyword for "
                  "the {} context - review /manual/reference/ottl in the web UI to see all "
                  "valid paths",
                  quote(path.substr(begin, end - begin)), name_of(level), path, name_of(level)));
}

Result<ExpressionPointer> compile_path(const Node& node, const Environment& environment) {
  std::vector<ExpressionPointer> keys;
  for (const Node& key : node.children) {
    TRY(ExpressionPointer compiled, compile_value(key, environment));
    keys.push_back(std::move(compiled));
  }
  const std::string whole = fmt::format("{}", fmt::join(node.names, "."));
  std::string_view rest = whole;
  const auto skip_first = [&] {
    rest.remove_prefix(std::min(rest.size(), node.names[0].size() + 1));
  };

  Level level = environment.level;
  std::span<const Field> fields = fields_of(level);
  const auto named = level_named(node.names[0]);
  if (node.names[0] == "otelcol") {
    fields = collector_fields();
    skip_first();
  } else if (named && node.names.size() > 1 && is_within(environment.level, *named)) {
    level = *named;
    fields = fields_of(level);
    skip_first();
  } else if (environment.needs_context) {
    return fail(fmt::format("missing context name for path {}, possibly valid options are: {}",
                            quote(whole), valid_paths(environment, whole)));
  }
  if (rest == "cache" && level != environment.level) {
    return fail(
        fmt::format("access to cache must be performed using the same context, please "
                    "replace \"{}\" with \"{}.cache\"",
                    whole, name_of(environment.level)));
  }
  const auto found = std::ranges::find(fields, rest, &Field::name);
  if (found == fields.end()) {
    return unknown_path(rest, level, fields);
  }
  const bool has_map = found->edit_map != nullptr || found->edit_value != nullptr;
  if (!keys.empty() && !has_map && found->get_key == nullptr) {
    return fail(fmt::format("{} can't be indexed", quote(whole)));
  }
  if (keys.size() > 1 && found->set_key != nullptr) {
    return fail(fmt::format("must provide exactly 1 key when accessing {}", found->name));
  }
  return std::make_unique<Path>(*found, std::move(keys));
}

Result<std::vector<ExpressionPointer>> compile_all(const std::vector<Node>& nodes,
                                                   const Environment& environment) {
  std::vector<ExpressionPointer> compiled;
  for (const Node& node : nodes) {
    TRY(ExpressionPointer each, compile_value(node, environment));
    compiled.push_back(std::move(each));
  }
  return compiled;
}

Result<ExpressionPointer> compile_any(const Node& node, const Environment& environment) {
  switch (node.kind) {
    case Kind::nil:
      return std::make_unique<Constant>(Value());
    case Kind::text:
      return std::make_unique<Constant>(node.text, AnyKind::text);
    case Kind::bytes:
      return std::make_unique<Constant>(node.text, AnyKind::bytes);
    case Kind::integer:
      return std::make_unique<Constant>(Value::integer(node.integer));
    case Kind::real:
      return std::make_unique<Constant>(Value::real(node.real));
    case Kind::boolean:
      return make_boolean(node.integer != 0);
    case Kind::symbol:
      if (const auto number = enumerator(environment.level, node.text)) {
        return std::make_unique<Constant>(Value::integer(*number));
      }
      return fail(fmt::format("enum symbol, {}, not found", node.text));
    case Kind::path:
      return compile_path(node, environment);
    case Kind::call:
      return compile_call(node, environment);
    case Kind::lambda:
      return fail("functions of one's own as arguments are not enabled");
    default:
      break;
  }
  TRY(std::vector<ExpressionPointer> parts, compile_all(node.children, environment));
  switch (node.kind) {
    case Kind::list:
      return std::make_unique<ListOf>(std::move(parts));
    case Kind::map:
      return std::make_unique<MapOf>(node.names, std::move(parts));
    case Kind::sign:
      return std::make_unique<Signed>(node.operation, std::move(parts[0]));
    case Kind::arithmetic:
      return std::make_unique<Calculation>(node.operation, std::move(parts[0]),
                                           std::move(parts[1]));
    default:
      return fail("a condition is no value");
  }
}

}  // namespace

Result<ExpressionPointer> compile_value(const Node& node, const Environment& environment) {
  auto compiled = compile_any(node, environment);
  std::optional<uint32_t>* place = environment.error_at;
  if (!compiled && place != nullptr && !*place) *place = node.offset;
  return compiled;
}

Result<ExpressionPointer> compile_condition(const Node& node, const Environment& environment) {
  if (node.kind == Kind::boolean) return make_boolean(node.integer != 0);
  if (node.kind == Kind::call) {
    TRY(ExpressionPointer call, compile_call(node, environment));
    return std::make_unique<Truth>(Truth::As::itself, std::move(call));
  }
  if (node.kind == Kind::comparison) {
    TRY(std::vector<ExpressionPointer> parts, compile_all(node.children, environment));
    const Value* left = parts[0]->constant();
    const Value* right = parts[1]->constant();
    if (left != nullptr && right != nullptr) {
      return make_boolean(compare(node.operation, *left, *right));
    }
    return std::make_unique<Comparison>(node.operation, std::move(parts[0]), std::move(parts[1]));
  }
  const bool decisive = node.kind == Kind::either;
  std::vector<ExpressionPointer> parts;
  bool is_decided = false;
  for (const Node& child : node.children) {
    TRY(ExpressionPointer part, compile_condition(child, environment));
    const Value* known = part->constant();
    is_decided |= known != nullptr && known->any().as_boolean() == decisive;
    parts.push_back(std::move(part));
  }
  if (node.kind == Kind::negation) {
    if (const Value* known = parts[0]->constant()) return make_boolean(!known->any().as_boolean());
    return std::make_unique<Truth>(Truth::As::opposite, std::move(parts[0]));
  }
  // A literal operand that decides the result keeps the others from running and perhaps failing.
  if (is_decided) return make_boolean(decisive);
  return std::make_unique<Junction>(decisive, std::move(parts));
}

}  // namespace alloy::ottl
