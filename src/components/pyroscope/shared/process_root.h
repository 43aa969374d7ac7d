// Opens files inside the root folder of another process, which chooses what its names lead to.
// Links are not followed: they would lead to files of this machine. Everything blocks.
#pragma once

#include <string>
#include <string_view>
#include <sys/stat.h>
#include <unistd.h>
#include <utility>

#include "base/error.h"

namespace alloy::pyroscope {

class FileHandle {
 public:
  explicit FileHandle(int descriptor) : descriptor_(descriptor) {}
  ~FileHandle() {
    if (descriptor_ >= 0) ::close(descriptor_);
  }
  FileHandle(FileHandle&& other) noexcept : descriptor_(std::exchange(other.descriptor_, -1)) {}
  FileHandle& operator=(FileHandle&& other) noexcept {
    std::swap(descriptor_, other.descriptor_);
    return *this;
  }
  // This path leads to the open file itself, whatever has become of its name.
  std::string path() const { return "/proc/self/fd/" + std::to_string(descriptor_); }
  int get() const { return descriptor_; }
  explicit operator bool() const { return descriptor_ >= 0; }

 private:
  int descriptor_;
};

std::string root_of(int pid);

// Opens the folder that a file is in, only as a place.
Result<FileHandle> open_folder_of(int pid, std::string_view path);

// Opens a file only as a place, which neither waits for a pipe nor touches a device. It fails
// unless the file is of this kind, such as S_IFREG.
Result<FileHandle> find_file_of(int pid, std::string_view path, mode_t kind);

}  // namespace alloy::pyroscope
