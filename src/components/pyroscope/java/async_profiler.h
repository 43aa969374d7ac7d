// async-profiler (github.com/async-profiler/async-profiler): where the user has it, and how it gets
// into a process.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"

namespace alloy::pyroscope::java {

class AsyncProfiler {
 public:
  // `folder` is an unpacked release, with lib/libasyncProfiler.so.
  static Result<AsyncProfiler> open(const std::string& folder);
  // Finds the library beside the asprof in PATH, or in the usual library folders.
  static Result<AsyncProfiler> find();

  // Has the process load the library, which does what `options` say (its "agent arguments").
  // Blocks. `folder` is one of the process where both can write. Returns what the library has
  // logged meanwhile.
  Result<std::string> command(int pid, const std::string& folder, const std::string& options) const;

 private:
  explicit AsyncProfiler(std::string library) : library_(std::move(library)) {}
  Result<std::string> copy_into(int pid, const std::string& folder) const;

  std::string library_;
};

// The options that the launcher of async-profiler makes of its command line: {"-e", "cpu",
// "--live"} becomes "event=cpu,live".
std::string agent_options(const std::vector<std::string>& command_line);

}  // namespace alloy::pyroscope::java
