// Counts the records that the operators of a component couldn't use, and keeps an example of each.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/mutex.h"
#include "component/component.h"
#include "schema/fields.h"

namespace alloy::otelcol::operators {

// All methods may be called from any thread.
class OperatorFailures {
 public:
  // `metrics` must outlive this object.
  explicit OperatorFailures(MetricRegistry& metrics) : metrics_(metrics) {}

  void note(const std::string& id, std::string_view error, std::string_view body) {
    constexpr size_t bytes_max = 200;
    metrics_
        .counter("otelcol_operator_failed_records_total",
                 "Log records that an operator couldn't use.", {{"operator_id", id}})
        .add();
    const MutexLock lock(mutex_);
    Failure& last = by_id_[id];
    last = {id, last.records + 1, std::string(error.substr(0, bytes_max)),
            std::string(body.substr(0, bytes_max))};
  }
  void note_split(const std::string& id) {
    metrics_
        .counter("otelcol_operator_split_records_total",
                 "Pieces that were passed on because their record was too long to join.",
                 {{"operator_id", id}})
        .add();
  }
  std::optional<Described> debug_info() const {
    const MutexLock lock(mutex_);
    Info info;
    for (const auto& [id, failure] : by_id_) info.failures.push_back(failure);
    return by_id_.empty() ? std::nullopt : std::optional(described(std::move(info)));
  }

 private:
  struct Failure {
    std::string id;
    uint64_t records = 0;
    std::string error;
    std::string example;

    static constexpr auto schema() {
      return fields(
          optional<&Failure::id>("id", "The operator."),
          optional<&Failure::records>("failed_records", "Records that it couldn't use."),
          optional<&Failure::error>("last_error", "Why it couldn't use the last one."),
          optional<&Failure::example>("example", "Beginning of the body of that record."));
    }
  };
  struct Info {
    std::vector<Failure> failures;

    static constexpr auto schema() {
      return fields(blocks<&Info::failures>("operator", "The operators that have failed."));
    }
  };

  MetricRegistry& metrics_;
  mutable Mutex mutex_;
  std::map<std::string, Failure> by_id_ GUARDED_BY(mutex_);
};

}  // namespace alloy::otelcol::operators
