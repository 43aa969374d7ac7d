#include "base/system/private_storage.h"

#include <cerrno>
#include <fcntl.h>
#include <filesystem>
#include <sys/stat.h>
#include <unistd.h>

#include "base/system/file_handle.h"

namespace alloy {
namespace {

constexpr mode_t folder_permissions = 0700;
constexpr mode_t file_permissions = 0600;
constexpr mode_t of_others = 0077;

Result<> make_folders(const std::filesystem::path& path) {
  if (::mkdir(path.c_str(), folder_permissions) == 0 || errno == EEXIST) return {};
  const bool lacks_parent = errno == ENOENT && path.has_relative_path() && path.has_parent_path();
  if (!lacks_parent) return std::unexpected(Error::from_errno("mkdir " + path.string()));
  TRY(make_folders(path.parent_path()));
  if (::mkdir(path.c_str(), folder_permissions) == 0 || errno == EEXIST) return {};
  return std::unexpected(Error::from_errno("mkdir " + path.string()));
}

Result<> write_file(const std::string& path, std::string_view content) {
  const FileHandle file(
      ::open(path.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, file_permissions));
  if (!file) return std::unexpected(Error::from_errno("open " + path));
  if (!write_all(file.get(), content) || ::fdatasync(file.get()) != 0)
    return std::unexpected(Error::from_errno("write " + path));
  return {};
}

}  // namespace

Result<> make_missing_folders(const std::string& path) {
  std::filesystem::path folder(path);
  if (!folder.has_filename()) folder = folder.parent_path();  // Drop a trailing slash.
  TRY(make_folders(folder));
  if (std::error_code failed; std::filesystem::is_directory(folder, failed)) return {};
  errno = ENOTDIR;
  return std::unexpected(Error::from_errno("mkdir " + folder.string()));
}

Result<> make_private_folder(const std::string& path) {
  TRY(make_missing_folders(path));
  struct stat info{};
  if (::stat(path.c_str(), &info) == 0 && (info.st_mode & of_others) != 0) {
    // Only the owner may change permissions. If the folder belongs to another user, that user has
    // decided who can read it.
    [[maybe_unused]] const int closed = ::chmod(path.c_str(), info.st_mode & ~of_others & ALLPERMS);
  }
  return {};
}

Result<> replace_private_file(const std::string& path, std::string_view content) {
  const std::string next = path + ".new";
  auto written = write_file(next, content);
  if (!written && written.error().kind() == ErrorKind::not_found) {
    // The folder was removed while the program was running.
    TRY(make_private_folder(std::filesystem::path(path).parent_path()));
    written = write_file(next, content);
  }
  TRY(std::move(written));
  if (::rename(next.c_str(), path.c_str()) != 0)
    return std::unexpected(Error::from_errno("rename " + next));
  return {};
}

}  // namespace alloy
