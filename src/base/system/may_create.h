// Tells whether a file or folder could be made, without making it.
#pragma once

#include <cerrno>
#include <filesystem>
#include <system_error>
#include <unistd.h>

namespace alloy {

inline std::error_code why_not_writable(const std::filesystem::path& path) {
  return {::access(path.c_str(), W_OK) == 0 ? 0 : errno, std::generic_category()};
}

// Returns why the folder could not be created. Its parent folders may be missing too.
inline std::error_code why_no_folder(std::filesystem::path folder) {
  std::error_code error;
  if (std::filesystem::is_directory(folder, error)) return {};
  folder = std::filesystem::absolute(folder, error);
  // A dangling link counts as existing, since it blocks creating the folder.
  while (!exists(std::filesystem::symlink_status(folder, error)) && folder.has_relative_path())
    folder = folder.parent_path();
  return why_not_writable(folder / ".");
}

// Returns why the file could not be written. Its folder must exist.
inline std::error_code why_no_file(const std::filesystem::path& file) {
  std::error_code error;
  if (std::filesystem::is_directory(file, error))
    return std::make_error_code(std::errc::is_a_directory);
  if (std::filesystem::exists(file, error)) return why_not_writable(file);
  if (error) return error;  // The name is too long, or its links form a circle.
  const std::filesystem::path target = std::filesystem::read_symlink(file, error);
  return error ? why_not_writable(file.parent_path() / ".")
               : why_no_file(file.parent_path() / target);
}

}  // namespace alloy
