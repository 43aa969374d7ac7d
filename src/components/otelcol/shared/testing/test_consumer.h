// For tests of otelcol components: keeps what it is given, as OTLP's JSON.
#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/mutex.h"
#include "components/otelcol/shared/consumer.h"
#include "values/scope.h"
#include "wire/otlp_json.h"

namespace alloy::otelcol {

class TestConsumer final : public Consumer {
 public:
  Result<> receive(const otlp::Batch& batch) override {
    const MutexLock lock(mutex_);
    has_refused_ |= is_full_ || refusal_.has_value();
    if (is_full_) return fail("full", ErrorKind::full);
    if (refusal_ && batch.delivery) {
      batch.delivery->fail(*refusal_);
      return {};
    }
    wire::append_otlp_json(batch.signal, batch.encoded, batches_.emplace_back());
    items_ += batch.items;
    return {};
  }
  // Returns the batches that have arrived since the last call.
  std::vector<std::string> take() {
    const MutexLock lock(mutex_);
    return std::exchange(batches_, {});
  }
  size_t items() const {
    const MutexLock lock(mutex_);
    return items_;
  }
  bool has_refused() const {
    const MutexLock lock(mutex_);
    return has_refused_;
  }
  // From now on everything fails so; nothing: no longer.
  void refuse(std::optional<Refusal> refusal) {
    const MutexLock lock(mutex_);
    refusal_ = std::move(refusal);
  }
  // Makes the consumer refuse every batch, or accept them again.
  void set_full(bool is_full) {
    const MutexLock lock(mutex_);
    is_full_ = is_full;
  }

 private:
  mutable Mutex mutex_;
  std::vector<std::string> batches_ GUARDED_BY(mutex_);
  size_t items_ GUARDED_BY(mutex_) = 0;
  std::optional<Refusal> refusal_ GUARDED_BY(mutex_);
  bool is_full_ GUARDED_BY(mutex_) = false;
  bool has_refused_ GUARDED_BY(mutex_) = false;
};

// Makes "test" of the configuration's expressions a consumer.
inline void use_as_output(Variables& variables, const std::shared_ptr<TestConsumer>& consumer) {
  variables.set("test", encapsulate<Consumer>(consumer));
}

// One log record with this text, encoded.
inline std::string encode_log(std::string_view text) {
  return wire::otlp_from_json(otlp::Signal::logs,
                              R"({"resourceLogs":[{"scopeLogs":[{"logRecords":[{"body":)"
                              R"({"stringValue":")" +
                                  std::string(text) + R"("}}]}]}]})")
      .value();
}

}  // namespace alloy::otelcol
