// A batch as a sending queue keeps it on disk: with what is used of its sender's identity.
#pragma once

#include <string>
#include <string_view>

#include "queue/record.h"

namespace alloy::otelcol {

// The indices of the counts in a queue record's header.
inline constexpr size_t record_items_count = 0;
inline constexpr size_t record_bytes_count = 1;
inline constexpr size_t record_joined_count = 2;  // Requests joined to the record's first one.
// The index of a flag that is 1 if an earlier record has already counted the request.
inline constexpr size_t record_further_count = 3;

queue::RecordInfo queue_record_info(size_t items, size_t bytes, size_t requests = 1);

struct QueueRecord {
  std::string_view client;  // The client's encoded identity; see otlp::encode_client().
  std::string_view encoded;
};
// Returns what stands in front of the telemetry in a record.
std::string queue_record_head(const QueueRecord& content);
// The result is made of views into the record.
QueueRecord decode_queue_record(const queue::Record& record);

}  // namespace alloy::otelcol
