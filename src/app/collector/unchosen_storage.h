// A Collector needs no disk. So without --storage.path, `alloy otel` takes any folder that works,
// and doesn't count on finding it again.
#pragma once

#include <string>

#include "app/run_options.h"
#include "base/clock.h"
#include "base/task.h"
#include "services/self_metrics.h"

namespace alloy::app {

class UnchosenStorage {
 public:
  // Blocks. It takes the usual folder if that is writable and free, and otherwise a temporary one.
  explicit UnchosenStorage(const std::string& usual);
  // Removes a temporary folder, unless it has unsent data.
  ~UnchosenStorage();
  UnchosenStorage(const UnchosenStorage&) = delete;
  UnchosenStorage& operator=(const UnchosenStorage&) = delete;

  const std::string& path() const { return path_; }
  bool is_temporary() const { return is_temporary_; }
  bool has_unsent_data() const;

 private:
  bool claim();

  std::string path_;
  bool is_temporary_ = false;
  int claim_ = -1;  // This descriptor locks the folder until the program takes its usual lock.
};

// Returns how long shutdown may wait for the queues to drain. In a pod, that is its grace period.
// Elsewhere it is 0, unless the storage path is the default and a backend is accepting data.
Task<Duration> time_for_stop(const RunOptions* options, const SelfMetrics* metrics, Clock* clock);

}  // namespace alloy::app
