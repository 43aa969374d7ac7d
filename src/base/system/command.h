// Runs another program and takes what it prints.
#pragma once

#include <map>
#include <string>

#include "base/duration.h"
#include "base/error.h"
#include "base/task.h"

namespace alloy {

struct Command {
  std::string line;                              // /bin/sh runs this command line.
  std::map<std::string, std::string> variables;  // Extra or overriding environment variables.
  Duration timeout = std::chrono::minutes(1);
  size_t output_bytes_max = size_t{1} << 20;
};

// Returns what the command printed. Fails with its error output if it exits with another status
// than 0. Everything that it started ends with the timeout or the stop. Blocks, so call it on a
// thread that may block.
Result<std::string> run_command(const Command& command, const StopToken& stop);

}  // namespace alloy
