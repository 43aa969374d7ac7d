// Looks after the folders of components that were renamed or removed. Data that waits in one is
// reported, because nobody sends it any more, and an empty one is removed. Refused requests are
// deleted here when they are too old.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "base/clock.h"
#include "base/executor.h"
#include "base/log.h"
#include "base/metrics.h"
#include "base/task.h"
#include "components/shared/outgoing/storage/stored_data.h"

namespace alloy::app {

class UnownedFolders {
 public:
  struct Options {
    std::string storage_path;
    // Tells whether a component with this global id exists. It is called on any thread.
    std::function<bool(const std::string& id)> has_component;
    // Tells whether a module with this id has been loaded and has components. It may be null.
    std::function<bool(const std::string& id)> has_module = nullptr;
    outgoing::StoredData& stored;
    Clock& clock;
    Logger logger;
    MetricRegistry& metrics;
  };

  explicit UnownedFolders(Options options);

  // Scans for unowned folders at the start, after each load, and each minute (for modules).
  Task<> run(AnyExecutor blocking, StopToken stop);
  void configuration_loaded() { loaded_.notify(); }

  // Looks once. It blocks, and only one thread may call it at a time.
  void look();

 private:
  struct Unowned {
    SteadyTime since;
    uint64_t stamp = 0;  // Changes when the folder does; see folder_stamp().
    uint64_t waiting_items = 0;
    bool is_empty = false;
    bool is_removed = false;
  };

  Unowned report(const std::string& folder);
  bool is_removed(std::string id) const;
  std::string path_of(const std::string& folder) const;

  const Options options_;
  const SteadyTime started_;
  // The counter is shared with the metric registry, which outlives this object.
  const std::shared_ptr<std::atomic<uint64_t>> waiting_items_ =
      std::make_shared<std::atomic<uint64_t>>();
  Event loaded_;
  bool is_first_look_ = true;
  std::map<std::string, Unowned> unowned_;
};

}  // namespace alloy::app
