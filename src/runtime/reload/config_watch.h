// Detects changes of the files that read_config() reads, for import.file and --config.watch.
#pragma once

#include <memory>
#include <string>

#include "base/clock.h"
#include "base/executor.h"
#include "base/task.h"

namespace alloy::runtime {

// The watch lasts from construction until end(), which must be called before destruction.
class ConfigWatch {
 public:
  struct Options {
    std::string path;  // The path names a file or a folder.
    Duration poll_frequency = 1min;
    bool uses_inotify = true;
  };

  // Other code may also notify `changed` to make wait() return.
  ConfigWatch(Options options, Executor& executor, Clock& clock,
              std::shared_ptr<Event> changed = std::make_shared<Event>());

  // Waits until the files may have changed, and then until the writing has paused. Returns false
  // if it is asked to stop.
  Task<bool> wait(StopToken stop);
  Task<> end();

 private:
  Task<> poll();
  Task<> follow_folder();

  const Options options_;
  Clock& clock_;
  const std::shared_ptr<Event> changed_;
  StopSource stop_;
  TaskGroup detectors_;
};

}  // namespace alloy::runtime
