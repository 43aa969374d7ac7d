#include "components/pyroscope/java/process_files.h"

#include <cerrno>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <fmt/format.h>

#include "base/file.h"
#include "base/text.h"
#include "text/number_text.h"

namespace alloy::pyroscope::java {
namespace {

std::unexpected<Error> failed(std::string_view what, int pid, std::string_view path) {
  return std::unexpected(Error::from_errno(fmt::format("{} {}{}", what, root_of(pid), path)));
}

std::string name_of(std::string_view path) { return std::string(path.substr(path.rfind('/') + 1)); }

}  // namespace

uint64_t start_time_of(int pid) {
  constexpr size_t place = 19;  // starttime's index after the name, which may contain ")".
  const std::string text = read_file(fmt::format("/proc/{}/stat", pid)).value_or("");
  const size_t name_end = text.rfind(") ");
  if (name_end == std::string::npos) return 0;
  const auto fields = split(std::string_view(text).substr(name_end + 2), ' ');
  const auto time = fields.size() > place ? parse_integer(fields[place]) : std::nullopt;
  return time ? static_cast<uint64_t>(*time) : 0;
}

Result<> write_program_of(int pid, const std::string& path, std::string_view content) {
  const std::string folder_path = path.substr(0, path.rfind('/'));
  TRY(const FileHandle parent, open_folder_of(pid, folder_path));
  const std::string folder_name = name_of(folder_path);
  if (::mkdirat(parent.get(), folder_name.c_str(), 0755) != 0 && errno != EEXIST)
    return failed("make", pid, folder_path);
  const FileHandle folder(
      ::openat(parent.get(), folder_name.c_str(), O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
  struct stat info = {};
  if (!folder || ::fstat(folder.get(), &info) != 0) return failed("open", pid, folder_path);
  // Anyone else who could write there could make the process execute any code.
  if (info.st_uid != ::geteuid() || (info.st_mode & (S_IWGRP | S_IWOTH)) != 0)
    return fail(fmt::format("{}{} belongs to somebody else", root_of(pid), folder_path));
  const std::string name = name_of(path);
  if (::fstatat(folder.get(), name.c_str(), &info, AT_SYMLINK_NOFOLLOW) == 0 &&
      S_ISREG(info.st_mode) && static_cast<size_t>(info.st_size) == content.size()) {
    return {};
  }
  const std::string temporary = fmt::format("{}.{}", name, ::getpid());
  ::unlinkat(folder.get(), temporary.c_str(), 0);
  const FileHandle file(::openat(folder.get(), temporary.c_str(),
                                 O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0755));
  if (!file) return failed("write", pid, path);
  if (!write_all(file.get(), content)) return std::unexpected(Error::from_errno("write"));
  ::fchmod(file.get(), 0755);  // Overrides the umask.
  if (::renameat(folder.get(), temporary.c_str(), folder.get(), name.c_str()) != 0)
    return failed("write", pid, path);
  return {};
}

Result<std::string> read_file_of(int pid, const std::string& path, size_t bytes_max) {
  TRY(const FileHandle file, find_file_of(pid, path, S_IFREG));
  return read_file(file.path(), bytes_max);
}

Result<> create_file_of(int pid, const std::string& path) {
  struct stat owner = {};
  if (::stat(fmt::format("/proc/{}", pid).c_str(), &owner) != 0)
    return std::unexpected(Error::from_errno(fmt::format("process {}", pid)));
  TRY(const FileHandle folder, open_folder_of(pid, path));
  // An existing file is removed first: it may be a pipe, or a hard link whose owner must not
  // change.
  const std::string name = name_of(path);
  ::unlinkat(folder.get(), name.c_str(), 0);
  const FileHandle file(
      ::openat(folder.get(), name.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0660));
  if (!file) return failed("write", pid, path);
  if (::fchown(file.get(), owner.st_uid, owner.st_gid) == 0) return {};
  auto error = failed("chown", pid, path);
  ::unlinkat(folder.get(), name.c_str(), 0);
  return error;
}

void remove_file_of(int pid, const std::string& path) {
  if (const auto folder = open_folder_of(pid, path))
    ::unlinkat(folder->get(), name_of(path).c_str(), 0);
}

bool has_file_of(int pid, const std::string& path) {
  const auto folder = open_folder_of(pid, path);
  struct stat info = {};
  return folder && ::fstatat(folder->get(), name_of(path).c_str(), &info, AT_SYMLINK_NOFOLLOW) == 0;
}

}  // namespace alloy::pyroscope::java
