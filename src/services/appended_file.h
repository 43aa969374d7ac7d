// Appends to a file that only the program's user can read, without waiting for the disk. The text
// then survives the end of the process, but not a loss of power.
#pragma once

#include <filesystem>
#include <unistd.h>

#include "base/system/open_output.h"
#include "base/system/private_storage.h"

namespace alloy {

inline Result<> append_to_file(const std::string& path, std::string_view text) {
  constexpr mode_t permissions = 0600;
  int file = open_output(path, 0, permissions);
  if (file < 0 && make_private_folder(std::filesystem::path(path).parent_path()))
    file = open_output(path, 0, permissions);
  if (file < 0) return std::unexpected(Error::from_errno("open " + path));
  ssize_t size = 1;
  while (!text.empty() && (size = ::write(file, text.data(), text.size())) > 0)
    text.remove_prefix(static_cast<size_t>(size));
  Result<> written;
  if (!text.empty()) written = std::unexpected(Error::from_errno("write " + path));
  ::close(file);
  return written;
}

}  // namespace alloy
