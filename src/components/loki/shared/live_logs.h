// Shows the changes that a component makes to entries, for watchers in the UI.
#pragma once

#include <memory>
#include <string>

#include "component/component.h"
#include "services/live_debugging.h"
#include "signals/log_batch.h"

namespace alloy::loki {

class LiveLogs {
 public:
  // Shows nothing where the program runs without live debugging.
  explicit LiveLogs(const Options& options)
      : channel_(options.services.find<LiveDebugging>(), options.global_id()) {}

  // These tell whether live debugging has a watcher, and whether one reads lines. Fast if none.
  bool is_watched() const { return channel_.is_watched(); }
  bool is_read() const { return channel_.is_read(); }

  // Reports how many entries were passed on, with their texts if somebody reads them.
  void show(size_t count, std::vector<std::string> records) const {
    channel_.publish(
        {.type = LiveDataType::loki_log, .count = count, .records = std::move(records)});
  }

  // A live debugging stream passes on no more records than this between two flushes.
  static constexpr size_t records_max = 1000;

 private:
  LiveDebugging::Channel channel_;
};

}  // namespace alloy::loki
