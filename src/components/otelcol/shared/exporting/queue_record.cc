// A record is a message of the client's context (field 1) and the telemetry (field 2).
#include "components/otelcol/shared/exporting/queue_record.h"

#include "base/protobuf.h"

namespace alloy::otelcol {

queue::RecordInfo queue_record_info(size_t items, size_t bytes, size_t requests) {
  constexpr uint32_t format = 1;
  return {.counts = {static_cast<uint32_t>(items), static_cast<uint32_t>(bytes),
                     static_cast<uint32_t>(requests - 1)},
          .unpacked_bytes = static_cast<uint32_t>(bytes),
          .format = format};
}

std::string queue_record_head(const QueueRecord& content) {
  std::string head;
  if (!content.client.empty()) protobuf::append_bytes_field(head, 1, content.client);
  protobuf::append_tag(head, 2, WireType::bytes);
  protobuf::append_varint(head, content.encoded.size());
  return head;
}

// If the telemetry is in `record.shared`, the payload has only the header, without its last field's
// data.
QueueRecord decode_queue_record(const queue::Record& record) {
  QueueRecord content{.client = {}, .encoded = record.shared};
  for (ProtobufReader fields(record.payload); fields.next();) {
    if (fields.field() == 1) content.client = fields.bytes();
    if (fields.field() == 2 && record.shared.empty()) content.encoded = fields.bytes();
  }
  return content;
}

}  // namespace alloy::otelcol
