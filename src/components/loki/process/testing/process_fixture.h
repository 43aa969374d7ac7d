// loki.process with a receiver behind it, for tests.
#pragma once

#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "base/mutex.h"
#include "component/testing/component_harness.h"
#include "signals/log_batch_builder.h"
#include "signals/logs_receiver.h"

namespace alloy {

extern const ComponentType loki_process;

// Keeps what it gets, or refuses it.
class ProcessSink final : public LogsReceiver {
 public:
  explicit ProcessSink(SeriesStore& store) : store_(store) {}

  Result<> receive(const LogBatch& batch) override {
    const MutexLock lock(mutex_);
    if (refuses_) return fail("not now", ErrorKind::full);
    for (const LogEntry& entry : batch.entries) {
      lines_.push_back(store_.describe(*entry.labels) + " " + std::string(entry.line));
      times_.push_back(entry.timestamp_ns);
    }
    if (batch.delivery != nullptr && holds_) held_.push_back(batch.delivery);
    return {};
  }
  std::vector<std::string> take() {
    const MutexLock lock(mutex_);
    return std::exchange(lines_, {});
  }
  // Returns the times of all received entries.
  std::vector<int64_t> times() const {
    const MutexLock lock(mutex_);
    return times_;
  }
  void set_refuses(bool refuses) {
    const MutexLock lock(mutex_);
    refuses_ = refuses;
  }

 private:
  SeriesStore& store_;
  mutable Mutex mutex_;
  std::vector<std::string> lines_ GUARDED_BY(mutex_);
  std::vector<int64_t> times_ GUARDED_BY(mutex_);
  std::vector<DeliveryPointer> held_ GUARDED_BY(mutex_);
  bool refuses_ GUARDED_BY(mutex_) = false;
  bool holds_ GUARDED_BY(mutex_) = false;
};

class ProcessFixture {
 public:
  ProcessFixture() {
    harness.services().add<SeriesStore>(store);
    harness.variables().set("sink", encapsulate<LogsReceiver>(sink));
  }

  Result<> configure(std::string_view stages) {
    return harness.update("forward_to = [sink]\n" + std::string(stages));
  }
  Result<> send(std::vector<std::string_view> lines, DeliveryPointer delivery = nullptr) {
    LogBatchBuilder batch;
    const Label labels[] = {{"job", job}};
    const Series* series = batch.hold(store.intern(labels));
    for (const std::string_view line : lines) {
      batch.entries().push_back({.labels = series, .timestamp_ns = 1, .line = batch.keep(line)});
    }
    return receiver()->receive(batch.batch(std::move(delivery)));
  }
  LogsReceiverPointer receiver() {
    const Value exports = harness.exports_value();
    const auto* handle = dynamic_cast<const Handle<LogsReceiver>*>(
        exports.as_object()->find("receiver")->as_capsule().get());
    REQUIRE(handle != nullptr);
    return handle->target();
  }

  std::string job = "t";
  SeriesStore store;
  std::shared_ptr<ProcessSink> sink = std::make_shared<ProcessSink>(store);
  ComponentHarness harness{loki_process};
};

}  // namespace alloy
