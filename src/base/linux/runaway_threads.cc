#include "base/linux/runaway_threads.h"

#include <algorithm>
#include <charconv>
#include <filesystem>
#include <unistd.h>

#include "base/file.h"
#include "base/text.h"

namespace alloy {
namespace {

// proc(5): utime is the twelfth field after the name, which may contain anything.
int64_t user_ticks_in(std::string_view stat) {
  constexpr size_t user_time_field = 12;
  const std::vector<std::string_view> fields = split(stat.substr(stat.rfind(')') + 1), ' ');
  int64_t ticks = 0;
  if (fields.size() > user_time_field)
    std::from_chars(fields[user_time_field].begin(), fields[user_time_field].end(), ticks);
  return ticks;
}

}  // namespace

Duration RunawayThreads::longest_run() {
  int64_t longest = 0;
  std::error_code problem;
  for (std::filesystem::directory_iterator thread("/proc/self/task", problem), end;
       !problem && thread != end; thread.increment(problem)) {
    const auto stat = read_file(thread->path() / "stat");
    const std::string status = read_file(thread->path() / "status").value_or("");
    const size_t line = status.find("\nvoluntary_ctxt_switches:");
    if (!stat || line == std::string::npos) continue;
    const Run now{status.substr(line, status.find('\n', line + 1) - line), user_ticks_in(*stat)};
    Run& run = runs_[thread->path()];
    if (run.waits != now.waits) run = now;
    longest = std::max(longest, now.first_tick - run.first_tick);
  }
  return Duration(1s) * longest / ::sysconf(_SC_CLK_TCK);
}

}  // namespace alloy
