#include "components/otelcol/receiver/jaeger/thrift_batch.h"

#include <fmt/format.h>

#include "base/text.h"
#include "components/otelcol/receiver/jaeger/span.h"
#include "components/otelcol/shared/telemetry_builder.h"

namespace alloy::otelcol::receiver_jaeger {
namespace {

using otlp::AnyValue;
using Builder = TelemetryBuilder<otlp::Span>;

enum class TagType : uint8_t { text = 0, real = 1, boolean = 2, integer = 3, bytes = 4 };

uint64_t microseconds(int64_t value) { return static_cast<uint64_t>(value) * 1000; }

class BatchReader {
 public:
  BatchReader(ThriftReader& reader, Builder& builder)
      : reader_(reader), builder_(builder), scratch_(builder.scratch()) {}

  // Returns the missing part of the batch, or an empty text.
  std::string_view read() {
    auto& resource = builder_.add_resource();
    auto& scope = builder_.add_scope(resource);
    bool has_process = false;
    bool has_spans = false;
    reader_.read_struct([&](const ThriftField& field) {
      if (field.is(1, ThriftType::structure)) {
        has_process = true;
        read_process(resource.resource.edit().attributes);
      } else if (field.is(2, ThriftType::list)) {
        has_spans = true;
        reader_.read_list(ThriftType::structure, [&] { read_span(scope); });
      } else {
        return false;
      }
      return true;
    });
    return !has_process ? "Process" : !has_spans ? "Spans" : "";
  }

 private:
  void read_process(otlp::Attributes& attributes) {
    attributes.clear();  // Only a batch's last process field counts.
    std::string_view service;
    reader_.read_struct([&](const ThriftField& field) {
      if (field.is(1, ThriftType::text)) return service = reader_.text(), true;
      return field.is(2, ThriftType::list) && read_tags(attributes);
    });
    translate_process(scratch_, service, attributes);
  }

  bool read_tags(otlp::Attributes& attributes) {
    reader_.read_list(ThriftType::structure, [&] { read_tag(attributes); });
    return true;
  }

  void read_tag(otlp::Attributes& attributes) {
    std::string_view key;
    int64_t type = 0;
    std::string_view text;
    std::string_view bytes;
    double real = 0;
    bool boolean = false;
    int64_t integer = 0;
    reader_.read_struct([&](const ThriftField& field) {
      if (field.is(1, ThriftType::text)) return key = reader_.text(), true;
      if (field.is(2, ThriftType::i32)) return type = reader_.number(field.type), true;
      if (field.is(3, ThriftType::text)) return text = reader_.text(), true;
      if (field.is(4, ThriftType::real)) return real = reader_.real(), true;
      if (field.is(5, ThriftType::boolean)) return boolean = reader_.boolean(), true;
      if (field.is(6, ThriftType::i64)) return integer = reader_.number(field.type), true;
      if (field.is(7, ThriftType::text)) return bytes = reader_.text(), true;
      return false;
    });
    put_tag(scratch_, attributes, key, [&] {
      switch (static_cast<TagType>(type)) {
        case TagType::text:
          return AnyValue::text(text);
        case TagType::real:
          return AnyValue::real(real);
        case TagType::boolean:
          return AnyValue::boolean(boolean);
        case TagType::integer:
          return AnyValue::integer(integer);
        case TagType::bytes:
          return AnyValue::bytes(bytes);
      }
      return AnyValue::text("<Unknown Jaeger TagType \"<UNSET>\">");
    }());
  }

  void read_event(otlp::Span& span) {
    auto& event = builder_.append(span.events);
    reader_.read_struct([&](const ThriftField& field) {
      if (field.is(1, ThriftType::i64))
        return event.time_unix_nano = microseconds(reader_.number(field.type)), true;
      return field.is(2, ThriftType::list) && read_tags(event.attributes);
    });
    translate_event(event);
  }

  void read_reference(Relations& relations) {
    Reference& reference = relations.references.push_back(scratch_, {});
    reader_.read_struct([&](const ThriftField& field) {
      if (field.type != ThriftType::i32 && field.type != ThriftType::i64) return false;
      const int64_t value = reader_.number(field.type);
      if (field.id == 1) reference.is_follower = value == 1;
      if (field.id == 2) reference.trace.low = static_cast<uint64_t>(value);
      if (field.id == 3) reference.trace.high = static_cast<uint64_t>(value);
      if (field.id == 4) reference.span = static_cast<uint64_t>(value);
      return true;
    });
  }

  void read_span(Builder::ScopeItems& scope) {
    otlp::Span& span = builder_.add(scope);
    Relations relations;
    int64_t duration = 0;
    reader_.read_struct([&](const ThriftField& field) {
      if (field.type == ThriftType::i32 || field.type == ThriftType::i64) {
        const int64_t value = reader_.number(field.type);
        const auto id = static_cast<uint64_t>(value);
        if (field.id == 1) relations.trace.low = id;
        if (field.id == 2) relations.trace.high = id;
        if (field.id == 3) relations.span = id;
        if (field.id == 4) relations.parent = id;
        if (field.id == 7) span.flags = static_cast<uint32_t>(value) & sampled_flag;
        if (field.id == 8) span.start_time_unix_nano = microseconds(value);
        if (field.id == 9) duration = value;
        return true;
      }
      if (field.is(5, ThriftType::text)) return span.name = reader_.text(), true;
      if (field.type != ThriftType::list) return false;
      if (field.id == 6) {
        reader_.read_list(ThriftType::structure, [&] { read_reference(relations); });
      } else if (field.id == 10) {
        read_tags(span.attributes);
      } else if (field.id == 11) {
        reader_.read_list(ThriftType::structure, [&] { read_event(span); });
      } else {
        return false;
      }
      return true;
    });
    span.end_time_unix_nano = span.start_time_unix_nano + microseconds(duration);
    translate_span(scratch_, relations, TraceStateTag::stays, span);
  }

  ThriftReader& reader_;
  Builder& builder_;
  Scratch& scratch_;
};

Result<otlp::Part> finish(const ThriftReader& reader, std::string_view missing,
                          const Builder& builder) {
  if (reader.is_broken()) return fail("error reading struct: unexpected end or type");
  if (missing.empty()) return builder.build();
  return fail(fmt::format("Required field {} is not set", missing));
}

}  // namespace

Result<otlp::Part> read_thrift_batch(std::string_view body) {
  ThriftReader reader(ThriftReader::Protocol::binary, body);
  Builder builder;
  const std::string_view missing = BatchReader(reader, builder).read();
  return finish(reader, missing, builder);
}

Result<otlp::Part> read_thrift_call(ThriftReader::Protocol protocol, std::string_view datagram) {
  ThriftReader reader(protocol, datagram);
  const std::string_view method = reader.read_call();
  if (reader.is_broken()) return fail("not a call in this protocol of Thrift");
  if (method != "emitBatch") return fail(fmt::format("unknown method {}", quote_abridged(method)));
  Builder builder;
  std::string_view missing = "Batch";
  reader.read_struct([&](const ThriftField& field) {
    if (!field.is(1, ThriftType::structure)) return false;
    missing = BatchReader(reader, builder).read();
    return true;
  });
  return finish(reader, missing, builder);
}

}  // namespace alloy::otelcol::receiver_jaeger
