// Passes a batch on in several parts. Each part has a way of its own, and the delivery remembers
// which parts were taken. So a batch that comes again because a later part was refused doesn't
// repeat the earlier ones.
#pragma once

#include <functional>

#include "components/otelcol/shared/processing/offer.h"
#include "signals/otlp/batch.h"
#include "signals/receiver.h"

namespace alloy::otelcol {

struct PartName {
  const void* receiver = nullptr;
  size_t number = 0;
};

// Calls `send`, unless the part has been taken.
Result<> pass_part(const DeliveryPointer& whole, PartName name,
                   const std::function<Result<>()>& send);

// Returns the terms for the first offer of a batch, whose result goes to halve_if_too_large().
Offer::Terms terms_of_whole(const otlp::Batch& batch);

// Offers a batch again in halves if `next` has found it too large; otherwise returns `taken`. A
// client can send less instead, but a queue, a file or a scrape can't. The error tells how many
// items were left out.
Result<> halve_if_too_large(Result<> taken, Receiver<otlp::Batch>& next, const otlp::Batch& batch);

}  // namespace alloy::otelcol
