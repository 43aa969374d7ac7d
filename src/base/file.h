// Reading files whole, and noticing that they change.
#pragma once

#include <cstddef>
#include <functional>
#include <string>
#include <string_view>

#include "base/error.h"
#include "base/task.h"

namespace alloy {

// Files that are configuration, credentials or the like are never this large.
inline constexpr size_t file_bytes_max = size_t{256} << 20;

// Returns the whole content, or refuses a file above `bytes_max`. It blocks, so use run_blocking()
// except in main and tests. Errors read like "open x: no such file or directory" (not_found).
Result<std::string> read_file(const std::string& path, size_t bytes_max);
// Reads a file of up to `file_bytes_max`, or less under a small memory limit.
Result<std::string> read_file(const std::string& path);

// Calls `on_change` with the name of each entry of a directory that is created, changed, renamed or
// removed, until it is asked to stop. It is called on the caller's strand, with "" if the name is
// unknown, and once when the watch begins. Returns an error if the directory can't be watched.
Task<Result<>> watch_directory(std::string directory,
                               std::function<void(std::string_view name)> on_change,
                               StopToken stop);

}  // namespace alloy
