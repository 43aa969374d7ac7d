// Runs a program beside this one. Its configuration is in memory, its log lines are passed on, and
// it ends with this program.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "base/task.h"

namespace alloy::beyla::ebpf {

struct Child {
  std::string program;                 // The path of the executable.
  std::vector<std::string> arguments;  // "{config}" is replaced by where the configuration is.
  std::string configuration;
  std::function<void(std::string_view line)> on_line;
  std::function<void(int pid)> on_start;
};

// Runs the program until it ends or the caller stops it, which gives it a few seconds. Returns how
// it ended if it wasn't stopped. Blocks. The calling thread must live as long, because the kernel
// ends the child with the thread that started it.
Result<> run_child(const Child& child, const StopToken& stop);

// Returns the path of a program in PATH, or "".
std::string find_program(std::string_view name);

}  // namespace alloy::beyla::ebpf
