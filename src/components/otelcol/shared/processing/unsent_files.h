// Up to format 3, processors kept the batches that an output had refused in `unsent/`, one file for
// each batch and output. They are moved into the processor's queue at the start.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "component/component.h"
#include "components/shared/outgoing/storage/queue_place.h"
#include "signals/otlp/batch.h"

namespace alloy::otelcol {

// Call this before the queue is opened. Returns the number of damaged files. Blocks.
size_t move_unsent_files(const outgoing::QueuePlace& place, otlp::Signal signal,
                         const Options& component);

struct UnsentBatch {
  std::string output;                // The consumer that the batch waits for.
  std::vector<std::string> outputs;  // All outputs when the batch was stored.
  std::string sender;                // The client, from otlp::encode_client().
  std::string encoded;
};
// Reads the content of a file. Fails with the kind `invalid` if it is damaged.
Result<UnsentBatch> decode_unsent(std::string_view content);

}  // namespace alloy::otelcol
