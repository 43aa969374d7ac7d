#include "base/linux/other_threads.h"

#include <filesystem>
#include <optional>
#include <string>
#include <thread>
#include <unistd.h>

#include "base/file.h"

namespace alloy {
namespace {

// Returns how often each of the other threads has fallen asleep, or nothing if one is busy.
std::optional<std::string> sleep_counts() {
  const std::string own = std::to_string(::gettid());
  std::string counts;
  std::error_code error;
  for (std::filesystem::directory_iterator task("/proc/self/task", error), end;
       !error && task != end; task.increment(error)) {
    if (task->path().filename() == own) continue;
    const auto status = read_file(task->path() / "status");
    if (!status) continue;  // The thread has ended.
    if (status->contains("\nState:\tR") || status->contains("\nState:\tD")) return std::nullopt;
    counts += status->substr(std::min(status->find("\nvoluntary_ctxt_switches"), status->size()));
  }
  return counts;
}

}  // namespace

bool wait_until_other_threads_sleep(std::chrono::nanoseconds timeout) {
  const auto deadline = std::chrono::steady_clock::now() + timeout;
  while (true) {
    // A thread may wake another that was already checked, so two checks in a row must agree.
    if (const auto counts = sleep_counts(); counts && counts == sleep_counts()) return true;
    if (std::chrono::steady_clock::now() >= deadline) return false;
    std::this_thread::sleep_for(std::chrono::microseconds(200));
  }
}

}  // namespace alloy
