#include "components/pyroscope/java/attach.h"

#include <cerrno>
#include <csignal>
#include <poll.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <thread>
#include <unistd.h>

#include <fmt/format.h>

#include "base/clock.h"
#include "base/file.h"
#include "base/system/file_handle.h"
#include "base/text.h"
#include "components/pyroscope/java/process_files.h"
#include "components/pyroscope/shared/own_process_id.h"
#include "text/number_text.h"

namespace alloy::pyroscope::java {
namespace {

constexpr Duration look_interval = 20ms;
constexpr int looks_max = 300;  // Six seconds in all, enough for a busy machine.
constexpr std::chrono::seconds answer_time_max{10};
constexpr size_t answer_bytes_max = 64 << 10;

class Socket {
 public:
  // Connects to the socket, and fails unless its peer is the process `pid` itself.
  Result<> connect(int pid, const std::string& path) const {
    TRY(const FileHandle file, find_file_of(pid, path, S_IFSOCK));
    sockaddr_un address = {};
    address.sun_family = AF_UNIX;
    file.path().copy(address.sun_path, sizeof address.sun_path - 1);
    // This also limits the wait for a listener that accepts nobody.
    const timeval timeout = {.tv_sec = answer_time_max.count(), .tv_usec = 0};
    ucred peer = {};
    socklen_t size = sizeof peer;
    if (::setsockopt(socket_.get(), SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof timeout) != 0 ||
        ::connect(socket_.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) !=
            0 ||
        ::getsockopt(socket_.get(), SOL_SOCKET, SO_PEERCRED, &peer, &size) != 0)
      return std::unexpected(Error::from_errno("connect " + root_of(pid) + path));
    if (peer.pid != pid)
      return fail(fmt::format("{}{} belongs to another process", root_of(pid), path));
    return {};
  }
  Result<> write(std::string_view text) const {
    while (!text.empty()) {
      const ssize_t size = ::send(socket_.get(), text.data(), text.size(), MSG_NOSIGNAL);
      if (size < 0 && errno != EINTR) return std::unexpected(Error::from_errno("write"));
      if (size > 0) text.remove_prefix(static_cast<size_t>(size));
    }
    return {};
  }
  // Reads until the other side closes the socket.
  Result<std::string> read() const {
    std::string text;
    char buffer[1024];
    const SteadyTime deadline = real_clock().steady() + answer_time_max;
    while (text.size() <= answer_bytes_max) {
      pollfd end = {socket_.get(), POLLIN, 0};
      const auto left =
          std::chrono::ceil<std::chrono::milliseconds>(deadline - real_clock().steady());
      if (left <= 0ms || ::poll(&end, 1, static_cast<int>(left.count())) <= 0)
        return fail("it doesn't answer");
      const ssize_t size = ::read(socket_.get(), buffer, sizeof buffer);
      if (size <= 0) return text;
      text.append(buffer, static_cast<size_t>(size));
    }
    return fail("its answer doesn't end");
  }

 private:
  const FileHandle socket_{::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0)};
};

// Asks the JVM to open its attach socket.
Result<> invite(int pid, const std::string& socket) {
  // SIGQUIT would end other programs, even those in Go, although they catch it.
  const std::string status = read_file(fmt::format("/proc/{}/status", pid)).value_or("");
  const size_t caught = status.find("\nSigCgt:\t");
  const std::string_view mask =
      caught == std::string::npos ? "" : std::string_view(status).substr(caught + 9, 16);
  const auto signals = parse_integer("0" + std::string(mask.substr(mask.size() / 2)), 16);
  const bool is_caught = signals && (*signals & (1 << (SIGQUIT - 1))) != 0;
  const auto maps = read_file(fmt::format("/proc/{}/maps", pid));
  if (!is_caught || !maps || !maps->contains("/libjvm.so"))
    return fail(fmt::format("process {} is no virtual machine of Java", pid));
  const std::string file = fmt::format("/tmp/.attach_pid{}", own_process_id(pid));
  TRY(create_file_of(pid, file));  // Older JVMs insist on owning the file.
  ::kill(pid, SIGQUIT);
  int looks = 0;
  while (!has_file_of(pid, socket) && ++looks < looks_max)
    std::this_thread::sleep_for(look_interval);
  remove_file_of(pid, file);
  if (looks == looks_max) return fail(fmt::format("the Java machine {} doesn't listen", pid));
  return {};
}

}  // namespace

Result<> load_agent(int pid, const std::string& library, const std::string& options) {
  const std::string path = fmt::format("/tmp/.java_pid{}", own_process_id(pid));
  if (!has_file_of(pid, path)) TRY(invite(pid, path));
  const Socket socket{};
  TRY(socket.connect(pid, path));
  // The request has the version, the command and three arguments. "true" means an absolute path.
  std::string request;
  for (const std::string_view word :
       {std::string_view("1"), std::string_view("load"), std::string_view(library),
        std::string_view("true"), std::string_view(options)}) {
    request += word;
    request += '\0';
  }
  TRY(socket.write(request));
  TRY(const std::string answer, socket.read());
  // The answer is "0\nreturn code: 0". Older JVMs leave out the words before the second number.
  const std::string_view text = trim(answer);
  const size_t code = text.rfind("return code: ");
  const std::string_view result = code == std::string_view::npos ? text : text.substr(code + 13);
  if (!text.starts_with("0") || !result.starts_with("0"))
    return fail(fmt::format("the library can't be loaded: {}", abridged(text)));
  return {};
}

}  // namespace alloy::pyroscope::java
