#include "base/linux/runaway_threads.h"

#include <algorithm>
#include <charconv>
#include <filesystem>
#include <optional>
#include <poll.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <utility>

#include "base/file.h"
#include "base/text.h"

namespace alloy {
namespace {

// Even a runaway thread blocks now and then, for the allocator or a page of memory.
constexpr Duration time_between_waits_max = 200ms;

std::optional<int64_t> waits_in(std::string_view status) {
  constexpr std::string_view name = "\nvoluntary_ctxt_switches:\t";
  const size_t line = status.find(name);
  if (line == std::string_view::npos) return std::nullopt;
  int64_t waits = 0;
  std::from_chars(status.begin() + line + name.size(), status.end(), waits);
  return waits;
}

// proc(5): utime and stime are the twelfth and thirteenth field after the name, which may contain
// anything. Both are added, since a search for files mostly takes system time.
int64_t ticks_in(std::string_view stat) {
  const std::vector<std::string_view> fields = split(stat.substr(stat.rfind(')') + 1), ' ');
  int64_t all = 0;
  for (const size_t field : {12U, 13U}) {
    int64_t ticks = 0;
    if (field < fields.size()) std::from_chars(fields[field].begin(), fields[field].end(), ticks);
    all += ticks;
  }
  return all;
}

// Tells whether a thread is blocked writing to a pipe or socket; waiting for a disk is state D.
// Only root can read the `syscall` file of a process that is not dumpable.
bool waits_for_reader(const std::filesystem::path& thread, std::string_view status) {
  if (!status.contains("\nState:\tS")) return false;
  const std::string place = read_file(thread / "wchan").value_or("");
  return place.contains("pipe_write") || place.contains("wait_for_partner") ||
         place.contains("sock_alloc_send") ||
         read_file(thread / "syscall").value_or("").starts_with(std::to_string(SYS_write) + " ");
}

}  // namespace

Duration RunawayThreads::longest_run() {
  Duration longest = 0s;
  std::error_code problem;
  for (std::filesystem::directory_iterator thread("/proc/self/task", problem), end;
       !problem && thread != end; thread.increment(problem)) {
    const auto stat = read_file(thread->path() / "stat");
    const std::string status = read_file(thread->path() / "status").value_or("");
    const std::optional<int64_t> waits = waits_in(status);
    if (!stat || !waits) continue;
    const Run now{ticks_in(*stat), *waits, *waits, real_clock().steady()};
    Run& run = runs_.try_emplace(thread->path(), now).first->second;
    // Time spent blocked in write() counts from the last check that found the thread unblocked.
    if (std::exchange(run.last_waits, *waits) != *waits ||
        !waits_for_reader(thread->path(), status))
      run.unblocked_at = now.unblocked_at;
    const Duration computed =
        Duration(1s) * (now.first_tick - run.first_tick) / ::sysconf(_SC_CLK_TCK);
    if (computed < (*waits - run.first_waits) * time_between_waits_max) {
      run = now;
    } else {
      longest = std::max({longest, computed, Duration(now.unblocked_at - run.unblocked_at)});
    }
  }
  return longest;
}

void exit_at_once(std::string_view message) {
  pollfd log = {.fd = STDERR_FILENO, .events = POLLOUT, .revents = 0};
  if (::poll(&log, 1, 0) == 1) std::ignore = ::write(log.fd, message.data(), message.size());
  ::_exit(1);
}

}  // namespace alloy
