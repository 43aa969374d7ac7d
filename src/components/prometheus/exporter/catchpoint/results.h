// Converts Catchpoint's test results to metrics.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "base/error.h"
#include "base/mutex.h"
#include "components/shared/exporter/metrics.h"

namespace alloy::prometheus::exporter_catchpoint {

// Keeps the last result of each test from each node. Thread-safe.
class Results {
 public:
  explicit Results(uint64_t bytes_max = UINT64_MAX) : bytes_max_(bytes_max) {}

  // Takes the body of a webhook, which describes one run of a test.
  Result<> take(std::string_view json, SteadyTime now);
  void write(Metrics& out);
  // Forgets tests that no longer run.
  void sweep(SteadyTime now);

 private:
  struct Run {
    SteadyTime at;
    std::vector<double> values;  // In the order of the measurement table; NaN if missing.
  };

  const uint64_t bytes_max_;
  Mutex mutex_;
  uint64_t bytes_ GUARDED_BY(mutex_) = 0;
  // The key consists of the texts that identify the test and the node.
  std::map<std::vector<std::string>, Run> runs_ GUARDED_BY(mutex_);
  bool understood_last_ GUARDED_BY(mutex_) = true;
};

}  // namespace alloy::prometheus::exporter_catchpoint
