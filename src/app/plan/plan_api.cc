#include "app/plan/plan_api.h"

#include <boost/asio/strand.hpp>

#include "app/pages/trial_scope.h"
#include "app/plan/plan.h"
#include "services/pages/api_answers.h"
#include "services/pages/flow_counts.h"
#include "syntax/parts.h"
#include "text/json_document.h"
#include "values/references.h"

namespace alloy::app::plan {
namespace {

constexpr size_t plan_request_bytes_max = 8 << 20;

// Validation has no budget for a whole text, so it leaves out loops, and whatever the pages hide.
bool is_harmless(const syntax::Expression& expression) {
  for (std::vector open = {&expression}; !open.empty();) {
    const syntax::Expression* const part = open.back();
    open.pop_back();
    if (syntax::as<syntax::LoopExpression>(*part) != nullptr) return false;
    std::ranges::copy(syntax::parts_of(*part), std::back_inserter(open));
  }
  return std::ranges::none_of(references(expression), [](const Reference& reference) {
    std::vector<std::string_view> path;
    for (const syntax::Identifier& name : reference.names) path.push_back(name.name);
    return TrialScope().resolve(path).value.is_function();
  });
}

void add_running(const runtime::Controller& controller, const std::string& module_id,
                 Running& running) {
  const auto components = controller.list_components(module_id);
  if (!components) return;
  for (const ComponentInfo& info : *components) {
    running[info.global_id()].has_ended = info.health.state == HealthState::exited;
    for (const std::string& inner : info.created_module_ids)
      add_running(controller, inner, running);
  }
}

Running find_running(const runtime::Controller& controller) {
  Running running;
  add_running(controller, "", running);
  pages::FlowSink sink;
  controller.collect_component_metrics(sink);
  for (const auto& [id, flows] : sink.take()) {
    for (const pages::Flow& flow : flows)
      if (flow.part == pages::Part::waiting && flow.total > 0)
        running[id].waiting_items += static_cast<uint64_t>(flow.total);
  }
  return running;
}

std::string json_of(const Plan& plan) {
  pages::JsonWriter json;
  json.open('{').key("changes").open('[');
  for (const Change& change : plan.changes) {
    json.open('{').key("action").text(change.action).key("id").text(change.id);
    json.key("reason").text(change.reason).key("arguments").open('[');
    for (const ChangedArgument& argument : change.arguments) {
      json.open('{').key("name").text(argument.path).key("before").text(argument.before);
      json.key("after").text(argument.after).close('}');
    }
    json.close(']').close('}');
  }
  json.close(']').key("waiting").open('[');
  for (const DataAtRisk& data : plan.data_at_risk) {
    json.open('{').key("id").text(data.id).key("items").count(data.waiting_items);
    json.key("fate").text(data.fate).close('}');
  }
  json.close(']').close('}');
  return json.take();
}

Result<std::string> plan_for(std::string_view body, const PlanContext& context) {
  TRY(const auto document, JsonDocument::parse(body));
  if (!document.root()["files"].is_array()) return fail("the request needs a list of files");
  runtime::ConfigSource next;
  for (const JsonNode file : document.root()["files"].elements())
    next.files.push_back(
        syntax::make_source(std::string(file["name"].text()), std::string(file["text"].text())));
  TRY(document.check());
  syntax::Diagnostics errors;
  runtime::ValidateOptions validation = context.validation;
  validation.may_evaluate = is_harmless;
  for (const syntax::Diagnostic& found : runtime::validate(next, validation))
    if (found.severity == syntax::Severity::error) errors.add(found);
  if (!errors.empty())
    return fail("the configuration has mistakes:\n" +
                syntax::render(errors, next.files, syntax::Colour::off));
  const runtime::Controller& controller = *context.controller();
  TRY(const Outline before, make_outline(controller.sources(), context.find_schema));
  TRY(const Outline after, make_outline(next.files, context.find_schema));
  return json_of(make_plan(before, after, find_running(controller)));
}

Task<net::ServerResponse> answer_with_plan(std::shared_ptr<const PlanContext> context,
                                           AnyExecutor blocking, net::ServerRequest request) {
  const auto body = co_await request.body->read_all(plan_request_bytes_max);
  if (!body) co_return pages::error_answer(400, body.error().message());
  const auto plan = co_await run_blocking(blocking, [&] { return plan_for(*body, *context); });
  if (!plan) co_return pages::error_answer(400, plan.error().message());
  pages::JsonWriter json;
  json.raw(*plan);
  co_return pages::json_answer(json);
}

}  // namespace

void add_plan_route(HttpRouter& router, PlanContext context, const AnyExecutor& blocking) {
  // Plans take turns, so that their limits also hold for many clients together.
  router.add(std::string(plan_path),
             [shared = std::make_shared<const PlanContext>(std::move(context)),
              turns = AnyExecutor(boost::asio::make_strand(blocking))](net::ServerRequest request) {
               return answer_with_plan(shared, turns, std::move(request));
             },
             {"POST"});
}

}  // namespace alloy::app::plan
