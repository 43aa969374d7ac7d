// --config.watch: asks for a reload when the configuration's files have a new content.
#pragma once

#include <string>

#include "base/clock.h"
#include "base/executor.h"
#include "base/log.h"
#include "base/task.h"

namespace alloy::app {

class ConfigWatcher {
 public:
  struct Options {
    std::string path;       // A file or a folder.
    std::string lock_file;  // Empty if there is none.
    Executor& executor;
    Clock& clock;
    Logger logger;
    Event& reload_requested;
  };

  explicit ConfigWatcher(Options options) : options_(std::move(options)) {}

  // Remembers the present content. It comes before the first load, so that no change is missed.
  Task<> begin();
  Task<> run(StopToken stop);

 private:
  struct Contents {
    std::string hash;  // Of the texts, or of the error that prevents reading them.
    bool is_empty = false;

    bool operator==(const Contents&) const = default;
  };

  Task<Contents> read() const;

  const Options options_;
  Contents seen_;
};

}  // namespace alloy::app
