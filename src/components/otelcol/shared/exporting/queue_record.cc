// A record is a message of the client's context (field 1) and the telemetry (field 2).
#include "components/otelcol/shared/exporting/queue_record.h"

#include "base/protobuf.h"

namespace alloy::otelcol {
namespace {

std::shared_ptr<const otlp::ClientContext> decode_context(std::string_view encoded) {
  auto context = std::make_shared<otlp::ClientContext>();
  for (ProtobufReader entries(encoded); entries.next();) {
    auto& [name, values] = context->metadata.emplace_back();
    for (ProtobufReader entry(entries.bytes()); entry.next();) {
      if (entry.field() == 1) name = entry.bytes();
      if (entry.field() == 2) values.emplace_back(entry.bytes());
    }
  }
  return context;
}

}  // namespace

std::string queue_record_head(size_t encoded_bytes, const otlp::ClientContext* client) {
  std::string record;
  if (client != nullptr && !client->metadata.empty()) {
    ProtobufWriter context;
    for (const auto& [name, values] : client->metadata) {
      ProtobufWriter entry;
      entry.text(1, name);
      for (const std::string& value : values) entry.text(2, value);
      context.message(1, entry);
    }
    protobuf::append_bytes_field(record, 1, context.bytes());
  }
  protobuf::append_tag(record, 2, WireType::bytes);
  protobuf::append_varint(record, encoded_bytes);
  return record;
}

QueueRecord decode_queue_record(std::string_view payload) {
  QueueRecord record;
  for (ProtobufReader fields(payload); fields.next();) {
    if (fields.field() == 1) record.client = decode_context(fields.bytes());
    if (fields.field() == 2) record.encoded = fields.bytes();
  }
  return record;
}

}  // namespace alloy::otelcol
