// Measures how much a container logs, for a cluster that shares containers by load.
#pragma once

#include <optional>

#include "services/cluster/cluster_load.h"

namespace alloy::loki {

class LogVolume {
 public:
  explicit LogVolume(WallTime begin) : begin_(begin) {}

  // Lines older than `begin` don't count, since a node that takes over reads them at full speed.
  void add(WallTime written, size_t bytes) {
    if (written >= begin_) bytes_ += bytes;
  }

  // Returns the average of the last five to ten minutes, or nothing during the first half minute.
  std::optional<uint64_t> load(WallTime now) {
    if (now - begin_ < 30s) return std::nullopt;
    if (now - begin_ > 10min) {
      begin_ += (now - begin_) / 2;
      bytes_ /= 2;
    }
    return load_of_bytes(bytes_, now - begin_);
  }

 private:
  WallTime begin_;
  uint64_t bytes_ = 0;
};

}  // namespace alloy::loki
