#include "app/config_watcher.h"

#include <optional>

#include "base/file.h"
#include "runtime/config_source.h"
#include "runtime/reload/config_watch.h"

namespace alloy::app {
namespace {

// Polling finds what inotify can't see: network file systems, and links into other folders.
constexpr Duration config_poll_frequency = 5s;
// A content must last this long. One that doesn't was a file that was still being written.
constexpr Duration content_rest_time = 300ms;

}  // namespace

Task<ConfigWatcher::Contents> ConfigWatcher::read() const {
  return run_blocking(options_.executor.blocking(), [this] {
    const auto source = runtime::read_config(options_.path);
    if (!source) return Contents{.hash = source.error().message()};
    Contents contents{.hash = source->sha256(), .is_empty = source->size() == 0};
    if (!options_.lock_file.empty()) contents.hash += read_file(options_.lock_file).value_or("");
    return contents;
  });
}

Task<> ConfigWatcher::begin() { seen_ = co_await read(); }

Task<> ConfigWatcher::run(StopToken stop) {
  const auto changed = std::make_shared<Event>();
  runtime::ConfigWatch files({.path = options_.path, .poll_frequency = config_poll_frequency},
                             options_.executor, options_.clock, changed);
  std::optional<runtime::ConfigWatch> lock_file;
  if (!options_.lock_file.empty())
    lock_file.emplace(runtime::ConfigWatch::Options{.path = options_.lock_file}, options_.executor,
                      options_.clock, changed);
  while (co_await files.wait(stop)) {
    const Contents found = co_await read();
    if (found == seen_) continue;
    if (co_await options_.clock.sleep(content_rest_time, stop) != Wake::elapsed) break;
    const Contents again = co_await read();
    if (again != found) {
      changed->notify();
      continue;
    }
    seen_ = found;
    // `generator > config.alloy` leaves the file empty for as long as the generator needs.
    if (found.is_empty) {
      options_.logger.warn("the configuration is empty; only a requested reload would load it");
      continue;
    }
    options_.logger.info("reload requested by a change of the files");
    options_.reload_requested.notify();
  }
  co_await files.end();
  if (lock_file) co_await lock_file->end();
}

}  // namespace alloy::app
