// A file that is replaced as a whole: a line with its kind and a checksum, then the
// content. All functions block.
#pragma once

#include <string>
#include <string_view>

#include "base/error.h"

namespace alloy {

struct CheckedFile {
  std::string path;
  std::string_view kind;  // A constant text with the version of the format, such as "totals 1".

  // Returns an empty text if there is no file.
  Result<std::string> read() const;
  // Replaces the file in one step. If that fails, or the content is empty, the file is removed.
  Result<> write(std::string content) const;
  // Returns the error for content that the caller can't read.
  std::unexpected<Error> damaged() const;
};

}  // namespace alloy
