#include "base/system/stream_output.h"

#include <cerrno>
#include <map>
#include <poll.h>
#include <sys/stat.h>
#include <system_error>
#include <unistd.h>
#include <utility>

#include <climits>
#include <fmt/format.h>

#include "base/system/open_output.h"

namespace alloy {
namespace {

bool is_regular_file(int descriptor) {
  struct stat status = {};
  return ::fstat(descriptor, &status) == 0 && S_ISREG(status.st_mode);
}

// Formats the notice about skipped lines as JSON or logfmt, like the line that follows it.
std::string notice_of(uint64_t skipped, std::string_view line) {
  constexpr std::string_view message = "lines were left out while nobody read them";
  return line.starts_with('{')
             ? fmt::format("{{\"level\":\"warn\",\"msg\":\"{}\",\"lines\":{}}}\n", message, skipped)
             : fmt::format("level=warn msg=\"{}\" lines={}\n", message, skipped);
}

}  // namespace

StreamOutput::StreamOutput(int descriptor, Duration timeout)
    : descriptor_(descriptor),
      timeout_(timeout),
      is_file_(is_regular_file(descriptor)),
      stream_(stream_of(descriptor)) {}

std::shared_ptr<StreamOutput::Stream> StreamOutput::stream_of(int descriptor) {
  struct Streams {
    Mutex mutex;
    std::map<std::pair<dev_t, ino_t>, std::shared_ptr<Stream>> by_inode GUARDED_BY(mutex);
  };
  static auto* const all = new Streams();
  struct stat status = {};
  if (::fstat(descriptor, &status) != 0 || S_ISREG(status.st_mode))
    return std::make_shared<Stream>();
  const MutexLock lock(all->mutex);
  std::shared_ptr<Stream>& stream = all->by_inode[{status.st_dev, status.st_ino}];
  if (stream == nullptr) stream = std::make_shared<Stream>();
  return stream;
}

// The standard streams are never destroyed, because other threads may log while the program exits.
StreamOutput& StreamOutput::standard_error() {
  static auto* const output = new StreamOutput(STDERR_FILENO);
  return *output;
}

Result<std::shared_ptr<StreamOutput>> StreamOutput::open(const std::string& name) {
  static auto* const standard_output = new StreamOutput(STDOUT_FILENO);
  if (name == "stdout" || name == "stderr")
    return std::shared_ptr<StreamOutput>(name == "stdout" ? standard_output : &standard_error(),
                                         [](StreamOutput*) {});
  const int file = open_log_output(name, 0666);
  if (file < 0) return fail(std::generic_category().message(errno));
  return std::shared_ptr<StreamOutput>(new StreamOutput(file), [file](StreamOutput* output) {
    delete output;
    ::close(file);
  });
}

bool StreamOutput::is_standard() const { return descriptor_ <= STDERR_FILENO; }

Result<> StreamOutput::write(std::string_view text) {
  const MutexLock lock(stream_->mutex);
  return write_whole(text);
}

Result<> StreamOutput::write_or_skip(std::string_view line) {
  const MutexLock lock(stream_->mutex);
  if (stream_->skipped > 0 && write_whole(notice_of(stream_->skipped, line))) stream_->skipped = 0;
  const Result<> written = write_whole(line);
  if (written || !stream_->is_stalled) return written;
  if (line != stream_->unfinished) ++stream_->skipped;
  return {};
}

Result<> StreamOutput::write_whole(std::string_view text) {
  if (!stream_->unfinished.empty()) {
    TRY(write_pieces(stream_->unfinished, stream_->unfinished_done));
    // A caller whose write failed halfway repeats the text, which must not be written twice.
    if (std::exchange(stream_->unfinished, {}) == text) return {};
  }
  size_t done = 0;
  const Result<> written = write_pieces(text, done);
  if (!written && done > 0 && !is_file_) {
    stream_->unfinished = text;
    stream_->unfinished_done = done;
  }
  return written;
}

// The descriptor may be shared with other programs, so it stays blocking. A pipe that is ready has
// room for PIPE_BUF bytes.
Result<> StreamOutput::write_pieces(std::string_view text, size_t& done) {
  while (done < text.size()) {
    pollfd wanted = {.fd = descriptor_, .events = POLLOUT, .revents = 0};
    const int ready =
        is_file_ ? 1
                 : ::poll(&wanted, 1, stream_->is_stalled ? 0 : static_cast<int>(timeout_ / 1ms));
    stream_->is_stalled = ready == 0;
    if (stream_->is_stalled) return fail("nobody reads the output", ErrorKind::full);
    const std::string_view piece = text.substr(done, is_file_ ? text.size() : size_t{PIPE_BUF});
    const ssize_t written = ready < 0 ? -1 : ::write(descriptor_, piece.data(), piece.size());
    if (written > 0)
      done += static_cast<size_t>(written);
    else if (written == 0 || (errno != EINTR && errno != EAGAIN))
      return std::unexpected(Error::from_errno("write"));
  }
  return {};
}

}  // namespace alloy
