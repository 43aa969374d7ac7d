// Sends a copy of each line to another StatsD server, several in a datagram.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "base/log.h"
#include "base/metrics.h"
#include "base/mutex.h"
#include "base/task.h"

namespace alloy::prometheus::exporter_statsd {

class Relay {
 public:
  // Looks the address up. Its counters go to `metrics`.
  static Task<Result<std::unique_ptr<Relay>>> create(std::string address, size_t packet_size_max,
                                                     AnyExecutor blocking, MetricRegistry& metrics,
                                                     Logger logger);
  ~Relay();
  Relay(const Relay&) = delete;
  Relay& operator=(const Relay&) = delete;

  // Queues a line. It may be called from any thread, and never waits.
  void add(std::string_view line);
  // Sends the incomplete datagram each second until it is asked to stop, and then the rest.
  Task<> run(StopToken stop);

 private:
  Relay(std::string address, size_t packet_size_max, MetricRegistry& metrics, Logger logger);
  void send_packet() REQUIRES(mutex_);

  const std::string address_;
  const size_t packet_size_max_;
  const Logger logger_;
  Counter& packets_;
  Counter& long_lines_;
  Counter& lines_;
  Counter& failures_;
  alloy::Event changed_;
  int socket_ = -1;
  Mutex mutex_;
  std::string packet_ GUARDED_BY(mutex_);
};

}  // namespace alloy::prometheus::exporter_statsd
