// Spans in JSON, as some tracers send them, and in protobuf, as agents pass them on
// (github.com/DataDog/datadog-agent, pkg/proto/datadog/trace).
#include <charconv>

#include "base/protobuf.h"
#include "components/otelcol/receiver/datadog/span.h"
#include "text/json_document.h"

namespace alloy::otelcol::receiver_datadog {
namespace {

using otlp::AnyValue;

uint64_t unsigned_of(const JsonNode& node) {
  uint64_t value = 0;
  const std::string digits = node.scalar_text();
  std::from_chars(digits.data(), digits.data() + digits.size(), value);
  return value;
}

DatadogSpan span_of(const JsonNode& node, Scratch& scratch) {
  DatadogSpan span{.service = scratch.keep(node["service"].text()),
                   .name = scratch.keep(node["name"].text()),
                   .resource = scratch.keep(node["resource"].text()),
                   .type = scratch.keep(node["type"].text()),
                   .trace = unsigned_of(node["trace_id"]),
                   .id = unsigned_of(node["span_id"]),
                   .parent = unsigned_of(node["parent_id"]),
                   .start_ns = unsigned_of(node["start"]),
                   .duration_ns = unsigned_of(node["duration"]),
                   .error = node["error"].integer()};
  for (const auto& [name, value] : node["meta"].members())
    span.tags.push_back(scratch, {scratch.keep(name), scratch.keep(value.text())});
  for (const auto& [name, value] : node["metrics"].members())
    span.measures.push_back(scratch, {scratch.keep(name), value.number()});
  return span;
}

class AgentReader {
 public:
  explicit AgentReader(Scratch& scratch) : scratch_(scratch) {}

  TracerPayload payload(std::string_view message) {
    TracerPayload payload;
    each_field(message, [&](const ProtobufReader& field) {
      if (!field.is_bytes()) return;
      switch (field.field()) {
        case 1:
          return void(payload.container_id = field.bytes());
        case 2:
          return void(payload.language = field.bytes());
        case 3:
          return void(payload.language_version = field.bytes());
        case 4:
          return void(payload.tracer_version = field.bytes());
        case 6:
          return void(payload.chunks.push_back(scratch_, chunk(field.bytes())));
        case 7:
          return void(payload.tags.push_back(scratch_, tag(field.bytes())));
        case 8:
          return void(payload.environment = field.bytes());
        case 9:
          return void(payload.host = field.bytes());
        case 10:
          return void(payload.version = field.bytes());
        default:
          return;
      }
    });
    return payload;
  }

  bool is_broken() const { return is_broken_; }

 private:
  template <class OnField>
  void each_field(std::string_view message, const OnField& on_field) {
    ProtobufReader fields(message);
    while (fields.next()) on_field(fields);
    if (fields.is_broken()) is_broken_ = true;
  }
  Tag tag(std::string_view message) {
    Tag tag;
    each_field(message, [&](const ProtobufReader& field) {
      if (field.field() == 1) tag.name = field.bytes();
      if (field.field() == 2) tag.value = field.bytes();
    });
    return tag;
  }
  Chunk chunk(std::string_view message) {
    Chunk chunk{.priority = 0};
    each_field(message, [&](const ProtobufReader& field) {
      if (field.field() == 1)
        chunk.priority = static_cast<int32_t>(static_cast<uint32_t>(field.number()));
      if (field.field() != 3) return;
      if (field.bytes().size() < span_bytes_min) return void(is_broken_ = true);
      chunk.spans.push_back(scratch_, agent_span(field.bytes()));
    });
    if (chunk.priority == priority_none) chunk.priority.reset();
    return chunk;
  }
  DatadogSpan agent_span(std::string_view message) {
    DatadogSpan span;
    each_field(message, [&](const ProtobufReader& field) {
      constexpr std::array texts = {&DatadogSpan::service, &DatadogSpan::name,
                                    &DatadogSpan::resource};
      constexpr std::array numbers = {&DatadogSpan::trace, &DatadogSpan::id, &DatadogSpan::parent,
                                      &DatadogSpan::start_ns, &DatadogSpan::duration_ns};
      const uint32_t number = field.field();
      if (number >= 1 && number <= 3) {
        span.*texts[number - 1] = field.bytes();
      } else if (number >= 4 && number <= 8) {
        span.*numbers[number - 4] = field.number();
      } else if (number == 9) {
        span.error = static_cast<int32_t>(static_cast<uint32_t>(field.number()));
      } else if (!field.is_bytes()) {
        return;
      } else if (number == 10) {
        span.tags.push_back(scratch_, tag(field.bytes()));
      } else if (number == 11) {
        Measure& measure = span.measures.push_back(scratch_, {});
        each_field(field.bytes(), [&](const ProtobufReader& part) {
          if (part.field() == 1) measure.name = part.bytes();
          if (part.field() == 2) measure.value = part.floating();
        });
      } else if (number == 12) {
        span.type = field.bytes();
      } else if (number == 14) {
        span.links.push_back(scratch_, agent_link(field.bytes()));
      } else if (number == 15) {
        span.events.push_back(scratch_, agent_event(field.bytes()));
      }
    });
    return span;
  }
  Link agent_link(std::string_view message) {
    Link link;
    each_field(message, [&](const ProtobufReader& field) {
      if (field.field() == 1) link.trace.low = field.number();
      if (field.field() == 2) link.trace.high = field.number();
      if (field.field() == 3) link.span = field.number();
      if (field.field() == 4 && field.is_bytes()) {
        const Tag attribute = tag(field.bytes());
        put(scratch_, link.attributes, attribute.name, AnyValue::text(attribute.value));
      }
      if (field.field() == 5) link.state = field.bytes();
      if (field.field() == 6) link.flags = static_cast<uint32_t>(field.number());
    });
    return link;
  }
  Event agent_event(std::string_view message) {
    Event event;
    each_field(message, [&](const ProtobufReader& field) {
      if (field.field() == 1) event.time_ns = field.number();
      if (field.field() == 2) event.name = field.bytes();
      if (field.field() != 3 || !field.is_bytes()) return;
      const Tag attribute = tag(field.bytes());
      put(scratch_, event.attributes, attribute.name, any_value(attribute.value));
    });
    return event;
  }
  // Field 1 holds the value's type, since the value fields are omitted when they are zero.
  AnyValue any_value(std::string_view message, bool is_element = false) {
    uint64_t type = 0;
    std::string_view text;
    uint64_t number = 0;
    double real = 0;
    const AnyValue list = AnyValue::array(scratch_);
    each_field(message, [&](const ProtobufReader& field) {
      if (field.field() == 1) type = field.number();
      if (field.field() == 2) text = field.bytes();
      if (field.field() == 3 || field.field() == 4) number = field.number();
      if (field.field() == 5) real = field.floating();
      if (field.field() != 6 || is_element) return;
      each_field(field.bytes(), [&](const ProtobufReader& element) {
        if (element.field() == 1 && element.is_bytes())
          list.as_array().push_back(scratch_, any_value(element.bytes(), true));
      });
    });
    if (type == 1) return AnyValue::boolean(number != 0);
    if (type == 2) return AnyValue::integer(static_cast<int64_t>(number));
    if (type == 3) return AnyValue::real(real);
    return type == 4 && !is_element ? list : AnyValue::text(text);
  }

  Scratch& scratch_;
  bool is_broken_ = false;
};

}  // namespace

Result<TracerPayload> read_json_traces(std::string_view body, Scratch& scratch) {
  TRY(const auto document, JsonDocument::parse(body));
  TracerPayload payload;
  for (const JsonNode& trace : document.root().elements()) {
    Chunk& chunk = payload.chunks.push_back(scratch, {});
    for (const JsonNode& node : trace.elements()) {
      const DatadogSpan span = span_of(node, scratch);
      if (span.trace == 0 || span.id == 0) return fail("a span has no id", ErrorKind::invalid);
      chunk.spans.push_back(scratch, span);
    }
  }
  TRY(document.check());
  return payload;
}

Result<otlp::List<TracerPayload>> read_agent_payload(std::string_view body, Scratch& scratch) {
  otlp::List<TracerPayload> payloads;
  AgentReader reader(scratch);
  ProtobufReader fields(body);
  while (fields.next())
    if (fields.field() == 5 && fields.is_bytes())
      payloads.push_back(scratch, reader.payload(fields.bytes()));
  if (fields.is_broken() || reader.is_broken())
    return fail("proto: cannot parse invalid wire-format data", ErrorKind::invalid);
  return payloads;
}

}  // namespace alloy::otelcol::receiver_datadog
