#include "values/evaluate.h"

#include <algorithm>
#include <array>
#include <span>
#include <unordered_map>
#include <vector>

#include <fmt/format.h>

#include "base/error.h"
#include "base/system/stack_room.h"
#include "base/text.h"
#include "syntax/literal.h"
#include "syntax/parts.h"
#include "values/access_chain.h"
#include "values/convert.h"
#include "values/elements.h"
#include "values/function.h"
#include "values/gaps.h"
#include "values/loop_scope.h"
#include "values/operators.h"
#include "values/stdlib.h"
#include "values/value_size.h"

namespace alloy {
namespace {

using syntax::Expression;

// Tells whether Grafana Alloy confuses two operands and reports the second one although the first
// is wrong. It identifies small values only by their content.
bool are_confused(const Value& left, const Value& right) {
  if (left.is_boolean() && right.is_boolean()) return left.as_boolean() == right.as_boolean();
  if (left.is_string() && right.is_string()) {
    return left.as_string().empty() && right.as_string().empty();
  }
  if (!left.is_number() || !right.is_number()) return false;
  Number a = left.as_number();
  Number b = right.as_number();
  return a.kind() == NumberKind::integer && b.kind() == a.kind() && a == b && a.as_unsigned() < 256;
}

// Tells whether an expression contains an identifier. The search is charged to the budget.
bool has_name(const Expression& expression, EvaluationBudget& budget) {
  if (expression.kind == syntax::ExpressionKind::identifier) return true;
  const auto parts = syntax::parts_of(expression);
  return !budget.take_steps(parts.size() / 4) ||
         std::ranges::any_of(parts, [&](const auto* part) { return has_name(*part, budget); });
}

class Evaluator {
 public:
  // `is_fatal` is set by mistakes that `try` and `can` must not hide.
  Evaluator(const Evaluation& evaluation, bool& is_fatal)
      : evaluation_(evaluation), budget_(evaluation.budget), is_fatal_(is_fatal) {}

  Evaluated<Value> operator()(const syntax::LiteralExpression& node) {
    if (!budget_.take_bytes(node.text.size() + value_overhead_bytes)) return refuse(node);
    return literal_value(node);
  }
  Evaluated<Value> operator()(const syntax::ParenExpression& node) { return run(*node.inner); }
  Evaluated<Value> operator()(const syntax::IdentifierExpression& node);
  Evaluated<Value> operator()(const syntax::AccessExpression& node);
  Evaluated<Value> operator()(const syntax::IndexExpression& node);
  Evaluated<Value> operator()(const syntax::ArrayExpression& node);
  Evaluated<Value> operator()(const syntax::ObjectExpression& node);
  Evaluated<Value> operator()(const syntax::CallExpression& node);
  Evaluated<Value> operator()(const syntax::UnaryExpression& node);
  Evaluated<Value> operator()(const syntax::BinaryExpression& node);
  Evaluated<Value> operator()(const syntax::ConditionalExpression& node) {
    const auto holds = run_condition(*node.condition);
    if (!holds) return std::unexpected(holds.error());
    return run(*holds ? *node.when_true : *node.when_false);
  }
  Evaluated<Value> operator()(const syntax::LoopExpression& node);

  // The budget goes on counting only the result, because the values of the parts are freed.
  Evaluated<Value> run(const Expression& node) {
    if (!budget_.take_steps(1)) return refuse(node);
    const uint64_t before = budget_.bytes();
    Evaluated<Value> value = syntax::visit(node, *this);
    if (budget_.is_spent()) return is_fatal_ && !value ? std::move(value) : refuse(node);
    if (GapFilling* const gaps = GapFilling::current(); gaps != nullptr && value)
      gaps->fill_if_due(node, *value);
    if (budget_.bytes() > before)
      budget_.release_down_to(before + (value ? unshared_size(*value).bytes : 0));
    return value;
  }

 private:
  using Steps = std::span<const syntax::BinaryExpression* const>;
  using KeyPlaces = std::unordered_map<std::string, size_t>;

  Evaluated<bool> run_condition(const Expression& node);
  Evaluated<std::string> run_key(const Expression& node, size_t index, KeyPlaces& seen);
  Evaluated<std::vector<Value>> run_arguments(const syntax::CallExpression& node,
                                              Function::Arguments how);
  Evaluated<std::vector<Value>> run_until_valid(const syntax::CallExpression& node,
                                                Function::Arguments how);
  std::unexpected<EvaluationError> fail_call(const syntax::CallExpression& node,
                                             std::span<const Value> arguments, CallError error);
  Evaluated<Value> apply(const Value& left, const syntax::BinaryExpression& step,
                         const Value& right);
  Evaluated<Value> join_texts(const Value& left, Value right, Steps& steps);
  std::unexpected<EvaluationError> refuse(const Expression& node) {
    is_fatal_ = true;
    return fail_in(node.span(), budget_.refusal());
  }
  std::unexpected<EvaluationError> fail_at(const Expression& node, const ValueError& error) {
    return std::unexpected(locate(node, error.part, error, evaluation_));
  }
  std::unexpected<EvaluationError> fail_in(syntax::Span span, std::string message) {
    return std::unexpected(
        EvaluationError::at({.range = {std::string(evaluation_.file), span.start, span.end},
                             .message = std::move(message)}));
  }
  Evaluated<Value> resolve(std::span<const std::string_view> path, const Expression& first,
                           size_t& taken);
  Evaluated<Value> run_definition(const Definition& definition, const Expression& use);
  Evaluated<Value> member(const Value& value, const Expression& node,
                          const syntax::Identifier& name);
  Evaluated<Value> index_object(const Object& object, const Value& index, const Expression& node);

  const Evaluation& evaluation_;
  EvaluationBudget& budget_;
  bool& is_fatal_;
};

// The value of the longest prefix of a path that a scope knows. The path starts with the identifier
// `first`; `taken` becomes the length of the prefix.
Evaluated<Value> Evaluator::resolve(std::span<const std::string_view> path, const Expression& first,
                                    size_t& taken) {
  budget_.take_steps(path.back().size() / EvaluationBudget::bytes_per_step);
  Scope::Found found = evaluation_.scope.resolve(path);
  // A single name is a variable, which may shadow the beginning of a longer path.
  if (GapFilling::current() != nullptr && found.names > 1) {
    if (const auto definition = find_definition(evaluation_.scope, path)) {
      // A definition may fail although its name has a value, such as the last good one.
      auto value = run_definition(*definition, first);
      taken = definition->names;
      if (value || budget_.is_spent()) return value;
    }
  }
  if (found.names > 0) {
    taken = found.names;
    return std::move(found.value);
  }
  taken = 1;
  if (const Value* standard = find_standard(path.front())) return *standard;
  is_fatal_ = true;
  return fail_in(first.span(), fmt::format("identifier {} does not exist", quote(path.front())));
}

// Definitions may use each other in a chain of any length.
Evaluated<Value> Evaluator::run_definition(const Definition& definition, const Expression& use) {
  constexpr uint64_t steps_per_definition = 20;
  if (is_stack_nearly_full()) budget_.refuse("too many values are defined by each other");
  if (!budget_.take_steps(steps_per_definition)) return refuse(use);
  const Evaluation inside{*definition.scope, definition.file->name(), budget_};
  bool is_fatal = false;
  return Evaluator(inside, is_fatal).run(*definition.expression);
}

Evaluated<Value> Evaluator::operator()(const syntax::IdentifierExpression& node) {
  std::string_view name = node.identifier.name;
  size_t taken = 0;
  return resolve({&name, 1}, node, taken);
}

// The member `name` of what `node` evaluated to.
Evaluated<Value> Evaluator::member(const Value& value, const Expression& node,
                                   const syntax::Identifier& name) {
  if (ObjectPointer object = value.to_object()) {
    if (const Value* found = object->find(name.name)) return *found;
    return fail_in({name.position, name.end()},
                   fmt::format("field {} does not exist", quote(name.name)));
  }
  if (value.is_capsule()) {
    return fail_at(node, ValueError::failed(value,
                                            "expected object or array or a capsule convertible to "
                                            "an object, got capsule"));
  }
  return fail_at(node,
                 ValueError::failed(value, fmt::format("cannot access field {} on value of "
                                                       "type {}",
                                                       quote(name.name), name_of(value.type()))));
}

Evaluated<Value> Evaluator::operator()(const syntax::AccessExpression& node) {
  AccessChain chain(node);
  budget_.take_steps(chain.size() / 8);
  Evaluated<Value> value = Value();
  size_t taken = 1;
  if (const auto* first = syntax::as<syntax::IdentifierExpression>(chain[0])) {
    // Paths longer than this are resolved by their beginning.
    std::array<std::string_view, 12> names;
    size_t count = std::min(names.size(), chain.size());
    names[0] = first->identifier.name;
    for (size_t i = 1; i < count; ++i) names[i] = chain.name(i).name;
    value = resolve({names.data(), count}, *first, taken);
  } else {
    value = run(chain[0]);
  }
  for (size_t i = taken; value && i < chain.size(); ++i) {
    value = member(*value, chain[i - 1], chain.name(i));
  }
  return value;
}

Evaluated<Value> Evaluator::index_object(const Object& object, const Value& index,
                                         const Expression& node) {
  // The content of a file is a capsule even if it isn't secret.
  const SecretText* const content = index.secret();
  if (!index.is_string() && (content == nullptr || content->is_secret()))
    return fail_at(node, ValueError::wrong_type(index, ValueType::string));
  take_reading(budget_, index);
  const Value* found = object.find(content != nullptr ? content->text() : index.as_string());
  return found == nullptr ? Value() : *found;
}

Evaluated<Value> Evaluator::operator()(const syntax::IndexExpression& node) {
  auto value = run(*node.value);
  if (!value) return value;
  auto index = run(*node.index);
  if (!index) return index;
  if (value->is_array()) {
    if (!index->is_number()) {
      return fail_at(*node.index, ValueError::wrong_type(*index, ValueType::number));
    }
    int64_t position = index->as_number().as_integer();
    size_t size = value->as_array()->size();
    if (position < 0 || static_cast<uint64_t>(position) >= size) {
      return fail_at(
          *node.index,
          ValueError::failed(*index, fmt::format("index {} is out of range of array with length {}",
                                                 position, size)));
    }
    return value->as_array()->at(static_cast<size_t>(position));
  }
  if (ObjectPointer object = value->to_object()) return index_object(*object, *index, *node.index);
  return fail_at(*node.value,
                 ValueError::failed(*value, value->is_capsule()
                                                ? std::string("expected object or array or a "
                                                              "capsule convertible to an object, "
                                                              "got capsule")
                                                : fmt::format("expected object or array, got {}",
                                                              name_of(value->type()))));
}

Evaluated<Value> Evaluator::operator()(const syntax::ArrayExpression& node) {
  ListBuilder list(budget_);
  for (const Expression* element : node.elements) {
    auto value = run(*element);
    if (!value) return value;
    if (!list.add(*std::move(value))) return refuse(node);
  }
  return list.finish().value();
}

Evaluated<Value> Evaluator::operator()(const syntax::ObjectExpression& node) {
  ObjectBuilder object(budget_);
  for (const syntax::ObjectField& field : node.fields) {
    auto value = run(*field.value);
    if (!value) return value;
    // The key "" keeps its quotes, as in Grafana Alloy.
    const bool is_empty = field.quoted && field.name.name.empty();
    if (!object.add(is_empty ? "\"\"" : field.name.name, *std::move(value))) return refuse(node);
  }
  return object.finish().value();
}

Evaluated<std::vector<Value>> Evaluator::run_until_valid(const syntax::CallExpression& node,
                                                         Function::Arguments how) {
  const bool takes_one = how == Function::Arguments::only_one_if_valid;
  if (node.arguments.empty() || (takes_one && node.arguments.size() > 1)) {
    is_fatal_ = true;
    return fail_in(node.span(), fmt::format("expected {}1 args, got {}",
                                            takes_one ? "" : "at least ", node.arguments.size()));
  }
  for (const Expression* const& argument : node.arguments) {
    auto value = run(*argument);
    if (value) return std::vector{*std::move(value)};
    // The discarded error message may quote the whole argument, so making it is charged.
    if (!budget_.take_steps(20 + argument->end.offset - argument->start.offset) && !is_fatal_)
      return refuse(node);
    if (is_fatal_ || (!takes_one && &argument == &node.arguments.back()))
      return std::unexpected(std::move(value).error());
  }
  return std::vector<Value>();
}

Evaluated<std::vector<Value>> Evaluator::run_arguments(const syntax::CallExpression& node,
                                                       Function::Arguments how) {
  if (how == Function::Arguments::first_valid || how == Function::Arguments::only_one_if_valid)
    return run_until_valid(node, how);
  std::vector<Value> arguments;
  arguments.reserve(node.arguments.size());
  for (const Expression* argument : node.arguments) {
    auto value = run(*argument);
    if (!value) return std::unexpected(std::move(value).error());
    if (!take_reading(budget_, *value)) return refuse(node);
    arguments.push_back(*std::move(value));
  }
  return arguments;
}

std::unexpected<EvaluationError> Evaluator::fail_call(const syntax::CallExpression& node,
                                                      std::span<const Value> arguments,
                                                      CallError error) {
  if (error.is_plain) {
    is_fatal_ = true;
    return std::unexpected(EvaluationError::whole(std::move(error.error.message)));
  }
  if (!error.argument) return fail_at(*node.value, error.error);
  const Expression& argument = *node.arguments[*error.argument];
  const Value& value = arguments[*error.argument];
  EvaluationError located = locate_argument(argument, value, error.error, evaluation_);
  if (located.diagnostic().range.start.valid() || !error.has_place_for_null)
    return std::unexpected(std::move(located));
  return fail_in(argument.span(), fmt::format("{} {}", value.is_null() ? "null" : "an element",
                                              error.error.predicate()));
}

Evaluated<Value> Evaluator::operator()(const syntax::CallExpression& node) {
  auto function = run(*node.value);
  if (!function) return function;
  if (!function->is_function()) {
    return fail_at(*node.value, ValueError::wrong_type(*function, ValueType::function));
  }
  const Function::Arguments how = function->as_function()->arguments();
  Evaluation of_arguments = evaluation_;
  if (how == Function::Arguments::all_but_never_shown) of_arguments.quoting = Quoting::masked;
  Evaluator inside(of_arguments, is_fatal_);
  const auto arguments = inside.run_arguments(node, how);
  if (!arguments) return std::unexpected(arguments.error());
  const auto began = std::chrono::steady_clock::now();
  CallResult result = function->as_function()->call(*arguments, budget_);
  // A function that charges too little must still not delay a stop or the limit of time.
  if (std::chrono::steady_clock::now() - began > 1ms) budget_.look();
  if (budget_.is_spent() || (result && !require_size(budget_, result->value())))
    return refuse(node);
  if (result) return result->value();
  if (!result.error().argument) result.error().error.part = *function;
  return inside.fail_call(node, *arguments, std::move(result).error());
}

Evaluated<Value> Evaluator::operator()(const syntax::UnaryExpression& node) {
  auto operand = run(*node.value);
  if (!operand) return operand;
  auto result = apply_unary(node.operation, *operand);
  if (!result) return fail_at(*node.value, result.error());
  return *std::move(result);
}

Evaluated<Value> Evaluator::apply(const Value& left, const syntax::BinaryExpression& step,
                                  const Value& right) {
  if (!take_operation(budget_, left, step.operation, right)) return refuse(step);
  auto result = apply_binary(left, step.operation, right);
  if (result) return *std::move(result);
  const bool is_left =
      result.error().operand == OperandError::Operand::left && !are_confused(left, right);
  return fail_at(is_left ? *step.left : *step.right, result.error().error);
}

// Concatenates a chain of string additions in linear time. `right` is the operand of the first
// addition, and the last addition that was done stays at the front of `steps`.
Evaluated<Value> Evaluator::join_texts(const Value& left, Value right, Steps& steps) {
  TextBuilder text(budget_);
  text.append(left.as_string());
  while (right.is_string()) {
    if (!text.append(right.as_string())) return refuse(*steps.front());
    if (steps.size() == 1 || steps[1]->operation != syntax::TokenKind::plus)
      return text.finish().value();
    steps = steps.subspan(1);
    auto next = run(*steps.front()->right);
    if (!next) return next;
    right = *std::move(next);
  }
  const Value joined = text.finish().value();
  return budget_.is_spent() ? refuse(*steps.front()) : apply(joined, *steps.front(), right);
}

Evaluated<Value> Evaluator::operator()(const syntax::BinaryExpression& node) {
  using syntax::TokenKind;
  const auto chain = syntax::chain_of(node);
  const uint64_t before = budget_.bytes();
  budget_.take_steps(chain.size() / 8);
  auto left = run(*chain.front()->left);
  for (Steps steps = chain; left && !steps.empty(); steps = steps.subspan(1)) {
    const syntax::BinaryExpression& step = *steps.front();
    const bool is_decided =
        left->is_boolean() &&
        step.operation == (left->as_boolean() ? TokenKind::logical_or : TokenKind::logical_and);
    // A constant operand is evaluated even after a short circuit, so that its errors show.
    if (is_decided && has_name(*step.right, budget_)) continue;
    auto right = run(*step.right);
    if (!right) return right;
    left = step.operation == TokenKind::plus && left->is_string()
               ? join_texts(*left, *std::move(right), steps)
               : apply(*left, step, *right);
    if (left) budget_.release_down_to(before + unshared_size(*left).bytes);
  }
  return left;
}

// Null is refused as a condition, because it mostly comes from a misspelt key.
Evaluated<bool> Evaluator::run_condition(const Expression& node) {
  const auto value = run(node);
  if (!value) return std::unexpected(value.error());
  if (value->is_boolean()) return value->as_boolean();
  return fail_in(node.span(),
                 fmt::format("a condition should be bool, got {}", name_of(value->type())));
}

// The message doesn't quote a key, since it may come from the environment.
Evaluated<std::string> Evaluator::run_key(const Expression& node, size_t index, KeyPlaces& seen) {
  const auto value = run(node);
  if (!value) return std::unexpected(value.error());
  if (value->is_null()) return fail_in(node.span(), "a key should be string, got null");
  if (!budget_.take_bytes(unshared_size(*value).bytes)) return refuse(node);
  auto key = to_text(*value);
  if (!key) return fail_at(node, key.error());
  const auto [first, is_new] = seen.try_emplace(*key, index);
  if (is_new) return *std::move(key);
  return fail_in(node.span(), fmt::format("the loop makes the same key for the elements {} and {}",
                                          first->second, index));
}

Evaluated<Value> Evaluator::operator()(const syntax::LoopExpression& node) {
  auto collection = run(*node.collection);
  if (!collection) return collection;
  const auto elements = Elements::of(*collection);
  if (!elements) return fail_at(*node.collection, elements.error());
  LoopScope scope(node, *elements, evaluation_.scope, budget_);
  const Evaluation inside{scope, evaluation_.file, budget_, evaluation_.quoting};
  Evaluator body(inside, is_fatal_);
  ListBuilder list(budget_);
  ObjectBuilder object(budget_);
  KeyPlaces keys;
  uint64_t member_bytes = 0;
  for (size_t i = 0; i < elements->size(); ++i) {
    scope.move_to(i);
    if (node.condition != nullptr) {
      const auto holds = body.run_condition(*node.condition);
      if (!holds) return std::unexpected(holds.error());
      if (!*holds) continue;
    }
    auto value = body.run(*node.value);
    if (!value) return value;
    if (node.key == nullptr) {
      if (!list.add(*std::move(value))) return refuse(node);
      continue;
    }
    const auto key = body.run_key(*node.key, i, keys);
    if (!key) return std::unexpected(key.error());
    member_bytes += unshared_size(*value).bytes;
    if (!budget_.require_size(member_bytes, 0) || !object.add(*key, *std::move(value)))
      return refuse(node);
  }
  return (node.key == nullptr ? list.finish() : object.finish()).value();
}

}  // namespace

Evaluated<Value> evaluate(const Expression& expression, const Evaluation& evaluation) {
  const ThreadBudget charged(&evaluation.budget);
  bool is_fatal = false;
  return Evaluator(evaluation, is_fatal).run(expression);
}

Evaluated<Value> literal_value(const syntax::LiteralExpression& literal) {
  switch (literal.literal_kind) {
    case syntax::TokenKind::number:
    case syntax::TokenKind::floating: {
      auto number = Number::parse_literal(literal.text);
      if (!number) return std::unexpected(EvaluationError::whole(number.error().message()));
      return Value::number(*number);
    }
    case syntax::TokenKind::string: {
      auto text = syntax::unquote(literal.text);
      if (!text) return std::unexpected(EvaluationError::whole("invalid string literal"));
      return Value::string(*std::move(text));
    }
    case syntax::TokenKind::boolean:
      return Value::boolean(literal.text == "true");
    default:
      return Value();
  }
}

}  // namespace alloy
