#include "components/otelcol/exporter/file/rotated_file.h"

#include <algorithm>
#include <fcntl.h>
#include <filesystem>
#include <sys/stat.h>
#include <unistd.h>

#include <fmt/format.h>

#include "base/memory/memory_share.h"
#include "base/system/open_output.h"
#include "base/time/time_layout.h"

namespace alloy::otelcol::exporter_file {
namespace {

constexpr int64_t seconds_in_day = 24 * 60 * 60;
constexpr int names_max = 1000;

const TimeLayout& backup_time() {
  static const TimeLayout layout("2006-01-02T15-04-05.000");
  return layout;
}

std::unexpected<Error> system_failure(std::string_view action, std::string_view path) {
  const int code = errno;
  const bool is_full = code == ENOSPC || code == EDQUOT || code == EFBIG;
  // A sender may choose a group name that isn't a valid file name.
  const bool is_invalid = code == ENAMETOOLONG || code == EISDIR;
  return fail(fmt::format("{} {}: {}", action, path, std::generic_category().message(code)),
              is_full      ? ErrorKind::full
              : is_invalid ? ErrorKind::invalid
                           : ErrorKind::failed);
}

bool is_pipe(const std::string& path) {
  std::error_code ignored;
  return std::filesystem::is_fifo(path, ignored);
}

// A path cut where the time goes: "/x/out-" and ".json".
struct NameParts {
  std::filesystem::path folder;
  std::string prefix;
  std::string suffix;
};
NameParts parts_of(const std::string& path) {
  const std::filesystem::path whole(path);
  const std::filesystem::path folder = whole.parent_path();
  return {folder.empty() ? "." : folder, whole.stem().string() + "-", whole.extension().string()};
}

}  // namespace

Result<std::unique_ptr<RotatedFile>> RotatedFile::open(std::string path, Start start,
                                                       std::optional<Rotation> rotation,
                                                       Clock& clock) {
  std::unique_ptr<RotatedFile> file(new RotatedFile(std::move(path), rotation, clock));
  TRY(file->open_file(start));
  file->remove_old();
  return file;
}

RotatedFile::~RotatedFile() {
  if (file_ >= 0) ::close(file_);
  for (const int file : put_aside_) ::close(file);
}

Result<> RotatedFile::open_file(Start start) {
  const int file = open_output(path_, start == Start::empty ? O_TRUNC : 0, 0644);
  // Each write tries again, so the reader of a pipe may come later.
  if (file < 0 && errno == ENXIO && file_ < 0 && is_pipe(path_)) return {};
  if (file < 0) return system_failure("open", path_);
  struct stat status = {};
  if (::fstat(file, &status) != 0) {
    const auto failure = system_failure("stat", path_);
    ::close(file);
    return failure;
  }
  if (file_ >= 0) ::close(file_);
  file_ = file;
  stream_.reset();
  if (S_ISFIFO(status.st_mode) || ::isatty(file) == 1) stream_.emplace(file);
  size_ = static_cast<uint64_t>(status.st_size);
  return {};
}

Result<> RotatedFile::write(std::string_view record) {
  return write(record.size(), [&](const auto& take) { take(record); });
}

Result<> RotatedFile::write(size_t size, const Make& make) {
  if (file_ < 0) TRY(open_file(Start::append));
  if (file_ < 0) return fail(fmt::format("the pipe {} has no reader", path_), ErrorKind::full);
  if (rotation_ && size_ > 0 && size_ + size > rotation_->bytes_max) TRY(put_aside());
  if (stream_) return write_to_stream(size, make);
  size_t done = 0;
  Result<> result;
  make([&](std::string_view piece) {
    while (result && !piece.empty()) {
      const ssize_t written = ::write(file_, piece.data(), piece.size());
      if (written > 0) {
        done += static_cast<size_t>(written);
        piece.remove_prefix(static_cast<size_t>(written));
      } else if (written == 0 || errno != EINTR) {
        result = system_failure("write", path_);
      }
    }
  });
  if (!result) {
    // Half a record would make the rest of the file unreadable. A device has no end to cut.
    // Others may have appended to the file or truncated it, so only its offset says where to cut.
    const off_t begin = ::lseek(file_, 0, SEEK_CUR) - static_cast<off_t>(done);
    if (done > 0 && ::ftruncate(file_, begin) != 0 && errno != EINVAL) {
      return system_failure("truncate", path_);
    }
    return result;
  }
  size_ += size;
  is_synced_ = false;
  return {};
}

// A pipe can't take back half a record, so the whole one must be at hand when its reader stalls.
Result<> RotatedFile::write_to_stream(size_t size, const Make& make) {
  if (size > bytes_of_share({.parts = 2, .bytes_max = 512 << 20}) + (16 << 20))
    return fail(fmt::format("a record of {} MiB is too large for the pipe {}", size >> 20, path_),
                ErrorKind::invalid);
  std::string record;
  record.reserve(size);
  make([&](std::string_view piece) { record += piece; });
  return stream_->write(record);
}

Result<> sync_and_close(int file) {
  Result<> result;
  // Pipes and similar files can't be synchronised.
  if (::fdatasync(file) != 0 && errno != EINVAL && errno != EROFS) {
    const int problem = errno;
    std::error_code error;
    const auto path = std::filesystem::read_symlink(fmt::format("/proc/self/fd/{}", file), error);
    errno = problem;
    result = system_failure("sync", path.string());
  }
  ::close(file);
  return result;
}

std::vector<int> RotatedFile::take_unsynced() {
  std::vector<int> unsynced = std::exchange(put_aside_, {});
  if (std::exchange(is_synced_, true)) return unsynced;
  const int file = ::fcntl(file_, F_DUPFD_CLOEXEC, 0);
  if (file >= 0) unsynced.push_back(file);
  return unsynced;
}

Result<> RotatedFile::put_aside() {
  constexpr size_t unsynced_max = 4;
  put_aside_ = take_unsynced();
  if (put_aside_.size() > unsynced_max) {
    const int oldest = put_aside_.front();
    put_aside_.erase(put_aside_.begin());
    TRY(sync_and_close(oldest));
  }
  const NameParts parts = parts_of(path_);
  const TimeZonePointer& zone = rotation_->uses_local_time ? TimeZone::local() : TimeZone::utc();
  const int64_t now =
      std::chrono::duration_cast<std::chrono::milliseconds>(clock_.wall().time_since_epoch())
          .count();
  // If the name is taken, the next millisecond is tried, so that no backup replaces another.
  for (int64_t time = now; time < now + names_max; ++time) {
    const std::string text =
        backup_time().format({.seconds = time / 1000,
                              .nanoseconds = static_cast<int32_t>(time % 1000) * 1'000'000,
                              .zone = zone});
    const std::filesystem::path backup =
        parts.folder / fmt::format("{}{}-size{}", parts.prefix, text, parts.suffix);
    std::error_code error;
    if (std::filesystem::exists(backup, error)) continue;
    std::filesystem::rename(path_, backup, error);
    // Another process may have removed the file, so there is nothing to rotate.
    if (error && error != std::errc::no_such_file_or_directory) {
      return fail(fmt::format("rename {}: {}", path_, error.message()));
    }
    TRY(open_file(Start::append));
    remove_old();
    return {};
  }
  return fail("no name is left to put aside " + path_);
}

void RotatedFile::remove_old() const {
  if (!rotation_ || (rotation_->backups_max <= 0 && rotation_->days_max <= 0)) return;
  const NameParts parts = parts_of(path_);
  const TimeZonePointer& zone = rotation_->uses_local_time ? TimeZone::local() : TimeZone::utc();
  std::vector<std::pair<int64_t, std::filesystem::path>> backups;  // Times in Unix seconds.
  std::error_code error;
  for (const auto& entry : std::filesystem::directory_iterator(parts.folder, error)) {
    const std::string name = entry.path().filename().string();
    if (!name.starts_with(parts.prefix) || !name.ends_with(parts.suffix) ||
        name.size() < parts.prefix.size() + parts.suffix.size()) {
      continue;
    }
    std::string_view time = std::string_view(name).substr(
        parts.prefix.size(), name.size() - parts.prefix.size() - parts.suffix.size());
    if (time.ends_with("-size")) time.remove_suffix(5);
    const auto parsed = backup_time().parse(time, *zone, *zone);
    if (parsed) backups.emplace_back(parsed->seconds, entry.path());
  }
  std::ranges::sort(backups, std::greater());
  const int64_t now =
      std::chrono::duration_cast<std::chrono::seconds>(clock_.wall().time_since_epoch()).count();
  for (size_t i = 0; i < backups.size(); ++i) {
    const bool is_too_many =
        rotation_->backups_max > 0 && i >= static_cast<size_t>(rotation_->backups_max);
    const bool is_too_old =
        rotation_->days_max > 0 && now - backups[i].first > rotation_->days_max * seconds_in_day;
    if (is_too_many || is_too_old) std::filesystem::remove(backups[i].second, error);
  }
}

}  // namespace alloy::otelcol::exporter_file
