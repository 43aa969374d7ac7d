// The files of a process that may have a file system of its own, by the paths that it has there.
// Links are not followed: they would lead to files of this machine. Everything blocks.
#pragma once

#include <string>
#include <string_view>

#include "components/pyroscope/shared/process_root.h"

namespace alloy::pyroscope::java {

// Returns when the process was started, in ticks since the system was; 0 if there is none. Another
// process that gets the id later has another time.
uint64_t start_time_of(int pid);

// Writes a program's file into a folder that only root may write to, creating the folder if needed.
Result<> write_program_of(int pid, const std::string& path, std::string_view content);
Result<std::string> read_file_of(int pid, const std::string& path, size_t bytes_max);
// Makes a new, empty file that belongs to the owner of the process, in place of any other.
Result<> create_file_of(int pid, const std::string& path);
void remove_file_of(int pid, const std::string& path);
// Tells whether the process has this file.
bool has_file_of(int pid, const std::string& path);

}  // namespace alloy::pyroscope::java
