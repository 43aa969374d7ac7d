#include "components/shared/file_tail/file_identity.h"

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <ctime>
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <sys/vfs.h>
#include <unistd.h>
#include <xxhash.h>

namespace alloy::file_tail {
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

Descriptor::~Descriptor() {
  if (descriptor_ >= 0) ::close(descriptor_);
}

ssize_t Bytes::read(char* into, size_t size, int64_t offset) const {
  if (!text_) return ::pread(descriptor_, into, size, offset);
  if (offset < 0) return -1;
  return static_cast<ssize_t>(
      text_->copy(into, size, std::min(static_cast<size_t>(offset), text_->size())));
}

Head Head::of(std::string_view beginning) {
  beginning = beginning.substr(0, size_max);
  if (beginning.empty()) return {};
  return Head((XXH3_64bits(beginning.data(), beginning.size()) & ~size_mask) | beginning.size());
}

Head Head::of_file(Bytes file, int64_t size) {
  char bytes[size_max];
  const auto wanted = static_cast<size_t>(std::clamp<int64_t>(size, 0, size_max));
  const ssize_t got = file.read(bytes, wanted, 0);
  return got == static_cast<ssize_t>(wanted) ? of({bytes, wanted}) : Head();
}

std::optional<Head> Head::grown(Bytes file, int64_t wanted) const {
  char bytes[size_max];
  wanted = std::clamp<int64_t>(wanted, size(), size_max);
  const ssize_t got = file.read(bytes, static_cast<size_t>(wanted), 0);
  if (got < size()) return std::nullopt;
  const std::string_view beginning(bytes, static_cast<size_t>(got));
  if (of(beginning.substr(0, static_cast<size_t>(size()))) != *this) return std::nullopt;
  return of(beginning);
}

bool Head::matches(Bytes file) const { return of_file(file, size()) == *this; }

Print Print::of(std::string_view text, int64_t end) {
  return {end, Head::of(text.substr(text.size() - std::min(text.size(), size_max))).bits()};
}

Print Print::of_file(Bytes file, int64_t end) {
  char bytes[size_max];
  const auto wanted = static_cast<size_t>(std::clamp<int64_t>(end, 0, size_max));
  const ssize_t got = file.read(bytes, wanted, end - static_cast<int64_t>(wanted));
  return got == static_cast<ssize_t>(wanted) ? of({bytes, wanted}, end) : Print();
}

bool Print::agrees(Bytes file) const {
  if (bits_ == 0) return true;
  char bytes[size_max];
  const auto wanted = static_cast<size_t>(std::min<int64_t>(Head(bits_).size(), size_max));
  const ssize_t got = file.read(bytes, wanted, end_ - static_cast<int64_t>(wanted));
  return got < static_cast<ssize_t>(wanted) || of({bytes, wanted}, end_) == *this;
}

Result<FileInfo> inspect(const std::string& path) {
  return inspect_at(AT_FDCWD, path.c_str(), 0, path);
}

Result<FileInfo> inspect(int descriptor) {
  return inspect_at(descriptor, "", AT_EMPTY_PATH, "open file");
}

Result<Descriptor> open_file(const std::string& path) {
  // Without O_NONBLOCK a named pipe without a writer would hold the thread for ever.
  Descriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
  if (!file) return std::unexpected(Error::from_errno(fmt::format("open {}", path)));
  return file;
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

bool is_remote(int descriptor) {
  struct statfs info = {};
  if (::fstatfs(descriptor, &info) != 0) return true;
  switch (static_cast<uint32_t>(info.f_type)) {
    case 0x6969:      // NFS
    case 0x517b:      // SMB
    case 0xff534d42:  // CIFS
    case 0xfe534d42:  // SMB2
    case 0x65735546:  // FUSE
    case 0x01021997:  // 9P
    case 0x00c36400:  // Ceph
    case 0x5346414f:  // AFS
    case 0x47504653:  // GPFS
    case 0x0bd00bd0:  // Lustre
      return true;
    default:
      return false;
  }
}

}  // namespace alloy::file_tail
