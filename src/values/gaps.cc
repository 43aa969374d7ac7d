#include "values/gaps.h"

#include <vector>

#include "values/secret.h"
#include "values/value_size.h"

namespace alloy {

std::shared_ptr<const Definition> find_definition(const Scope& scope,
                                                  std::span<const std::string_view> path) {
  std::vector<std::string_view> asked = {definitions_name};
  asked.insert(asked.end(), path.begin(), path.end());
  const Value found = scope.resolve(asked).value;
  if (!found.is_capsule()) return nullptr;
  return std::dynamic_pointer_cast<const Definition>(found.as_capsule());
}

bool visit_with_filled_gaps(const syntax::Expression& expression, const Evaluation& evaluation,
                            const std::function<void(const Value&)>& visit) {
  // This check has its own budget, so that it can't exhaust the block's and make the load fail.
  EvaluationBudget budget({.steps = 5'000'000, .bytes = 64 << 20});
  for (size_t gap = 0;; ++gap) {
    const GapFilling filling(gap);
    const auto value = evaluate(expression, {evaluation.scope, evaluation.file, budget});
    if (budget.is_spent()) return false;
    if (!filling.has_filled()) return true;
    if (value && take_reading(budget, *value)) visit(*value);
  }
}

void GapFilling::fill_if_due(const syntax::Expression& part, Value& value) {
  const SecretText* const secret = value.secret();
  const bool is_empty =
      secret != nullptr ? secret->text().empty() : value.is_string() && value.as_string().empty();
  if (is_empty && part.kind != syntax::ExpressionKind::literal && seen_++ == gap_)
    value = Value::string(gap_filler);
}

}  // namespace alloy
