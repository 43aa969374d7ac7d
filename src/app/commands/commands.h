// The commands of the program.
#pragma once

#include <string>

#include "app/commands/command.h"

namespace alloy::app {

// Returns the tree of all commands. `program` is the last part of argv[0].
Command root_command(std::string program);

Command run_command();
Command validate_command();
Command convert_command();
Command eval_command();
Command fmt_command();
Command graphql_command();
Command lock_command();
Command lsp_command();
// `name` is "otel", or that of the program if it stands in for a Collector.
Command otel_command(const std::string& name);
Command plan_command();
Command test_command();
Command tools_command();
Command storage_command();

}  // namespace alloy::app
