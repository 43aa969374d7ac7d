#include "components/pyroscope/shared/process_root.h"

#include <fcntl.h>

#include <fmt/format.h>

#include "base/text.h"

namespace alloy::pyroscope {

std::string root_of(int pid) { return fmt::format("/proc/{}/root", pid); }

Result<FileHandle> open_folder_of(int pid, std::string_view path) {
  FileHandle folder(::open(root_of(pid).c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
  for (const std::string_view part : split(path.substr(0, path.rfind('/')), '/')) {
    if (!folder) break;
    if (part.empty()) continue;
    folder = FileHandle(::openat(folder.get(), std::string(part).c_str(),
                                 O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
  }
  if (!folder)
    return std::unexpected(Error::from_errno(fmt::format("open {}{}", root_of(pid), path)));
  return folder;
}

Result<FileHandle> find_file_of(int pid, std::string_view path, mode_t kind) {
  TRY(const FileHandle folder, open_folder_of(pid, path));
  const std::string name(path.substr(path.rfind('/') + 1));
  FileHandle file(::openat(folder.get(), name.c_str(), O_PATH | O_NOFOLLOW | O_CLOEXEC));
  struct stat info = {};
  if (!file || ::fstat(file.get(), &info) != 0)
    return std::unexpected(Error::from_errno(fmt::format("open {}{}", root_of(pid), path)));
  if ((info.st_mode & S_IFMT) != kind)
    return fail(fmt::format("{}{} is a link or another kind of file", root_of(pid), path),
                ErrorKind::invalid);
  return file;
}

}  // namespace alloy::pyroscope
