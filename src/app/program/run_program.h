// `alloy run` once the command line is understood: builds every part of the program, runs the
// configuration until asked to stop, and takes everything down again.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "app/output/console.h"
#include "app/run_options.h"
#include "runtime/config_source.h"

namespace alloy::app {

// Work that ends by itself, for commands that need running components.
struct OneShotRun {
  runtime::ConfigSource source;   // Used instead of the configuration files.
  std::function<bool()> is_done;  // This callback is polled, and may block.
};

// Returns the exit status, or the error that ends the command. Handles the process's signals.
Result<int> run_program(const RunOptions& options, const std::string& config_path, Console& console,
                        const OneShotRun* one_shot_run = nullptr);

}  // namespace alloy::app
