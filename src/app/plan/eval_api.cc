#include "app/plan/eval_api.h"

#include "runtime/graph/searchable_scope.h"
#include "runtime/nodes/node.h"
#include "runtime/sketch/value_text.h"
#include "services/pages/api_answers.h"
#include "syntax/parser.h"
#include "text/json_document.h"
#include "values/evaluate.h"
#include "values/references.h"
#include "values/value_size.h"

namespace alloy::app::plan {
namespace {

// Explains a reference to a block without a value, which the evaluator would call nonexistent.
// Returns an empty text if there is none.
std::string find_missing_value(const syntax::Expression& expression, const Scope& scope) {
  const auto* const nodes = dynamic_cast<const runtime::SearchableScope*>(&scope);
  if (nodes == nullptr) return "";
  for (const Reference& reference : references(expression)) {
    std::vector<std::string_view> path;
    for (const syntax::Identifier& each : reference.names) path.push_back(each.name);
    const runtime::Node* const node = nodes->node_at(path);
    if (node == nullptr || scope.resolve(path).names > 0) continue;
    if (const auto failure = node->failure.get())
      return fmt::format("{} has failed: {}", node->id(), failure->health.message);
    if (node->is_switched_off()) return fmt::format("{} is switched off", node->id());
  }
  return "";
}

Result<net::ServerResponse> eval_answer(pages::ClientEvaluations::Text text, Asker asker,
                                        const PlanContext& context, EvaluationBudget& budget) {
  if (asker != Asker::owner) {
    return pages::error_answer(403,
                               "an expression can read secrets, so run this on the program's "
                               "machine, as its user or as root");
  }
  TRY(const auto request, JsonDocument::parse(text.body));
  const std::string_view module = request.root()["module"].text();
  const std::string_view expression = request.root()["expression"].text();
  TRY(request.check());
  const auto scope = context.controller->scope_of(module);
  if (scope == nullptr) return fail(fmt::format("no module \"{}\" is running", module));
  TRY(const std::string value, evaluate_to_text(expression, *scope, budget));
  pages::JsonWriter json;
  json.open('{').key("value").text(value).close('}');
  return pages::json_answer(json);
}

}  // namespace

void add_eval_route(HttpRouter& router, const PlanContext& context,
                    const pages::ClientEvaluations& evaluations) {
  router.add(std::string(eval_path), owner_handler(context, evaluations, eval_answer), {"POST"});
}

Result<std::string> evaluate_to_text(std::string_view expression, const Scope& scope,
                                     EvaluationBudget& budget) {
  const auto parsed =
      syntax::parse_expression(syntax::make_source("expression", std::string(expression)));
  if (!parsed) return std::unexpected(parsed.error().to_error());
  const auto value = evaluate(*(*parsed)->expression(), {scope, (*parsed)->name(), budget});
  if (!value) {
    const std::string missing = find_missing_value(*(*parsed)->expression(), scope);
    return fail(missing.empty() ? value.error().to_string() : missing);
  }
  // Quoting can turn one byte into four.
  if (!budget.take_bytes(4 * unshared_size(*value).bytes)) return fail(budget.refusal());
  std::string text = runtime::text_of(*value, runtime::Strings::shown);
  if (budget.is_spent()) return fail(budget.refusal());
  return text;
}

}  // namespace alloy::app::plan
