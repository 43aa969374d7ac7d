// For a processor that encodes its result itself, and not through an EditedBatch:
//
//   const ReplacedBatch replaced(batch, std::move(encoded));
//   return pass(EditedBatch(replaced.batch(), clock));
#pragma once

#include <memory>
#include <string>
#include <utility>

#include "components/otelcol/shared/processing/offer.h"
#include "signals/otlp/request_budget.h"

namespace alloy::otelcol {

// Lowers a result's budget by half of its base amount if the batch can be retried in halves. A
// result is in memory several times until it is queued, beside what other outputs are sending.
void prefer_halves(otlp::RequestBudget& budget);

// Frees the bytes of a large batch that nobody else needs (see Offer::Terms::spare).
void free_if_spare(const otlp::Batch& batch);

// This object holds an Offer, so it must not live across a co_await.
class ReplacedBatch {
 public:
  // The result has the same items as `former`, which may be left without bytes.
  ReplacedBatch(const otlp::Batch& former, std::string encoded)
      : batch_(replace(former, std::move(encoded))), offer_({.spare = &batch_}) {}

  const otlp::Batch& batch() const { return batch_; }

 private:
  static otlp::Batch replace(const otlp::Batch& former, std::string encoded) {
    otlp::Batch made = former;
    made.memory = std::make_shared<std::string>(std::move(encoded));
    made.encoded = *made.memory;
    free_if_spare(former);
    return made;
  }

  mutable otlp::Batch batch_;  // The next processor may free the batch's bytes.
  const Offer offer_;
};

}  // namespace alloy::otelcol
