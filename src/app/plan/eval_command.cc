// `alloy eval`: prints the value of an expression, by itself or in a running program.
#include "app/commands/commands.h"
#include "app/plan/eval_api.h"
#include "app/plan/program_client.h"

namespace alloy::app {
namespace {

struct EvalOptions {
  plan::ProgramClient program;
  std::string module;
};

Result<std::string> value_of_expression(const EvalOptions& options, std::string_view expression) {
  if (options.program.endpoint.empty()) {
    if (!options.module.empty()) return fail("--module needs --endpoint", ErrorKind::invalid);
    EvaluationBudget budget(plan::plan_rules.limits);
    return plan::evaluate_to_text(expression, Variables(), budget);
  }
  pages::JsonWriter json;
  json.open('{').key("expression").text(expression).key("module").text(options.module);
  TRY(const JsonDocument answer, options.program.post(plan::eval_path, std::move(json)));
  if (!answer.root()["value"].is_text()) return fail("the program has sent no value");
  return std::string(answer.root()["value"].text());
}

}  // namespace

Command eval_command() {
  auto o = std::make_shared<EvalOptions>();
  FlagSet flags = o->program.flags();
  flags.add({"module", &o->module, "Id of the custom component in which to evaluate"});
  return {.use = "eval [flags] expression",
          .summary = "Print the value of an expression",
          .description =
              "Evaluates an expression of the configuration language. With --endpoint, a running\n"
              "program does that, with its environment, local values and exports.",
          .flags = std::move(flags),
          .arguments = {1, 1},
          .run = [o](const Invocation& call) -> Result<int> {
            TRY(const std::string value, value_of_expression(*o, call.arguments[0]));
            call.console.out(value + "\n");
            return 0;
          }};
}

}  // namespace alloy::app
