#include "components/shared/file_tail/file_health.h"

#include <utility>

#include <fmt/format.h>

namespace alloy::file_tail {

void FileHealth::report(Problems problems) {
  if (problems == reported_) return;
  // The log is limited, because running as the wrong user fails for every pod's folder at once.
  constexpr size_t logged_max = 10;
  size_t logged = 0;
  for (const std::string& problem : problems) {
    if (reported_.contains(problem) || ++logged > logged_max) continue;
    component_.logger.warn("files are not collected", {{"err", problem}});
  }
  reported_ = std::move(problems);
  if (reported_.empty())
    return component_.host.set_health(HealthState::healthy, "all files can be read");
  std::string message = *reported_.begin();
  if (reported_.size() > 1) message += fmt::format(" (and {} more)", reported_.size() - 1);
  component_.host.set_health(HealthState::unhealthy, std::move(message));
}

}  // namespace alloy::file_tail
