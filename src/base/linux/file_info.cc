#include "base/linux/file_info.h"

#include <cerrno>
#include <csignal>
#include <ctime>
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <fmt/format.h>

namespace alloy {
namespace {

Result<FileInfo> inspect_at(int directory, const char* path, int flags, std::string_view name) {
  struct statx info = {};
  constexpr unsigned wanted = STATX_BASIC_STATS | STATX_BTIME;
  if (::statx(directory, path, flags, wanted, &info) != 0)
    return std::unexpected(Error::from_errno(fmt::format("stat {}", name)));
  const auto nanoseconds = [](const statx_timestamp& time) {
    return int64_t{time.tv_sec} * 1'000'000'000 + time.tv_nsec;
  };
  FileInfo out{.inode = {makedev(info.stx_dev_major, info.stx_dev_minor), info.stx_ino},
               .size = static_cast<int64_t>(info.stx_size),
               .modified_ns = nanoseconds(info.stx_mtime),
               .changed_ns = nanoseconds(info.stx_ctime),
               .links = info.stx_nlink,
               .is_regular = S_ISREG(info.stx_mode),
               .is_directory = S_ISDIR(info.stx_mode)};
  out.is_birth_known = (info.stx_mask & STATX_BTIME) != 0;
  out.born_ns = out.is_birth_known ? nanoseconds(info.stx_btime) : out.modified_ns;
  return out;
}

}  // namespace

Result<FileInfo> inspect(const std::string& path) {
  return inspect_at(AT_FDCWD, path.c_str(), 0, path);
}

Result<FileInfo> inspect(int descriptor) {
  return inspect_at(descriptor, "", AT_EMPTY_PATH, "open file");
}

int64_t file_time_now() {
  // The kernel takes the times of files from the last tick of its clock.
  timespec now = {};
  ::clock_gettime(CLOCK_REALTIME_COARSE, &now);
  return int64_t{now.tv_sec} * 1'000'000'000 + now.tv_nsec;
}

std::optional<bool> has_writer(int descriptor) {
  if (is_remote(descriptor)) return std::nullopt;
  // A lease for reading is only granted while no process writes. A process that opens the file
  // before the lease is returned has to wait, and the kernel notifies us by a signal, which is
  // ignored by default.
  if (::fcntl(descriptor, F_SETSIG, SIGURG) != 0) return std::nullopt;
  if (::fcntl(descriptor, F_SETLEASE, F_RDLCK) != 0)
    return errno == EAGAIN ? std::optional(true) : std::nullopt;
  ::fcntl(descriptor, F_SETLEASE, F_UNLCK);
  return false;
}

bool is_being_written(const std::string& path) {
  // To open and close a named pipe would break it for a writer that waits for the next reader.
  struct stat info = {};
  if (::stat(path.c_str(), &info) != 0 || !S_ISREG(info.st_mode)) return false;
  const int file = ::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK);
  if (file < 0) return false;
  const bool is_open = has_writer(file) == true;
  ::close(file);
  return is_open;
}

bool is_remote(int descriptor) {
  struct statfs info = {};
  if (::fstatfs(descriptor, &info) != 0) return true;
  switch (static_cast<uint32_t>(info.f_type)) {
    case 0x6969:      // NFS
    case 0x517b:      // SMB
    case 0xff534d42:  // CIFS
    case 0xfe534d42:  // SMB2 (Windows shares)
    case 0x65735546:  // FUSE
    case 0x01021997:  // 9P
    case 0x00c36400:  // Ceph
    case 0x5346414f:  // AFS (Andrew File System)
    case 0x47504653:  // GPFS (IBM's cluster file system)
    case 0x0bd00bd0:  // Lustre
      return true;
    default:
      return false;
  }
}

int open_nameless_file(const std::string& folder) {
  return ::open(folder.c_str(), O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
}

}  // namespace alloy
