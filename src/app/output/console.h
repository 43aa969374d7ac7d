// The output of a command: standard output and error, or a buffer in tests.
#pragma once

#include <functional>
#include <string>
#include <string_view>

namespace alloy::app {

struct Console {
  std::function<void(std::string_view)> out;
  std::function<void(std::string_view)> err;
  // Reads standard input to its end.
  std::function<std::string()> read_in;
  // Tells whether diagnostics are coloured. Standard output decides this, although they go to
  // standard error.
  bool colour = false;
};

// The process's own streams.
Console process_console();

}  // namespace alloy::app
