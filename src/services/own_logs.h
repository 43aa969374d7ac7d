// Hands the program's own log to receivers of logs (logging { write_to }).
#pragma once

#include <deque>
#include <memory>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/log.h"
#include "base/metrics.h"
#include "base/mutex.h"
#include "base/task.h"
#include "signals/logs_receiver.h"

namespace alloy {

class OwnLogs {
 public:
  using Restate = std::function<std::string(std::string line)>;
  OwnLogs(std::shared_ptr<LogSink> sink, SeriesStore& store, MetricRegistry& metrics,
          Restate restate = nullptr);
  ~OwnLogs();

  // Sets the receivers of log lines; an empty list disables forwarding. Thread-safe.
  void set_receivers(std::vector<LogsReceiverPointer> receivers);

  // Passes on log messages in a separate task, so that receivers can log as well. Lines wait in
  // memory while receivers refuse them. Beyond a limit, new lines are dropped and counted.
  Task<> run(StopToken stop);

 private:
  struct Line {
    int64_t timestamp_ns;
    std::string text;
  };
  void add(WallTime time, std::string_view text);
  bool hand_on();

  const std::shared_ptr<LogSink> sink_;
  SeriesStore& store_;
  MetricRegistry& metrics_;
  const Restate restate_;
  LogsFanout fanout_;
  Event added_;
  std::deque<Line> waiting_;  // Only used by run().
  DeliveryPointer delivery_;  // The acknowledgement of the batch being retried.
  std::shared_ptr<void> listening_;
  Mutex mutex_;
  std::vector<Line> lines_ GUARDED_BY(mutex_);
};

}  // namespace alloy
