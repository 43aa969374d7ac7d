// Runs the collectors one after the other at each scrape. If one fails, only its own metrics are
// missing, and the failure is reported.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "base/log.h"
#include "base/mutex.h"
#include "components/prometheus/exporter/unix/collector.h"

namespace alloy::prometheus::exporter_unix {

class Node {
 public:
  static Result<std::shared_ptr<Node>> create(Arguments arguments, const Logger& logger,
                                              Clock& clock);

  // The metrics as Prometheus text. From any thread that may block; scrapes wait for each other.
  std::string collect(Metrics metrics = {});

 private:
  struct Entry {
    std::string_view name;
    std::unique_ptr<Collector> collector;
    std::string last_error;  // Each error is logged once, until it changes.
  };

  Node(Logger logger, Clock& clock) : logger_(std::move(logger)), clock_(clock) {}
  void run(Entry& entry, Metrics& out);
  void add_own_metrics(Metrics& out) const REQUIRES(mutex_);
  void tell_conflicts(const Metrics& metrics) REQUIRES(mutex_);

  Logger logger_;
  Clock& clock_;
  bool counts_scrapes_ = false;
  Mutex mutex_;
  std::vector<Entry> entries_ GUARDED_BY(mutex_);
  double conflicts_ GUARDED_BY(mutex_) = 0;
  double scrapes_ GUARDED_BY(mutex_) = 0;
  std::string last_conflict_ GUARDED_BY(mutex_);
};

}  // namespace alloy::prometheus::exporter_unix
