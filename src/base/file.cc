#include "base/file.h"

#include <cerrno>
#include <fcntl.h>
#include <poll.h>
#include <sys/inotify.h>
#include <sys/stat.h>
#include <unistd.h>

#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/redirect_error.hpp>
#include <boost/asio/this_coro.hpp>

#include "base/memory/memory_share.h"
#include "base/system/file_handle.h"

namespace alloy {
namespace asio = boost::asio;

namespace {

// Passes the file names of pending events to `on_change`. Returns false if the watch has ended.
bool read_events(int descriptor, const std::function<void(std::string_view)>& on_change) {
  alignas(inotify_event) char buffer[4096];
  while (true) {
    const ssize_t size = ::read(descriptor, buffer, sizeof buffer);
    if (size <= 0) return size < 0 && (errno == EAGAIN || errno == EINTR);
    for (const char* at = buffer; at < buffer + size;) {
      const auto& event = *reinterpret_cast<const inotify_event*>(at);
      at += sizeof event + event.len;
      if (event.mask & (IN_IGNORED | IN_UNMOUNT | IN_MOVE_SELF)) return false;
      on_change(event.len > 0 ? std::string_view(event.name) : std::string_view());
    }
  }
}

}  // namespace

Result<std::string> read_file(const std::string& path, size_t bytes_max) {
  // Without O_NONBLOCK a named pipe without a writer would hold the thread for ever.
  const FileHandle file(::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
  if (file.get() < 0) return std::unexpected(Error::from_errno(fmt::format("open {}", path)));
  const auto too_large = [&] {
    return fail(fmt::format("read {}: larger than {} bytes", path, bytes_max), ErrorKind::full);
  };
  std::string content;
  struct stat info = {};
  if (::fstat(file.get(), &info) == 0 && info.st_size > 0) {
    const auto size = static_cast<size_t>(info.st_size);
    if (size > bytes_max) return too_large();
    content.reserve(size + 1);
  }
  char buffer[16384];
  // A named pipe whose writer hasn't come yet would read as an empty file.
  for (bool waits = S_ISFIFO(info.st_mode);;) {
    pollfd readable = {.fd = file.get(), .events = POLLIN, .revents = 0};
    const int ready = waits ? ::poll(&readable, 1, 5000) : 1;
    if (ready == 0) {
      return fail(fmt::format("read {}: nothing was written to it for 5s", path),
                  ErrorKind::timeout);
    }
    const ssize_t size = ready < 0 ? -1 : ::read(file.get(), buffer, sizeof buffer);
    if (size < 0 && errno == EINTR) continue;
    waits = size < 0 && errno == EAGAIN && S_ISFIFO(info.st_mode);
    if (waits) continue;
    if (size < 0) return std::unexpected(Error::from_errno(fmt::format("read {}", path)));
    if (size == 0) return content;
    if (content.size() + static_cast<size_t>(size) > bytes_max) return too_large();
    content.append(buffer, static_cast<size_t>(size));
  }
}

Result<std::string> read_file(const std::string& path) {
  constexpr uint64_t bytes_min = 32 << 20;
  return read_file(path, std::max(bytes_of_share({.bytes_max = file_bytes_max}), bytes_min));
}

Task<Result<>> watch_directory(std::string directory,
                               std::function<void(std::string_view name)> on_change,
                               StopToken stop) {
  FileHandle descriptor(::inotify_init1(IN_NONBLOCK | IN_CLOEXEC));
  if (descriptor.get() < 0) co_return std::unexpected(Error::from_errno("inotify_init"));
  constexpr uint32_t events = IN_CREATE | IN_DELETE | IN_MODIFY | IN_CLOSE_WRITE | IN_ATTRIB |
                              IN_MOVED_FROM | IN_MOVED_TO | IN_DELETE_SELF | IN_MOVE_SELF |
                              IN_ONLYDIR;
  if (::inotify_add_watch(descriptor.get(), directory.c_str(), events) < 0)
    co_return std::unexpected(Error::from_errno(fmt::format("watch {}", directory)));

  using Stream = asio::posix::stream_descriptor;
  const auto strand = co_await asio::this_coro::executor;
  const auto stream = std::make_shared<Stream>(strand, descriptor.release());
  // Cancelling runs on the strand, so it ends a wait in progress, and no wait begins after it.
  std::stop_callback on_stop(stop, [stream, strand] {
    asio::post(strand, [stream] {
      boost::system::error_code ignored;
      stream->cancel(ignored);
    });
  });
  on_change("");
  while (!stop.stop_requested()) {
    boost::system::error_code error;
    co_await stream->async_wait(Stream::wait_read,
                                asio::redirect_error(asio::use_awaitable, error));
    if (stop.stop_requested()) break;
    if (error || !read_events(stream->native_handle(), on_change))
      co_return fail(fmt::format("watch {}: the directory is gone", directory),
                     ErrorKind::not_found);
  }
  co_return Result<>();
}

}  // namespace alloy
