#include "components/otelcol/receiver/jaeger/protobuf_batch.h"

#include <map>
#include <optional>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "base/protobuf.h"
#include "components/otelcol/receiver/jaeger/span.h"
#include "components/otelcol/shared/telemetry_builder.h"
#include "text/big_endian.h"

namespace alloy::otelcol::receiver_jaeger {
namespace {

using otlp::AnyValue;

enum class ValueType : uint8_t { text = 0, boolean = 1, integer = 2, real = 3, bytes = 4 };

class RequestReader {
 public:
  Result<otlp::Part> read(std::string_view request) {
    std::string_view batch;
    each_field(request, [&](const ProtobufReader& field) {
      if (field.field() == 1) batch = field.bytes();
    });
    std::string_view process;
    std::vector<std::string_view> spans;
    each_field(batch, [&](const ProtobufReader& field) {
      if (field.field() == 1 && field.is_bytes()) spans.push_back(field.bytes());
      if (field.field() == 2) process = field.bytes();
    });
    batch_process_ = process;
    for (const std::string_view span : spans) read_span(span, process);
    if (!problem_.empty()) return fail(std::move(problem_), ErrorKind::invalid);
    return builder_.build();
  }

 private:
  using Builder = TelemetryBuilder<otlp::Span>;
  // Spans with the same process, library and version stand together.
  using Place = std::pair<std::string_view, std::string_view>;
  struct ResourceOfProcess {
    Builder::ResourceItems* items = nullptr;
    std::map<Place, Builder::ScopeItems*> scopes;
  };

  template <class OnField>
  void each_field(std::string_view message, const OnField& on_field) {
    ProtobufReader fields(message);
    while (fields.next()) on_field(fields);
    if (fields.is_broken()) problem_ = "proto: illegal wireType or unexpected EOF";
  }

  uint64_t read_time(std::string_view message) {
    uint64_t seconds = 0;
    uint64_t nanoseconds = 0;
    each_field(message, [&](const ProtobufReader& field) {
      if (field.field() == 1) seconds = field.number();
      if (field.field() == 2) nanoseconds = field.number();
    });
    return seconds * 1'000'000'000 + nanoseconds;
  }

  void read_tag(std::string_view message, otlp::Attributes& attributes) {
    std::string_view key;
    std::string_view text;
    std::string_view bytes;
    uint64_t type = 0;
    uint64_t number = 0;
    double real = 0;
    each_field(message, [&](const ProtobufReader& field) {
      if (field.field() == 1) key = field.bytes();
      if (field.field() == 2) type = field.number();
      if (field.field() == 3) text = field.bytes();
      if (field.field() == 4 || field.field() == 5) number = field.number();
      if (field.field() == 6) real = field.floating();
      if (field.field() == 7) bytes = field.bytes();
    });
    put_tag(builder_.scratch(), attributes, key, [&] {
      switch (static_cast<ValueType>(type)) {
        case ValueType::text:
          return AnyValue::text(text);
        case ValueType::boolean:
          return AnyValue::boolean(number != 0);
        case ValueType::integer:
          return AnyValue::integer(static_cast<int64_t>(number));
        case ValueType::real:
          return AnyValue::real(real);
        case ValueType::bytes:
          return AnyValue::bytes(bytes);
      }
      const std::string unknown = fmt::format("<Unknown Jaeger TagType \"{}\">", type);
      return AnyValue::text(builder_.scratch().keep(std::string_view(unknown)));
    }());
  }

  void read_event(std::string_view message, otlp::Span& span) {
    auto& event = builder_.append(span.events);
    each_field(message, [&](const ProtobufReader& field) {
      if (field.field() == 1) event.time_unix_nano = read_time(field.bytes());
      if (field.field() == 2 && field.is_bytes()) read_tag(field.bytes(), event.attributes);
    });
    translate_event(event);
  }

  void read_trace_id(std::string_view bytes, TraceId& id) {
    if (bytes.size() != 16) return void(problem_ = "invalid length for TraceID");
    id = {from_big_endian(bytes.substr(0, 8)), from_big_endian(bytes.substr(8))};
  }
  uint64_t read_span_id(std::string_view bytes) {
    if (bytes.size() != 8) problem_ = "invalid length for SpanID";
    return from_big_endian(bytes);
  }

  void read_reference(std::string_view message, Relations& relations) {
    Reference& reference = relations.references.push_back(builder_.scratch(), {});
    each_field(message, [&](const ProtobufReader& field) {
      if (field.field() == 1) read_trace_id(field.bytes(), reference.trace);
      if (field.field() == 2) reference.span = read_span_id(field.bytes());
      if (field.field() == 3) reference.is_follower = field.number() == 1;
    });
  }

  void read_span(std::string_view message, std::string_view process) {
    otlp::Span span;
    span.status = otlp::Lazy<otlp::Status>(builder_.scratch());
    Relations relations;
    uint64_t duration = 0;
    each_field(message, [&](const ProtobufReader& field) {
      switch (field.field()) {
        case 1:
          return read_trace_id(field.bytes(), relations.trace);
        case 2:
          return void(relations.span = read_span_id(field.bytes()));
        case 3:
          return void(span.name = field.bytes());
        case 4:
          if (field.is_bytes()) read_reference(field.bytes(), relations);
          return;
        case 5:
          return void(span.flags = static_cast<uint32_t>(field.number()) & sampled_flag);
        case 6:
          return void(span.start_time_unix_nano = read_time(field.bytes()));
        case 7:
          return void(duration = read_time(field.bytes()));
        case 8:
          if (field.is_bytes()) read_tag(field.bytes(), span.attributes);
          return;
        case 9:
          if (field.is_bytes()) read_event(field.bytes(), span);
          return;
        case 10:  // A span's own process overrides that of the batch.
          return void(process = field.bytes());
        default:
          return;
      }
    });
    if (message.empty()) return;
    span.end_time_unix_nano = span.start_time_unix_nano + duration;
    auto& scope = scope_of(process, span.attributes);
    translate_span(builder_.scratch(), relations, TraceStateTag::becomes_field, span);
    builder_.add(scope) = span;
  }

  Builder::ScopeItems& scope_of(std::string_view process, otlp::Attributes& attributes) {
    Place library;
    if (const AnyValue* name = attributes.find("otel.scope.name")) {
      library.first = name->is(otlp::AnyKind::text) ? name->as_text() : "";
      attributes.remove("otel.scope.name");
      if (const AnyValue* version = attributes.find("otel.scope.version")) {
        library.second = version->is(otlp::AnyKind::text) ? version->as_text() : "";
        attributes.remove("otel.scope.version");
      }
    }
    ResourceOfProcess& resource = resource_of(process);
    Builder::ScopeItems*& scope = resource.scopes[library];
    if (scope == nullptr) {
      scope = &builder_.add_scope(*resource.items);
      if (!library.first.empty() || !library.second.empty()) {
        scope->scope.edit().name = library.first;
        scope->scope.edit().version = library.second;
      }
    }
    return *scope;
  }

  ResourceOfProcess& resource_of(std::string_view process) {
    // The process of the batch isn't compared again for each span.
    const bool is_of_batch = process.data() == batch_process_.data();
    if (is_of_batch && batch_resource_ != nullptr) return *batch_resource_;
    ResourceOfProcess& resource = resources_[process];
    if (is_of_batch) batch_resource_ = &resource;
    if (resource.items != nullptr) return resource;
    resource.items = &builder_.add_resource();
    std::string_view service;
    otlp::Attributes attributes;
    each_field(process, [&](const ProtobufReader& field) {
      if (field.field() == 1) service = field.bytes();
      if (field.field() == 2 && field.is_bytes()) read_tag(field.bytes(), attributes);
    });
    constexpr std::string_view no_service = "OTLPResourceNoServiceName";
    if (service == no_service) {
      attributes.clear();
    } else {
      translate_process(builder_.scratch(), service, attributes);
    }
    resource.items->resource.edit().attributes = attributes;
    return resource;
  }

  Builder builder_;
  std::map<std::string_view, ResourceOfProcess> resources_;  // The key is the encoded process.
  std::string_view batch_process_;                           // Points into the request.
  ResourceOfProcess* batch_resource_ = nullptr;
  std::string problem_;
};

}  // namespace

Result<otlp::Part> read_post_spans(std::string_view request) {
  return RequestReader().read(request);
}

}  // namespace alloy::otelcol::receiver_jaeger
