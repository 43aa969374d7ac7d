#include "app/commands/commands.h"

#include <fmt/format.h>

#include "app/version.h"

namespace alloy::app {

Command root_command(std::string program) {
  if (program == "otelcol") {
    Command collector = otel_command(program);
    add_built_in_commands(collector);
    return collector;
  }
  Command root = {
      .use = fmt::format("{} [global options] <subcommand>", program),
      .summary = "Grafana Alloy",
      .run = [](const Invocation& call) -> Result<int> {
        call.console.err(usage_text(call.root, call.path));
        return 0;
      },
      .subcommands = {convert_command(), eval_command(), fmt_command(), graphql_command(),
                      lock_command(), lsp_command(), otel_command("otel"), plan_command(),
                      run_command(), test_command(), tools_command(), validate_command()},
      .version = version_text(program),
  };
  root.usage_on_error = true;
  add_built_in_commands(root);
  return root;
}

}  // namespace alloy::app
