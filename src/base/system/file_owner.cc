#include "base/system/file_owner.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

namespace alloy {
namespace {

std::string last_name_of(const std::string& path) { return path.substr(path.rfind('/') + 1); }

}  // namespace

// The program has to read what root has written, whatever root's umask is.
Result<> make_self_named_file(const std::string& path) {
  constexpr mode_t read_only = 0444;
  const int file = ::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, read_only);
  if (file < 0) return std::unexpected(Error::from_errno("open " + path));
  const std::string name = last_name_of(path);
  Result<> written;
  if (::fchmod(file, read_only) != 0 || ::write(file, name.data(), name.size()) < 0)
    written = std::unexpected(Error::from_errno("write " + path));
  ::close(file);
  return written;
}

bool is_self_named_file_of_owner(const std::string& path) {
  const int file = ::open(path.c_str(), O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
  if (file < 0) return false;
  const std::string name = last_name_of(path);
  std::string content(name.size(), '\0');
  struct stat status = {};
  const bool is_read = ::fstat(file, &status) == 0 && S_ISREG(status.st_mode) &&
                       ::read(file, content.data(), content.size()) == status.st_size;
  ::close(file);
  return is_read && content == name && (status.st_mode & (S_IWGRP | S_IWOTH)) == 0 &&
         (status.st_uid == 0 || status.st_uid == ::geteuid());
}

}  // namespace alloy
