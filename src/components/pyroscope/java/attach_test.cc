// The test plays the virtual machine itself.
#include "components/pyroscope/java/attach.h"

#include <csignal>
#include <filesystem>
#include <poll.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <thread>

#include <doctest/doctest.h>
#include <fmt/format.h>

#include "components/pyroscope/java/process_files.h"
#include "components/pyroscope/shared/own_process_id.h"

namespace alloy::pyroscope::java {
namespace {

// A name in /tmp whose file is removed afterwards.
struct NameInTmp {
  explicit NameInTmp(std::string_view start, int pid = ::getpid())
      : path(fmt::format("/tmp/{}{}", start, own_process_id(pid))) {
    ::unlink(path.c_str());
  }
  ~NameInTmp() { ::unlink(path.c_str()); }

  const std::string path;
};

FileHandle listen_at(const std::string& path) {
  FileHandle socket(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
  sockaddr_un address = {};
  address.sun_family = AF_UNIX;
  path.copy(address.sun_path, sizeof address.sun_path - 1);
  REQUIRE(::bind(socket.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0);
  REQUIRE(::listen(socket.get(), 1) == 0);
  return socket;
}

Result<> load_with_answer(const std::string& answer) {
  const NameInTmp name(".java_pid");
  const FileHandle listener = listen_at(name.path);
  std::thread machine([&] {
    const FileHandle client(::accept(listener.get(), nullptr, nullptr));
    char request[256];
    if (::recv(client.get(), request, sizeof request, 0) > 0)
      ::send(client.get(), answer.data(), answer.size(), MSG_NOSIGNAL);
  });
  Result<> loaded = load_agent(::getpid(), "/library.so", "start");
  ::shutdown(listener.get(), SHUT_RDWR);
  machine.join();
  return loaded;
}

}  // namespace

TEST_CASE("pyroscope.java reads a machine's answer only up to a limit") {
  CHECK(load_with_answer("0\nreturn code: 0\n"));
  const Result<> endless = load_with_answer(std::string(1 << 20, '0'));
  REQUIRE_FALSE(endless);
  CHECK(endless.error().message() == "its answer doesn't end");
}

TEST_CASE("pyroscope.java doesn't follow a link to another socket") {
  const NameInTmp other("other-socket-");
  const FileHandle listener = listen_at(other.path);
  const NameInTmp link(".java_pid");
  std::filesystem::create_symlink(other.path, link.path);
  CHECK_FALSE(load_agent(::getpid(), "/library.so", "start"));
  pollfd waiting = {listener.get(), POLLIN, 0};
  CHECK(::poll(&waiting, 1, 0) == 0);
}

TEST_CASE("pyroscope.java sends nothing to the socket of another process") {
  const pid_t child = ::fork();
  if (child == 0) {
    ::alarm(60);
    ::pause();
    ::_exit(0);
  }
  REQUIRE(child > 0);
  const NameInTmp name(".java_pid", child);
  const FileHandle listener = listen_at(name.path);
  const Result<> loaded = load_agent(child, "/library.so", "start");
  ::kill(child, SIGKILL);
  ::waitpid(child, nullptr, 0);
  REQUIRE_FALSE(loaded);
  CHECK(loaded.error().message().ends_with("belongs to another process"));
}

TEST_CASE("pyroscope.java neither waits for a process's pipes nor takes over its links") {
  const NameInTmp name(".attach_pid");
  REQUIRE(::mkfifo(name.path.c_str(), 0600) == 0);
  CHECK_FALSE(read_file_of(::getpid(), name.path, 100));
  CHECK(create_file_of(::getpid(), name.path));
  CHECK(std::filesystem::is_regular_file(name.path));
  const NameInTmp other("other-file-");
  std::filesystem::create_hard_link(name.path, other.path);
  CHECK(create_file_of(::getpid(), name.path));
  CHECK_FALSE(std::filesystem::equivalent(name.path, other.path));
}

}  // namespace alloy::pyroscope::java
