// Gives a path to a text, for libraries that read some settings only from files. Nothing is
// written to a disk, and programs that we start don't inherit it.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "base/error.h"

namespace alloy {

class FileInMemory {
 public:
  static Result<std::unique_ptr<FileInMemory>> create(std::string_view text);
  ~FileInMemory();
  FileInMemory(const FileInMemory&) = delete;
  FileInMemory& operator=(const FileInMemory&) = delete;

  // The path is valid for as long as this object lives.
  std::string path() const { return "/proc/self/fd/" + std::to_string(descriptor_); }

 private:
  explicit FileInMemory(int descriptor) : descriptor_(descriptor) {}

  const int descriptor_;
};

}  // namespace alloy
