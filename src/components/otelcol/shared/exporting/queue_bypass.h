// Prepares a batch that bypasses a queue (Admit::unstored) for the queue's outputs.
#pragma once

#include <string_view>
#include <vector>

#include "components/otelcol/shared/exporting/signal_queue.h"

namespace alloy::otelcol {

bool bypasses_queues(const otlp::Batch& batch);

struct BypassingPart {
  size_t output = 0;  // The index into the settings' outputs.
  otlp::Batch batch;
};
// Cuts the batch to the maximum size, but joins it with no other. If it comes again after a
// failure, the parts that have arrived are left out. `queue` is a name that no other queue has.
std::vector<BypassingPart> cut_for_bypass(const otlp::Batch& batch,
                                          const SignalQueue::Settings& settings,
                                          std::string_view queue);

}  // namespace alloy::otelcol
