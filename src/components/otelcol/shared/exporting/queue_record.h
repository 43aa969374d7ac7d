// A batch as a sending queue keeps it on disk: with what is known of its sender.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "signals/otlp/batch.h"

namespace alloy::otelcol {

// The format of these records, as the log's headers name it.
inline constexpr uint32_t queue_record_format = 1;

struct QueueRecord {
  std::string_view encoded;                           // A part of the payload.
  std::shared_ptr<const otlp::ClientContext> client;  // Null: nothing is known.
};

// What stands in front of the telemetry in a record. `client` may be null. Only its metadata is
// kept.
std::string queue_record_head(size_t encoded_bytes, const otlp::ClientContext* client);
QueueRecord decode_queue_record(std::string_view payload);

}  // namespace alloy::otelcol
