// Reads the queue of a prometheus.remote_write on disk: its series, and the number and times of
// their samples. It never writes, and the program may be running meanwhile.
#pragma once

#include <cstdint>
#include <limits>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/error.h"

namespace alloy::app {

struct WalSeries {
  std::vector<std::pair<std::string, std::string>> labels;  // The labels are sorted by name.
  int64_t oldest_ms = std::numeric_limits<int64_t>::max();
  int64_t newest_ms = std::numeric_limits<int64_t>::min();
  uint64_t samples = 0;  // Histograms count as samples too.

  // Returns the label's value, or an empty text if the series has no such label.
  std::string_view label(std::string_view name) const;
};

struct WalStatistics {
  std::vector<WalSeries> series;  // The series are sorted by their labels.
  uint64_t first_segment = 0;     // A segment is numbered after its first record.
  uint64_t last_segment = 0;
};

// `directory` is the component's folder (below --storage.path) or one within it. Data for endpoints
// with different settings is stored, and so counted, several times.
Result<WalStatistics> read_wal(const std::string& directory);

}  // namespace alloy::app
