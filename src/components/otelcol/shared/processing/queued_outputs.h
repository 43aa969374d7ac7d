// The settings of a queue in the middle of a pipeline, whose outputs are the next components.
#pragma once

#include <vector>

#include "components/otelcol/shared/consumer.h"
#include "components/otelcol/shared/exporting/signal_queue.h"

namespace alloy::otelcol {

// Each output gets the batches in order and at its own pace, and none is ever given up.
SignalQueue::Settings settings_for_outputs(const std::vector<ConsumerPointer>& consumers,
                                           const std::string& processor_id = {});

}  // namespace alloy::otelcol
