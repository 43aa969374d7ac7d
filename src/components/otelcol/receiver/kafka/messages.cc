#include "components/otelcol/receiver/kafka/messages.h"

#include <memory>

#include <fmt/format.h>

#include "base/formats/unicode.h"
#include "base/protobuf.h"
#include "base/text.h"
#include "components/otelcol/receiver/jaeger/protobuf_batch.h"
#include "components/otelcol/receiver/kafka/azure_logs.h"
#include "components/otelcol/receiver/kafka/jaeger_json.h"
#include "components/otelcol/receiver/zipkin/formats.h"
#include "components/otelcol/shared/telemetry_builder.h"
#include "components/shared/file_tail/decoding/text_encoding.h"
#include "ottl/json_text.h"
#include "signals/otlp/request_budget.h"
#include "wire/otlp_json.h"

namespace alloy::otelcol::receiver_kafka {
namespace {

using otlp::AnyValue;
using otlp::Signal;
using TagTypes = receiver_zipkin::TagTypes;

// Wraps a parser that returns a whole request. Readers of small messages append directly.
template <class Read>
MessageReader reader_of(Read read) {
  return [read = std::move(read)](std::string_view message, uint64_t now_ns,
                                  std::string& encoded) -> Result<MessageContent> {
    TRY(const otlp::Part part, read(message, now_ns));
    encoded += part.encoded;
    return MessageContent{.items = part.items, .left_out = 0, .problem = ""};
  };
}

Result<MessageContent> append_checked(Signal signal, std::string_view message,
                                      std::string& encoded) {
  TRY(const size_t items, otlp::check_and_count(signal, message));
  encoded += message;
  return MessageContent{.items = items, .left_out = 0, .problem = ""};
}

// Reads a Kafka message that holds a single Jaeger span.
Result<otlp::Part> read_jaeger_span(std::string_view span) {
  ProtobufWriter batch;
  batch.text(1, span);
  ProtobufWriter request;
  request.message(1, batch);
  return receiver_jaeger::read_post_spans(request.bytes());
}

MessageReader traces_reader_of(std::string_view encoding) {
  if (encoding == "jaeger_proto") {
    return reader_of([](std::string_view message, uint64_t) { return read_jaeger_span(message); });
  }
  if (encoding == "jaeger_json") {
    return reader_of([](std::string_view message, uint64_t) -> Result<otlp::Part> {
      TRY(const std::string span, jaeger_span_from_json(message));
      return read_jaeger_span(span);
    });
  }
  if (encoding == "zipkin_proto") {
    return reader_of([](std::string_view message, uint64_t) {
      return receiver_zipkin::read_v2_protobuf(message, TagTypes::text);
    });
  }
  if (encoding == "zipkin_json") {
    return reader_of([](std::string_view message, uint64_t) {
      return receiver_zipkin::read_v2_json(message, TagTypes::text);
    });
  }
  if (encoding == "zipkin_thrift") {
    return reader_of([](std::string_view message, uint64_t) {
      return receiver_zipkin::read_v1_thrift(message);
    });
  }
  return nullptr;
}

Result<otlp::Part> read_object(std::string_view message, uint64_t now_ns) {
  TelemetryBuilder<otlp::LogRecord> logs;
  TRY(const AnyValue body, ottl::parse_json_text(message, logs.scratch()));
  if (!body.is(otlp::AnyKind::map)) return fail("the JSON is no object", ErrorKind::invalid);
  otlp::LogRecord& record = logs.add(logs.add_scope(logs.add_resource()));
  record.observed_time_unix_nano = now_ns;
  record.body = body;
  return logs.build();
}

// The fields of an AnyValue.
enum class BodyKind : uint32_t { text = 1, bytes = 7 };

// Appends a request with one record. There can be a million lines per second, so it is written in
// one go instead of by a builder.
MessageContent append_record(BodyKind kind, std::string_view body, uint64_t now_ns,
                             std::string& encoded) {
  const auto size_of_field = [](size_t size) { return 1 + protobuf::varint_size(size) + size; };
  const size_t value = size_of_field(body.size());
  const size_t record = size_of_field(value) + 1 + sizeof now_ns;
  const size_t scope = size_of_field(record);
  const size_t resource = size_of_field(scope);
  const auto begin = [&](uint32_t field, size_t size) {
    protobuf::append_tag(encoded, field, WireType::bytes);
    protobuf::append_varint(encoded, size);
  };
  begin(1, resource);  // LogsData.resource_logs
  begin(2, scope);     // ResourceLogs.scope_logs
  begin(2, record);    // ScopeLogs.log_records
  begin(5, value);     // The protobuf field LogRecord.body.
  protobuf::append_bytes_field(encoded, static_cast<uint32_t>(kind), body);
  protobuf::append_fixed64_field(encoded, 11, now_ns);  // LogRecord.observed_time_unix_nano
  return {.items = 1, .left_out = 0, .problem = ""};
}

bool is_ascii(std::string_view text) {
  unsigned char all = 0;
  for (const char c : text) all |= static_cast<unsigned char>(c);
  return all < 0x80;
}

Result<MessageReader> text_reader_of(const std::string& name) {
  auto found = file_tail::TextEncoding::find(name);
  if (!found)
    return std::unexpected(std::move(found).error().with_context("invalid text encoding"));
  const auto encoding = std::make_shared<file_tail::TextEncoding>(*std::move(found));
  return [encoding](std::string_view message, uint64_t now_ns, std::string& encoded) {
    if (encoding->is_verbatim() && is_ascii(message)) {  // ASCII text needs no copy.
      return append_record(BodyKind::text, message, now_ns, encoded);
    }
    std::string text;
    if (encoding->is_verbatim()) {
      text = valid_utf8(message);
    } else {
      encoding->append_decoded(text, message);
    }
    return append_record(BodyKind::text, text, now_ns, encoded);
  };
}

Result<MessageReader> logs_reader_of(const std::string& encoding,
                                     const std::string& program_version) {
  constexpr std::string_view text_prefix = "text_";
  if (encoding == "raw") {
    return [](std::string_view message, uint64_t now_ns, std::string& encoded) {
      return append_record(BodyKind::bytes, message, now_ns, encoded);
    };
  }
  if (encoding == "json") return reader_of(read_object);
  if (encoding == "azure_resource_logs") {
    return [program_version](std::string_view message, uint64_t, std::string& encoded) {
      return read_azure_logs(message, program_version, encoded);
    };
  }
  if (encoding == "text") return text_reader_of("utf-8");
  if (encoding.starts_with(text_prefix)) return text_reader_of(encoding.substr(text_prefix.size()));
  return MessageReader();
}

template <class Item>
Result<> add_to_each(const TextPairs& attributes, std::string& encoded) {
  Scratch scratch;
  const otlp::Lazy<otlp::Telemetry<Item>> telemetry(encoded, scratch);
  otlp::RequestBudget budget(encoded.size());
  for (const auto& resource : telemetry.read().resources) {
    for (const auto& [name, value] : attributes) {
      if (!budget.add_written(name.size() + value.size())) return budget.check();
      put(scratch, resource.edit().resource.edit().attributes, name, AnyValue::text(value));
    }
  }
  std::string changed;
  telemetry.append_to(changed);
  encoded = std::move(changed);
  return {};
}

}  // namespace

Result<MessageReader> message_reader_of(Signal signal, const std::string& encoding,
                                        const std::string& program_version) {
  if (encoding == "otlp_proto") {
    return [signal](std::string_view message, uint64_t, std::string& encoded) {
      return append_checked(signal, message, encoded);
    };
  }
  if (encoding == "otlp_json") {
    return [signal](std::string_view message, uint64_t,
                    std::string& encoded) -> Result<MessageContent> {
      TRY(const std::string read, wire::otlp_from_json(signal, message));
      return append_checked(signal, read, encoded);
    };
  }
  MessageReader reader;
  if (signal == Signal::traces) reader = traces_reader_of(encoding);
  if (signal == Signal::logs) {
    TRY(reader, logs_reader_of(encoding, program_version));
  }
  if (reader) return reader;
  return fail(fmt::format("unrecognized {} encoding {}", otlp::name_of(signal), quote(encoding)),
              ErrorKind::invalid);
}

Result<> add_to_resources(Signal signal, const TextPairs& attributes, std::string& encoded) {
  if (attributes.empty()) return {};
  if (signal == Signal::traces) return add_to_each<otlp::Span>(attributes, encoded);
  if (signal == Signal::metrics) return add_to_each<otlp::Metric>(attributes, encoded);
  return add_to_each<otlp::LogRecord>(attributes, encoded);
}

}  // namespace alloy::otelcol::receiver_kafka
