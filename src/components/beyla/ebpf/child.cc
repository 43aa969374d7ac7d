#include "components/beyla/ebpf/child.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <fcntl.h>
#include <linux/capability.h>
#include <poll.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <fmt/format.h>

#include "base/clock.h"
#include "base/system/file_handle.h"
#include "base/text.h"

namespace alloy::beyla::ebpf {
namespace {

constexpr int poll_milliseconds = 200;
constexpr Duration exit_timeout = 5s;  // The time that a child gets to exit after it is asked to.
constexpr size_t line_bytes_max = 64 << 10;

// The capabilities for instrumenting other programs. Beyla reports missing ones itself.
constexpr int capabilities[] = {CAP_BPF,       CAP_NET_ADMIN,       CAP_NET_RAW,
                                CAP_PERFMON,   CAP_DAC_READ_SEARCH, CAP_SYS_PTRACE,
                                CAP_SYS_ADMIN, CAP_SYS_RESOURCE,    CAP_CHECKPOINT_RESTORE};

// Passes this process's capabilities on to the new program, whichever user it runs as. This runs
// between fork() and exec(), so only system calls are allowed.
void keep_capabilities() {
  __user_cap_header_struct header = {_LINUX_CAPABILITY_VERSION_3, 0};
  __user_cap_data_struct data[2] = {};
  if (::syscall(SYS_capget, &header, data) != 0) return;
  for (const int capability : capabilities) {
    const uint32_t bit = uint32_t{1} << (capability % 32);
    if ((data[capability / 32].permitted & bit) != 0) data[capability / 32].inheritable |= bit;
  }
  if (::syscall(SYS_capset, &header, data) != 0) return;
  for (const int capability : capabilities)
    ::prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_RAISE, capability, 0, 0);
}

[[noreturn]] void become(const char* program, char* const* arguments, int configuration, int output,
                         int parent) {
  ::prctl(PR_SET_PDEATHSIG, SIGTERM);
  if (::getppid() != parent) ::_exit(127);  // The parent has died meanwhile.
  const int input = ::open("/dev/null", O_RDONLY);
  ::fcntl(configuration, F_SETFD, 0);  // Only this child inherits the descriptor.
  ::dup2(input, STDIN_FILENO);
  ::dup2(output, STDOUT_FILENO);
  ::dup2(output, STDERR_FILENO);
  sigset_t none;
  sigemptyset(&none);
  ::sigprocmask(SIG_SETMASK, &none, nullptr);
  keep_capabilities();
  ::execv(program, arguments);
  ::_exit(127);
}

// Cuts what comes through the pipe into lines.
class Lines {
 public:
  explicit Lines(const std::function<void(std::string_view)>& on_line) : on_line_(on_line) {}
  ~Lines() { flush(); }

  void add(std::string_view text) {
    rest_ += text;
    size_t begin = 0;
    for (size_t end = rest_.find('\n'); end != std::string::npos; end = rest_.find('\n', begin)) {
      say(std::string_view(rest_).substr(begin, end - begin));
      begin = end + 1;
    }
    rest_.erase(0, begin);
    if (rest_.size() > line_bytes_max) flush();
  }

 private:
  void say(std::string_view line) {
    if (on_line_ && !trim(line).empty()) on_line_(trim(line));
  }
  void flush() {
    say(rest_);
    rest_.clear();
  }

  const std::function<void(std::string_view)>& on_line_;
  std::string rest_;
};

std::string describe_end(int status) {
  if (WIFEXITED(status) && WEXITSTATUS(status) == 127) return "it could not be run";
  return WIFEXITED(status) ? fmt::format("exit status {}", WEXITSTATUS(status))
                           : fmt::format("signal {}", WTERMSIG(status));
}

// Reads the remaining output of a child that has ended.
void take_rest(int output, Lines& lines) {
  std::array<char, 4096> buffer{};
  pollfd end = {output, POLLIN, 0};
  while (::poll(&end, 1, 0) > 0) {
    const ssize_t size = ::read(output, buffer.data(), buffer.size());
    if (size <= 0) return;
    lines.add({buffer.data(), static_cast<size_t>(size)});
  }
}

// Reads the child's output until the child has ended, and returns the status from waitpid().
int follow(pid_t pid, int output, const Child& child, const StopToken& stop) {
  Lines lines(child.on_line);
  std::array<char, 4096> buffer{};
  SteadyTime deadline = SteadyTime::max();
  while (true) {
    pollfd end = {output, POLLIN, 0};
    if (::poll(&end, 1, poll_milliseconds) > 0) {
      const ssize_t size = ::read(output, buffer.data(), buffer.size());
      if (size > 0) lines.add({buffer.data(), static_cast<size_t>(size)});
      if (size == 0) ::usleep(poll_milliseconds * 100);  // The child runs on without output.
    }
    int status = 0;
    if (::waitpid(pid, &status, WNOHANG) == pid) {
      take_rest(output, lines);
      return status;
    }
    if (!stop.stop_requested()) continue;
    const SteadyTime now = real_clock().steady();
    if (deadline == SteadyTime::max()) {
      ::kill(pid, SIGTERM);
      deadline = now + exit_timeout;
    } else if (now >= deadline) {
      ::kill(pid, SIGKILL);
    }
  }
}

}  // namespace

Result<> run_child(const Child& child, const StopToken& stop) {
  FileHandle configuration(static_cast<int>(::memfd_create("config", MFD_CLOEXEC)));
  if (configuration.get() < 0) return std::unexpected(Error::from_errno("memfd_create"));
  if (!write_all(configuration.get(), child.configuration))
    return std::unexpected(Error::from_errno("write"));
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) return std::unexpected(Error::from_errno("pipe"));
  const FileHandle output(ends[0]);
  FileHandle input(ends[1]);
  std::vector<std::string> texts = {child.program};
  for (const std::string& argument : child.arguments) {
    texts.push_back(argument == "{config}" ? configuration.path() : argument);
  }
  std::vector<char*> arguments;
  for (std::string& text : texts) arguments.push_back(text.data());
  arguments.push_back(nullptr);
  const pid_t parent = ::getpid();
  const pid_t pid = ::fork();
  if (pid < 0) return std::unexpected(Error::from_errno("fork"));
  if (pid == 0)
    become(child.program.c_str(), arguments.data(), configuration.get(), input.get(), parent);
  input.close();
  configuration.close();
  if (child.on_start) child.on_start(pid);
  const int status = follow(pid, output.get(), child, stop);
  if (stop.stop_requested()) return {};
  return fail(fmt::format("{} has ended: {}", child.program, describe_end(status)));
}

std::string find_program(std::string_view name) {
  const char* path = std::getenv("PATH");
  for (const std::string_view folder : split(path != nullptr ? path : "/usr/bin:/bin", ':')) {
    const std::string file = fmt::format("{}/{}", folder.empty() ? "." : folder, name);
    if (::access(file.c_str(), X_OK) == 0) return file;
  }
  return {};
}

}  // namespace alloy::beyla::ebpf
