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
  int64_t changed_ns = 0;  // The same, but this clock can't be set back.
  int64_t born_ns = 0;  // When the inode was made; when it was changed last, if that isn't known.
  bool is_birth_known = false;
  uint64_t links = 0;
  bool is_regular = false;
  bool is_directory = false;
};

// Errors as those of Error::from_errno(). Both block.
Result<FileInfo> inspect(const std::string& path);
Result<FileInfo> inspect(int descriptor);

// The time that a local file system would give to a file now: what happens after this was read gets
// no earlier one.
int64_t file_time_now();
// Tells whether a process has the file open for writing. Returns nothing if this can't be
// determined, for example because the file belongs to another user.
std::optional<bool> has_writer(int descriptor);
// Tells whether other machines may write to the file without the local kernel noticing.
bool is_remote(int descriptor);

// Returns the descriptor of a new file that goes away with it, or -1 if the file system has none.
int open_nameless_file(const std::string& folder);

}  // namespace alloy
