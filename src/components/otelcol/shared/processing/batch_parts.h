// Offers a batch of OTLP again in halves if a component finds it too large.
#pragma once

#include "components/otelcol/shared/processing/offer.h"
#include "signals/otlp/batch.h"
#include "signals/pass_part.h"
#include "signals/receiver.h"

namespace alloy::otelcol {

// Returns the options for passing a batch on whole, before halve_if_too_large() gets the result.
Offer::Terms terms_of_whole(const otlp::Batch& batch);

// Offers a batch again in halves if `next` has found it too large; otherwise returns `taken`. A
// client can send less instead, but a queue, a file or a scrape can't. The error tells how many
// items were left out.
Result<> halve_if_too_large(Result<> taken, Receiver<otlp::Batch>& next, const otlp::Batch& batch);

}  // namespace alloy::otelcol
