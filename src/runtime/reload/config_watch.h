// Notices changes of the files that read_config() reads: for import.file and --config.watch.
#pragma once

#include <memory>
#include <string>

#include "base/clock.h"
#include "base/executor.h"
#include "base/task.h"

namespace alloy::runtime {

// Watches from its creation until end() is called, which must happen before it is destroyed.
class ConfigWatch {
 public:
  struct Options {
    std::string path;  // A file or a folder.
    Duration poll_frequency = 1min;
    bool uses_inotify = true;
  };

  // Whoever else notifies `changed` ends a wait too.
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
