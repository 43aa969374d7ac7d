// For tests of sources: keeps the entries that it gets as text.
#pragma once

#include <string>
#include <vector>

#include <fmt/format.h>

#include "base/mutex.h"
#include "components/shared/outgoing/storage/line_route.h"
#include "signals/logs_receiver.h"

namespace alloy::loki {

class TestCollector final : public LogsReceiver, public outgoing::LeadsLinesToDestinations {
 public:
  explicit TestCollector(const SeriesStore& store) : store_(store) {}

  Result<> receive(const LogBatch& batch) override {
    const MutexLock lock(mutex_);
    if (refusals_left_ > 0) {
      --refusals_left_;
      return fail("full", ErrorKind::full);
    }
    for (const LogEntry& entry : batch.entries)
      lines_.push_back(fmt::format("{} {}", store_.describe(*entry.labels), entry.line));
    return {};
  }

  outgoing::OutputIdentity line_destinations() const override {
    const MutexLock lock(mutex_);
    return destinations_;
  }
  // Without a tenant, the collector leads to no destination.
  void set_tenant(std::string tenant) {
    const MutexLock lock(mutex_);
    destinations_ = {{.address = "http://loki", .tenant = std::move(tenant)}};
  }

  // "{job="x"} text", in the order of arrival.
  std::vector<std::string> lines() const {
    const MutexLock lock(mutex_);
    return lines_;
  }
  // Refuses so many batches from now on.
  void refuse(int times) {
    const MutexLock lock(mutex_);
    refusals_left_ = times;
  }

 private:
  const SeriesStore& store_;
  mutable Mutex mutex_;
  std::vector<std::string> lines_ GUARDED_BY(mutex_);
  outgoing::OutputIdentity destinations_ GUARDED_BY(mutex_);
  int refusals_left_ GUARDED_BY(mutex_) = 0;
};

}  // namespace alloy::loki
