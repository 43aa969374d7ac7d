// Lets an exporter take over the backlog that a removed batch processor held for it.
#pragma once

#include "components/shared/outgoing/storage/durable_queue.h"
#include "signals/otlp/batch.h"

namespace alloy::otelcol {

// Records whether a queue's reader feeds the exporter directly, which its name doesn't tell. A
// backlog must never skip a processor in between, which might filter or redact it.
void note_if_direct(queue::FileSystem& files, const queue::Log& log, const std::string& key,
                    std::string_view output_name);

// While this object exists, batches on this thread count as coming from the processor's queue.
class PassingProcessor {
 public:
  explicit PassingProcessor(std::string_view id) { id_ = id; }
  ~PassingProcessor() { id_ = {}; }
  static std::string_view id() { return id_; }

 private:
  static inline thread_local std::string_view id_;  // The caller owns the text.
};

// Is called at the end of a load. Returns true if the store may have got further logs.
bool take_over_removed_batches(const outgoing::QueueContext& context,
                               const outgoing::QueuePlace& exporter, otlp::Signal signal,
                               const std::string& key, outgoing::QueueStore& store);

}  // namespace alloy::otelcol
