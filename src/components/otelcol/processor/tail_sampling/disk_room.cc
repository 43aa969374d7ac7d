#include "components/otelcol/processor/tail_sampling/disk_room.h"

#include <cerrno>
#include <fcntl.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "base/system/private_storage.h"

namespace alloy::otelcol::tail_sampling {
namespace {

// Files are small enough to be freed soon, and large enough to keep their number low.
constexpr uint64_t file_bytes_max = 32 << 20;

}  // namespace

struct DiskRoom::File {
  File(int opened, std::shared_ptr<std::atomic<uint64_t>> all)
      : descriptor(opened), bytes_of_all(std::move(all)) {}
  ~File() {
    ::close(descriptor);
    *bytes_of_all -= size;
  }
  File(const File&) = delete;
  File& operator=(const File&) = delete;

  const int descriptor;
  uint64_t size = 0;
  const std::shared_ptr<std::atomic<uint64_t>> bytes_of_all;
};

Result<std::shared_ptr<DiskRoom::File>> DiskRoom::make_file() const {
  TRY(make_private_folder(folder_));
  // Traces use at most half of the available disk space, since queues would lose data without it.
  struct statvfs disk{};
  if (::statvfs(folder_.c_str(), &disk) == 0 &&
      uint64_t{disk.f_bavail} * disk.f_frsize < *bytes_ + file_bytes_max) {
    return fail("too little of the disk is free");
  }
  const std::string path = folder_ + "/waiting";
  const int descriptor = ::open(path.c_str(), O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
  if (descriptor < 0) return std::unexpected(Error::from_errno("open " + path));
  ::unlink(path.c_str());
  return std::make_shared<File>(descriptor, bytes_);
}

Result<> DiskRoom::check_room(uint64_t bytes) {
  if (*bytes_ + bytes <= bytes_max_) return {};
  current_.reset();  // Closes the current file, which would otherwise never be freed.
  return fail("the room on disk is full", ErrorKind::full);
}

Result<DiskRoom::Piece> DiskRoom::write(std::string_view bytes) {
  TRY(check_room(bytes.size()));
  if (!current_ || current_->size + bytes.size() > file_bytes_max) {
    auto made = make_file();
    // The error drops its kind, since a full disk isn't the same as reaching our own limit.
    if (!made) return fail(made.error().message());
    current_ = *std::move(made);
  }
  const uint64_t start = current_->size;
  for (size_t at = 0; at < bytes.size();) {
    const ssize_t written = ::pwrite(current_->descriptor, bytes.data() + at, bytes.size() - at,
                                     static_cast<off_t>(start + at));
    if (written < 0 && errno == EINTR) continue;
    if (written <= 0) return fail(Error::from_errno("write " + folder_ + "/waiting").message());
    at += static_cast<size_t>(written);
  }
  current_->size += bytes.size();
  *bytes_ += bytes.size();
  return Piece{.file = current_, .offset = start, .size = bytes.size()};
}

Result<> DiskRoom::append(const Piece& piece, std::string& out) {
  const size_t before = out.size();
  out.resize(before + piece.size);
  for (size_t at = 0; at < piece.size;) {
    const ssize_t got = ::pread(piece.file->descriptor, out.data() + before + at, piece.size - at,
                                static_cast<off_t>(piece.offset + at));
    if (got < 0 && errno == EINTR) continue;
    if (got <= 0) {
      const std::string why = got == 0 ? "it is too short" : Error::from_errno("read").message();
      out.resize(before);
      return fail("spans on disk can't be read: " + why);
    }
    at += static_cast<size_t>(got);
  }
  return {};
}

}  // namespace alloy::otelcol::tail_sampling
