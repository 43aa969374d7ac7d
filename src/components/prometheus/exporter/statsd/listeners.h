// Receives StatsD lines: datagrams over UDP and a Unix socket, and connections over TCP.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/executor.h"
#include "base/mutex.h"
#include "components/prometheus/exporter/statsd/event_queue.h"
#include "components/prometheus/exporter/statsd/line_parser.h"
#include "components/prometheus/exporter/statsd/relay.h"
#include "components/shared/incoming/line_server.h"

namespace alloy::prometheus::exporter_statsd {

// Processes the received data.
struct LineHandler {
  TagStyles styles;
  SelfCounters& counters;
  EventQueue& queue;
  std::shared_ptr<Relay> relay = nullptr;
  incoming::Admission& admission;
  Logger logger;
  std::shared_ptr<const void> owner;  // Keeps the counters and the queue alive.

  // Parses one line, given without its line end.
  void take(std::string_view line, Events& out) const;
  // Parses a packet of lines that are separated by line ends.
  Events take_packet(std::string_view packet) const;
};

// The handler of the latest arguments. Ports and their connections outlive each handler.
class CurrentHandler {
 public:
  void set(std::shared_ptr<const LineHandler> handler) {
    const MutexLock lock(mutex_);
    handler_.swap(handler);
  }
  std::shared_ptr<const LineHandler> get() const {
    const MutexLock lock(mutex_);
    return handler_;
  }

 private:
  mutable Mutex mutex_;
  std::shared_ptr<const LineHandler> handler_ GUARDED_BY(mutex_);
};

// The intake must outlive the listener.
using Listener = incoming::LineServer;

Result<std::unique_ptr<Listener>> listen_udp(Executor& executor, const std::string& address,
                                             int buffer_bytes, const CurrentHandler& current);
Result<std::unique_ptr<Listener>> listen_tcp(Executor& executor, const std::string& address,
                                             const CurrentHandler& current);
// try_unixgram() checks the path for a component's dry run (net/socket/dry_run_ports.h). The `mode`
// of listen_unixgram() is octal as for chmod, such as "755".
Result<> try_unixgram(Executor& executor, const std::string& path);
Result<std::unique_ptr<Listener>> listen_unixgram(Executor& executor, const std::string& path,
                                                  const std::string& mode, int buffer_bytes,
                                                  const LineHandler& line_handler,
                                                  const Logger& logger);

}  // namespace alloy::prometheus::exporter_statsd
