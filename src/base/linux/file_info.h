// Facts about files that POSIX doesn't tell: when one was made, who writes to it, and where it is.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/error.h"

namespace alloy {

struct Inode {
  uint64_t device = 0;
  uint64_t number = 0;

  friend bool operator==(const Inode&, const Inode&) = default;
};

struct FileInfo {
  Inode inode;
  int64_t size = 0;
  int64_t modified_ns = 0;
  int64_t changed_ns = 0;  // This is the ctime, which unlike the mtime can't be set back.
  int64_t born_ns = 0;     // The creation time, or the modification time if that isn't known.
  bool is_birth_known = false;
  uint64_t links = 0;
  bool is_regular = false;
  bool is_directory = false;
};

// Both functions block, and return errors made by Error::from_errno().
Result<FileInfo> inspect(const std::string& path);
Result<FileInfo> inspect(int descriptor);

// Returns the timestamp that a local file system would give to a file now. Later changes to files
// get no earlier timestamp.
int64_t file_time_now();
// Tells whether a process has the file open for writing. Returns nothing if this can't be
// determined, for example because the file belongs to another user.
std::optional<bool> has_writer(int descriptor);
// Tells whether the path is a regular file that is known to be open for writing.
bool is_being_written(const std::string& path);
// Tells whether other machines may write to the file without the local kernel noticing.
bool is_remote(int descriptor);

// Opens a temporary file that is deleted on close. Returns -1 if the file system can't do that.
int open_nameless_file(const std::string& folder);

}  // namespace alloy
