#include "components/shared/file_tail/searched_folders.h"

#include <algorithm>

#include "components/shared/file_tail/rotation/file_identity.h"

namespace alloy::file_tail {
namespace {

constexpr Duration folder_check_interval = 500ms;
// The check interval grows by its base length per this many files and folders.
constexpr size_t entries_per_interval = 1000;

// Returns 0 if the folder doesn't exist.
int64_t folder_time(const std::string& folder) {
  const auto info = inspect(folder.empty() ? std::string(".") : folder);
  return info ? info->changed_ns : 0;
}

// Tells whether a folder is on a network mount. A missing one is judged by its nearest ancestor.
bool is_on_network(std::string folder) {
  while (true) {
    if (const auto file = open_file(folder + ".")) return is_remote(file->get());
    if (folder.size() <= 1) return false;
    folder.resize(folder.rfind('/', folder.size() - 2) + 1);
  }
}

}  // namespace

FolderHandler SearchedFolders::recorder() {
  return [this](const std::string& folder) {
    // Network folders aren't recorded, because an access to them may hang.
    if (changed_ns_.contains(folder) || is_on_network(folder)) return;
    const int64_t now = file_time_now();
    const int64_t changed = folder_time(folder);
    // A change within the same tick of the clock would leave the time as it is.
    changed_ns_[folder] = changed >= now && changed < now + second_ns ? -1 : changed;
  };
}

bool SearchedFolders::has_changed() const {
  return std::ranges::any_of(
      changed_ns_, [&](const auto& entry) { return folder_time(entry.first) != entry.second; });
}

Task<> SearchedFolders::wait_for_change(Wait wait, StopToken stop) const {
  const auto intervals =
      static_cast<int64_t>(1 + (changed_ns_.size() + files_) / entries_per_interval);
  const Duration interval = changed_ns_.empty() ? wait.period : folder_check_interval * intervals;
  const SteadyTime began = wait.clock.steady();
  while (true) {
    const Duration left = wait.period - (wait.clock.steady() - began);
    if (co_await wait.clock.sleep(std::min(left, interval), stop) != Wake::elapsed) co_return;
    if (wait.clock.steady() - began >= wait.period) co_return;

    if (co_await run_blocking(wait.executor.blocking(), [this] { return has_changed(); }))
      co_return;
  }
}

}  // namespace alloy::file_tail
