// `alloy plan`: asks a running program what a reload with these files would do.
#include <map>

#include <fmt/format.h>

#include "app/commands/commands.h"
#include "app/plan/plan_api.h"
#include "app/plan/program_client.h"

namespace alloy::app {
namespace {

std::string argument_line(const JsonNode& argument) {
  const std::string_view name = argument["name"].text();
  const std::string_view before = argument["before"].text();
  const std::string_view after = argument["after"].text();
  if (before.empty()) return fmt::format("    + {} = {}\n", name, after);
  if (after.empty()) return fmt::format("    - {} = {}\n", name, before);
  if (before == after) return fmt::format("    ~ {} = {} (another value)\n", name, after);
  return fmt::format("    ~ {} = {} -> {}\n", name, before, after);
}

std::string plan_text(const JsonNode& plan) {
  std::string text;
  std::map<std::string_view, size_t> counts;
  for (const JsonNode change : plan["changes"].elements()) {
    const std::string_view reason = change["reason"].text();
    ++counts[change["action"].text()];
    text += fmt::format("{} {}{}{}\n", change["action"].text(), change["id"].text(),
                        reason.empty() ? "" : ": ", reason);
    for (const JsonNode argument : change["arguments"].elements()) text += argument_line(argument);
  }
  if (text.empty()) return "No changes.\n";
  text += fmt::format("\n{} to add, {} to change, {} to restart, {} to remove.\n", counts["add"],
                      counts["change"], counts["restart"], counts["remove"]);
  for (const JsonNode data : plan["waiting"].elements()) {
    text += fmt::format("Data waits in {} ({} items): {}.\n", data["id"].text(),
                        data["items"].integer(), data["fate"].text());
  }
  return text;
}

Result<int> print_plan(const plan::ProgramClient& program, const Invocation& call) {
  TRY(const runtime::ConfigSource files, runtime::read_config(call.arguments[0]));
  pages::JsonWriter json;
  json.open('{').key("files").open('[');
  for (const syntax::SourcePointer& file : files.files)
    json.open('{').key("name").text(file->name).key("text").text(file->text).close('}');
  TRY(const JsonDocument answer, program.post(plan::plan_path, std::move(json.close(']'))));
  if (!answer.root()["changes"].is_array()) return fail("the program has sent no plan");
  const std::string text = plan_text(answer.root());
  TRY(answer.check());
  call.console.out(text);
  if (!program.omits_proof && !answer.root()["prepared"].boolean()) {
    call.console.err(
        "Only the texts were compared, so the reload may still fail. To try it, run this on the\n"
        "program's machine, as its user or as root.\n");
  }
  return 0;
}

}  // namespace

Command plan_command() {
  auto o = std::make_shared<plan::ProgramClient>("http://127.0.0.1:12345");
  FlagSet flags = o->flags();
  flags.add(
      {"text-only", &o->omits_proof, "Compare the texts, without reading files or asking servers"});
  return {.use = "plan [flags] path",
          .summary = "Show what a reload with these files would do",
          .description =
              "Asks a running program what it would add, change, restart and remove if it loaded\n"
              "this file or directory, and which waiting data that concerns. Nothing is changed.",
          .flags = std::move(flags),
          .arguments = {1, 1},
          .run = [o](const Invocation& call) { return print_plan(*o, call); }};
}

}  // namespace alloy::app
