// Batches that wait until a processor has the information it needs. Their senders wait for the
// response.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "base/log.h"
#include "signals/otlp/batch.h"

namespace alloy::otelcol {

// This class isn't thread-safe.
class HeldBatches {
 public:
  // Keeps a copy of the batch. Returns false if there is no room.
  bool hold(const otlp::Batch& batch) {
    if (bytes_ + batch.encoded.size() > bytes_max) return false;
    bytes_ += batch.encoded.size();
    held_.push_back({.encoded = std::string(batch.encoded),
                     .batch = batch,
                     .way = batch.delivery ? batch.delivery->way() : 0});
    return true;
  }
  // Removes and returns all held batches, so that they can be passed on without a lock.
  HeldBatches take() { return std::exchange(*this, HeldBatches()); }
  // If a batch is refused, a waiting sender gets the error. Otherwise, it is logged.
  void pass_on(const auto& pass, const Logger& logger) {
    for (Held& each : held_) {
      each.batch.encoded = each.encoded;
      const Delivery::Fork resumed(each.batch.delivery.get(), each.way);
      const auto passed = pass(each.batch);
      if (passed) continue;
      if (!each.batch.delivery) {
        logger.error("telemetry that had waited was not taken",
                     {{"err", passed.error()}, {"items", each.batch.items}});
        continue;
      }
      each.batch.delivery->fail(Refusal::of(passed.error()));
    }
    held_.clear();
  }

 private:
  static constexpr size_t bytes_max = 32 << 20;
  struct Held {
    std::string encoded;
    otlp::Batch batch;
    uint64_t way = 0;
  };
  std::vector<Held> held_;
  size_t bytes_ = 0;
};

}  // namespace alloy::otelcol
