#include "base/system/command.h"

#include <array>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <fcntl.h>
#include <poll.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>
#include <vector>

#include <fmt/format.h>

#include "base/clock.h"
#include "base/text.h"

extern char** environ;

namespace alloy {
namespace {

constexpr size_t complaint_bytes_max = 2000;
// A stop request doesn't interrupt poll(), so poll() times out this often to check for one.
constexpr int poll_milliseconds = 200;
// A process's exit doesn't interrupt poll(), but usually comes right after its pipes close.
constexpr int exit_milliseconds = 2;

// The reading end of a pipe, and what has come through it.
struct Pipe {
  int read_end = -1;
  int write_end = -1;
  std::string text;

  Pipe() = default;
  ~Pipe() {
    close_end(read_end);
    close_end(write_end);
  }
  Pipe(const Pipe&) = delete;
  Pipe& operator=(const Pipe&) = delete;

  bool open() {
    std::array<int, 2> ends{};
    if (::pipe2(ends.data(), O_CLOEXEC) != 0) return false;
    read_end = ends[0];
    write_end = ends[1];
    return true;
  }
  static void close_end(int& end) {
    if (end >= 0) ::close(end);
    end = -1;
  }
  // Reads the available bytes, and closes the reading end at end of file or on an error.
  void drain() {
    std::array<char, 4096> buffer{};
    const ssize_t size = ::read(read_end, buffer.data(), buffer.size());
    if (size > 0) {
      text.append(buffer.data(), static_cast<size_t>(size));
    } else if (size == 0 || errno != EINTR) {
      close_end(read_end);
    }
  }
};

std::vector<std::string> make_environment(const std::map<std::string, std::string>& variables) {
  std::vector<std::string> entries;
  for (char** entry = environ; entry != nullptr && *entry != nullptr; ++entry) {
    const std::string_view text(*entry);
    if (!variables.contains(std::string(text.substr(0, text.find('=')))))
      entries.emplace_back(text);
  }
  for (const auto& [name, value] : variables) entries.push_back(fmt::format("{}={}", name, value));
  return entries;
}

// Starts the command in its own process group, so that all of its children can be killed.
Result<pid_t> start(const Command& command, const Pipe& output, const Pipe& errors) {
  posix_spawn_file_actions_t actions;
  posix_spawnattr_t attributes;
  posix_spawn_file_actions_init(&actions);
  posix_spawnattr_init(&attributes);
  posix_spawn_file_actions_addopen(&actions, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
  posix_spawn_file_actions_adddup2(&actions, output.write_end, STDOUT_FILENO);
  posix_spawn_file_actions_adddup2(&actions, errors.write_end, STDERR_FILENO);
  sigset_t none;
  sigemptyset(&none);
  posix_spawnattr_setsigmask(&attributes, &none);
  posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETPGROUP | POSIX_SPAWN_SETSIGMASK);
  std::vector<std::string> entries = make_environment(command.variables);
  std::vector<char*> environment;
  for (std::string& entry : entries) environment.push_back(entry.data());
  environment.push_back(nullptr);
  std::string shell = "/bin/sh";
  std::string option = "-c";
  std::string line = command.line;
  const std::array<char*, 4> arguments = {shell.data(), option.data(), line.data(), nullptr};
  pid_t pid = 0;
  const int error = ::posix_spawn(&pid, shell.c_str(), &actions, &attributes, arguments.data(),
                                  environment.data());
  posix_spawnattr_destroy(&attributes);
  posix_spawn_file_actions_destroy(&actions);
  if (error != 0) return fail(fmt::format("{}: {}", shell, std::strerror(error)));
  return pid;
}

// The child isn't reaped here, so its process id stays reserved until waitpid().
bool has_exited(pid_t pid) {
  siginfo_t info{};
  return ::waitid(P_PID, pid, &info, WEXITED | WNOHANG | WNOWAIT) != 0 || info.si_pid != 0;
}

// Reads until the command has closed both its standard output and its standard error, and exited.
Result<> read_all(const Command& command, pid_t pid, Pipe& output, Pipe& errors,
                  const StopToken& stop) {
  const SteadyTime deadline = real_clock().steady() + command.timeout;
  const auto is_open = [&] { return output.read_end >= 0 || errors.read_end >= 0; };
  while (is_open() || !has_exited(pid)) {
    if (stop.stop_requested()) return fail("context canceled", ErrorKind::stopped);
    if (real_clock().steady() >= deadline) return fail("it took too long", ErrorKind::timeout);
    if (output.text.size() > command.output_bytes_max) return fail("it printed too much");
    std::array<pollfd, 2> ends = {pollfd{output.read_end, POLLIN, 0},
                                  pollfd{errors.read_end, POLLIN, 0}};
    if (::poll(ends.data(), ends.size(), is_open() ? poll_milliseconds : exit_milliseconds) <= 0)
      continue;
    if (ends[0].revents != 0) output.drain();
    if (ends[1].revents != 0) errors.drain();
    if (errors.text.size() > complaint_bytes_max) errors.text.resize(complaint_bytes_max);
  }
  return {};
}

}  // namespace

Result<std::string> run_command(const Command& command, const StopToken& stop) {
  Pipe output;
  Pipe errors;
  if (!output.open() || !errors.open()) return std::unexpected(Error::from_errno("pipe"));
  TRY(const pid_t pid, start(command, output, errors));
  Pipe::close_end(output.write_end);
  Pipe::close_end(errors.write_end);
  const Result<> read = read_all(command, pid, output, errors, stop);
  if (!read) ::kill(-pid, SIGKILL);
  int status = 0;
  while (::waitpid(pid, &status, 0) < 0 && errno == EINTR) {
  }
  if (!read) return std::unexpected(read.error());
  if (WIFEXITED(status) && WEXITSTATUS(status) == 0) return std::move(output.text);
  const std::string complaint(trim(errors.text));
  const std::string ending = WIFEXITED(status) ? fmt::format("exit status {}", WEXITSTATUS(status))
                                               : fmt::format("signal {}", WTERMSIG(status));
  return fail(complaint.empty() ? ending : fmt::format("{}: {}", ending, complaint));
}

}  // namespace alloy
