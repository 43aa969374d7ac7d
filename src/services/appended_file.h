// Appends to a file that only the program's user can read, without waiting for the disk. The text
// then survives the end of the process, but not a loss of power.
#pragma once

#include <filesystem>

#include "base/system/file_handle.h"
#include "base/system/open_output.h"
#include "base/system/private_storage.h"

namespace alloy {

inline Result<> append_to_file(const std::string& path, std::string_view text) {
  constexpr mode_t permissions = 0600;
  FileHandle file(open_output(path, 0, permissions));
  if (!file && make_private_folder(std::filesystem::path(path).parent_path()))
    file = FileHandle(open_output(path, 0, permissions));
  if (!file) return std::unexpected(Error::from_errno("open " + path));
  if (!write_all(file.get(), text)) return std::unexpected(Error::from_errno("write " + path));
  return {};
}

}  // namespace alloy
