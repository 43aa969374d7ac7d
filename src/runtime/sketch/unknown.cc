#include "runtime/sketch/unknown.h"

#include "runtime/sketch/value_text.h"
#include "text/digest.h"
#include "values/references.h"
#include "values/value_size.h"

namespace alloy::runtime {
namespace {

// Notices the use of an unknown name, which `try` or a list would otherwise hide.
struct WatchedScope final : Scope {
  explicit WatchedScope(const SearchableScope& watched) : scope(watched) {}

  Found resolve(Path path) const override {
    Found found = scope.resolve(path);
    const bool is_export = found.names == 0 && scope.knows(path);
    const bool may_hold_unknown = found.names == 1 && path.front() == "argument";
    if (!is_export && !may_hold_unknown && !found.value.is_function() &&
        path.front() != "module_path")
      return found;
    has_met_unknown = true;
    return {unknown_value(), path.size()};
  }

  const SearchableScope& scope;
  mutable bool has_met_unknown = false;
};

}  // namespace

Value unknown_value() { return Value::function(std::make_shared<Unknown>()); }

const Unknown* as_unknown(const Value& value) {
  return value.is_function() ? dynamic_cast<const Unknown*>(value.as_function().get()) : nullptr;
}

bool uses_environment(const Value& value) {
  if (const Unknown* const unknown = as_unknown(value)) return unknown->uses_environment;
  for (size_t i = 0; value.is_array() && i < value.as_array()->size(); ++i)
    if (uses_environment(value.as_array()->at(i))) return true;
  if (const ObjectPointer object = value.to_object())
    for (const auto& [key, member] : object->members())
      if (uses_environment(member)) return true;
  return false;
}

Value value_or_unknown(const syntax::Expression& expression, const BlockContext& context) {
  EvaluationBudget& budget = *context.budget;
  const WatchedScope scope(*context.scope);
  const uint64_t bytes_before = budget.bytes();
  const auto value = evaluate(expression, {scope, "", budget});
  budget.release_down_to(bytes_before);
  // The value is charged to the budget, because it is also kept as a text.
  if (value && !scope.has_met_unknown && !value->is_function() &&
      budget.take_bytes(unshared_size(*value).bytes))
    return *value;
  // Each use of an expression is charged by its length, also when a module repeats it.
  if (!budget.take_steps(expression.end.offset - expression.start.offset + 1))
    return unknown_value();
  auto unknown = std::make_shared<Unknown>();
  std::string meaning = spelling_of(expression, *context.file, Strings::shown);
  for (const Reference& reference : references(expression)) {
    std::vector<std::string_view> path;
    for (const syntax::Identifier& name : reference.names) path.push_back(name.name);
    const Value used = context.scope->resolve(path).value;
    if (!budget.take_steps(1 + unshared_size(used).bytes / 64)) break;
    meaning += sha256_hex(text_of(used, Strings::meaning));
    unknown->uses_environment |=
        path.front() == "sys" || path.front() == "env" || uses_environment(used);
  }
  unknown->meaning = sha256_hex(meaning);
  unknown->spelling = spelling_of(expression, *context.file, Strings::masked);
  return Value::function(std::move(unknown));
}

}  // namespace alloy::runtime
