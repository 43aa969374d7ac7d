// Opens a path that a user has named for output. The path may be a named pipe, where a plain open()
// would wait for a reader and so block loading and shutdown.
#pragma once

#include <cerrno>
#include <fcntl.h>
#include <string>

namespace alloy {

// Both functions return the descriptor, or -1 with errno, which is ENXIO for a pipe without reader.
inline int open_output(const std::string& path, int flags, mode_t permissions) {
  const int all = O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC | flags;
  const int file = ::open(path.c_str(), all | O_NONBLOCK, permissions);
  if (file >= 0) ::fcntl(file, F_SETFL, all);
  return file;
}

// Opens a log file or pipe. A pipe buffers lines until a reader opens it, or else loses them.
inline int open_log_output(const std::string& path, mode_t permissions) {
  const int file = open_output(path, 0, permissions);
  return file >= 0 || errno != ENXIO ? file : ::open(path.c_str(), O_RDWR | O_CLOEXEC);
}

}  // namespace alloy
