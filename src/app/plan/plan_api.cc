#include "app/plan/plan_api.h"

#include "app/output/masked_source.h"
#include "app/plan/eval_api.h"
#include "app/plan/owner_proof.h"
#include "app/plan/plan.h"
#include "component/components_within.h"
#include "component/switched_off.h"
#include "services/pages/api_answers.h"
#include "services/pages/flow_counts.h"
#include "text/json_document.h"

namespace alloy::app::plan {
namespace {

std::unexpected<Error> too_much_work(std::string_view reason) {
  return fail(fmt::format("the configuration is too much work for a plan: {}", reason),
              ErrorKind::invalid);
}

Result<> sketch_into(Settings& settings, const std::vector<syntax::SourcePointer>& files,
                     const PlanContext& context, EvaluationBudget& budget) {
  runtime::Sketch sketch(budget, [&](const runtime::SketchedBlock& block) {
    add_settings(block, context.find_schema, settings);
  });
  return sketch.load(context.controller->options(), files);
}

Running find_running(const PlanContext& context) {
  const runtime::Controller& controller = *context.controller;
  Running running;
  for (const ComponentInfo& info : components_within(controller, ""))
    running[info.global_id()].has_ended = has_given_up(info.health);
  for (auto& [id, component] : running) component.reader_keys = context.stored.reader_keys_in(id);
  pages::FlowSink sink;
  controller.collect_component_metrics(sink);
  for (const auto& [id, flows] : sink.take()) {
    for (const pages::Flow& flow : flows)
      if (flow.part == pages::Part::waiting && flow.total > 0)
        running[id].waiting_items += static_cast<uint64_t>(flow.total);
  }
  return running;
}

net::ServerResponse json_of(const Plan& plan) {
  pages::JsonWriter json;
  json.open('{').key("prepared").flag(plan.is_prepared).key("changes").open('[');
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
  return pages::json_answer(json);
}

Task<> prepare_into(runtime::Controller* controller, runtime::ConfigSource next, StopToken stop,
                    Result<runtime::ReloadEffects>* result) {
  auto effects = co_await controller->plan(std::move(next.files), std::move(stop));
  if (effects) {
    *result = *std::move(effects);
    co_return;
  }
  const runtime::LoadFailure& failure = effects.error();
  *result = fail("the reload would fail:\n" +
                 (failure.diagnostics.empty() ? failure.message : failure.diagnostics.to_string()));
}

Result<net::ServerResponse> plan_for(pages::ClientEvaluations::Text text, Asker asker,
                                     const PlanContext& context, EvaluationBudget& budget) {
  TRY(const auto document, JsonDocument::parse(text.body));
  if (!document.root()["files"].is_array()) return fail("the request needs a list of files");
  runtime::ConfigSource next;
  for (const JsonNode file : document.root()["files"].elements())
    next.files.push_back(
        syntax::make_source(std::string(file["name"].text()), std::string(file["text"].text())));
  TRY(document.check());
  // Each mistake has a copy of its file's name.
  constexpr size_t name_bytes_max = 1024;
  for (const syntax::SourcePointer& file : next.files)
    if (file->name.size() > name_bytes_max) return fail("the name of a file is longer than 1 KiB");
  if (context.convert && next.files.size() == 1) {
    // A conversion may read the environment, and has a budget of its own.
    if (asker != Asker::owner)
      return fail(
          "with --config.format, run this on the program's machine, as its user or as root");
    TRY(next, context.convert(*next.files.front()));
  }
  syntax::Diagnostics errors;
  runtime::ValidateOptions validation = context.validation;
  validation.hides_machine = true;
  for (const syntax::Diagnostic& found : runtime::validate(next, validation, budget))
    if (found.severity == syntax::Severity::error) errors.add(found);
  if (budget.is_spent()) return too_much_work(budget.refusal());
  if (!errors.empty()) {
    return fail("the configuration has mistakes:\n" +
                render_masked(errors, next.files, context.find_schema, syntax::Colour::off));
  }
  runtime::Controller& controller = *context.controller;
  // A converted text has the values of variables, so both sides need them. The answer is masked.
  const bool is_converted = context.convert && asker == Asker::owner;
  const auto in_force = masked(is_converted ? nullptr : context.references, controller.sources());
  for (const syntax::SourcePointer& source : in_force) budget.allow_for_input(source->text.size());
  Settings before;
  Settings after;
  // Errors in the running configuration are ignored, since the new one may fix a failing module.
  (void)sketch_into(before, in_force, context, budget);
  const Result<> sketched = sketch_into(after, next.files, context, budget);
  if (budget.is_spent()) return too_much_work(budget.refusal());
  if (!sketched && sketched.error().kind() == ErrorKind::full)
    return too_much_work(sketched.error().message());
  // For the instance's owner, the reload's preparation reports these mistakes instead.
  if (asker != Asker::owner && !sketched)
    return fail("the configuration has mistakes:\n" + sketched.error().message());
  if (asker != Asker::owner)
    return json_of(make_plan(before, after, find_running(context), nullptr));
  Result<runtime::ReloadEffects> prepared;
  context.executor.run(prepare_into(&controller, std::move(next), text.stop, &prepared));
  TRY(const runtime::ReloadEffects effects, std::move(prepared));
  return json_of(make_plan(before, after, find_running(context), &effects));
}

}  // namespace

net::Handler owner_handler(const PlanContext& context, const pages::ClientEvaluations& evaluations,
                           OwnerWork work) {
  const auto answer = [context, work](pages::ClientEvaluations::Text text,
                                      EvaluationBudget& budget) -> Result<net::ServerResponse> {
    if (!is_from_owner(context.storage_path, text.body))
      return work(text, Asker::anybody, context, budget);
    TRY(const auto request, JsonDocument::parse(text.body));
    Result<net::ServerResponse> result = work(text, Asker::owner, context, budget);
    if (!request.root()[answer_in_folder_key].boolean()) return result;
    if (text.stop.stop_requested()) return fail("the evaluation was stopped");
    if (result && budget.is_spent()) return fail(budget.refusal());
    if (!result) result = pages::error_answer(400, result.error().message());
    TRY(leave_answer(context.storage_path, text.body,
                     masked(context.references, std::move(result->body))));
    return pages::error_answer(202, "the answer is in the program's storage folder");
  };
  return evaluations.handler(plan_rules, answer);
}

void add_routes(HttpRouter& router, const pages::ClientEvaluations& evaluations,
                const PlanContext& context) {
  add_eval_route(router, context, evaluations);
  add_proof_route(router, context.storage_path);
  router.add(std::string(plan_path), owner_handler(context, evaluations, plan_for), {"POST"});
}

}  // namespace alloy::app::plan
