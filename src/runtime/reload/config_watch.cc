#include "runtime/reload/config_watch.h"

#include <filesystem>

#include "base/file.h"

namespace alloy::runtime {
namespace {

// This delay avoids reading a file that a writer has truncated but not yet filled again.
constexpr Duration settle_time = 30ms;
// The wait for a pause is limited, because other files of the folder may change all the time.
constexpr int settle_rounds_max = 10;

}  // namespace

ConfigWatch::ConfigWatch(Options options, Executor& executor, Clock& clock,
                         std::shared_ptr<Event> changed)
    : options_(std::move(options)),
      clock_(clock),
      changed_(std::move(changed)),
      detectors_(executor.any()) {
  detectors_.spawn(poll());
  if (options_.uses_inotify) detectors_.spawn(follow_folder());
}

Task<bool> ConfigWatch::wait(StopToken stop) {
  if (co_await changed_->wait(stop) != Wake::notified) co_return false;
  for (int round = 0; round < settle_rounds_max; ++round)
    if (co_await changed_->wait(stop, settle_time) != Wake::notified) break;
  co_return !stop.stop_requested();
}

Task<> ConfigWatch::end() {
  stop_.request_stop();
  co_await detectors_.join();
}

Task<> ConfigWatch::poll() {
  while (co_await clock_.sleep(options_.poll_frequency, stop_.get_token()) == Wake::elapsed)
    changed_->notify();
}

// Watching the folder also catches an editor that renames a new file over the old one. In a
// ConfigMap the file is a link, and only another link beside it changes.
Task<> ConfigWatch::follow_folder() {
  const StopToken stop = stop_.get_token();
  const std::filesystem::path path(options_.path);
  std::error_code ignored;
  while (!stop.stop_requested()) {
    const bool is_directory = std::filesystem::is_directory(path, ignored);
    std::filesystem::path directory = is_directory ? path : path.parent_path();
    if (directory.empty()) directory = ".";
    const bool any_name = is_directory || std::filesystem::is_symlink(path, ignored);
    const auto on_change = [&](std::string_view name) {
      if (any_name || name.empty() || name == path.filename().native()) changed_->notify();
    };
    if (!co_await watch_directory(directory.string(), on_change, stop))
      co_await clock_.sleep(options_.poll_frequency, stop);
  }
}

}  // namespace alloy::runtime
