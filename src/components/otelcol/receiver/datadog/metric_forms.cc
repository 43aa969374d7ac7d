// Metrics as they come in JSON (docs.datadoghq.com/api/latest/metrics) and protobuf
// (github.com/DataDog/agent-payload, proto/metrics/agent_payload.proto).
#include <fmt/format.h>

#include "base/protobuf.h"
#include "components/otelcol/receiver/datadog/metrics.h"
#include "text/json_document.h"

namespace alloy::otelcol::receiver_datadog {
namespace {

using otlp::AnyValue;

SeriesType type_of_number(uint64_t number) {
  return number == 1 ? SeriesType::count : number == 2 ? SeriesType::rate : SeriesType::gauge;
}

void add_json_tags(const JsonNode& tags, MetricWriter& writer, TagAttributes& attributes) {
  for (const std::string_view tag : tags.texts())
    attributes.add(writer.scratch().keep(tag), writer.scratch());
}

// Adds a resource of a series to its attributes, such as {"type": "device", "name": "sda"}.
void add_resource(std::string_view type, std::string_view name, Scratch& scratch,
                  TagAttributes& attributes) {
  if (type == "host") {
    attributes.set_host(name, scratch);
  } else {
    put(scratch, attributes.resource, type, AnyValue::text(name));
  }
}

class SeriesV2Reader {
 public:
  explicit SeriesV2Reader(MetricWriter& writer) : writer_(writer) {}

  void read(std::string_view message) {
    std::string_view name;
    std::string_view source;
    uint64_t type = 0;
    int64_t interval = 0;
    TagAttributes attributes;
    each_field(message, [&](const ProtobufReader& field) {
      if (field.field() == 1 && field.is_bytes()) read_resource(field.bytes(), attributes);
      if (field.field() == 2) name = field.bytes();
      if (field.field() == 3) attributes.add(field.bytes(), writer_.scratch());
      if (field.field() == 5) type = field.number();
      if (field.field() == 7) source = field.bytes();
      if (field.field() == 8) interval = static_cast<int64_t>(field.number());
    });
    put(writer_.scratch(), attributes.resource, "source", AnyValue::text(source));
    const auto series = writer_.series(name, type_of_number(type), attributes, interval);
    each_field(message, [&](const ProtobufReader& field) {
      if (field.field() != 4) return;
      double value = 0;
      int64_t seconds = 0;
      each_field(field.bytes(), [&](const ProtobufReader& part) {
        if (part.field() == 1) value = part.floating();
        if (part.field() == 2) seconds = static_cast<int64_t>(part.number());
      });
      writer_.add(series, seconds, value);
    });
  }
  bool is_broken() const { return is_broken_; }

 private:
  template <class OnField>
  void each_field(std::string_view message, const OnField& on_field) {
    ProtobufReader fields(message);
    while (fields.next()) on_field(fields);
    if (fields.is_broken()) is_broken_ = true;
  }
  void read_resource(std::string_view message, TagAttributes& attributes) {
    std::string_view type;
    std::string_view name;
    each_field(message, [&](const ProtobufReader& field) {
      if (field.field() == 1) type = field.bytes();
      if (field.field() == 2) name = field.bytes();
    });
    add_resource(type, name, writer_.scratch(), attributes);
  }

  MetricWriter& writer_;
  bool is_broken_ = false;
};

// Reads a repeated field of numbers, which may be packed or a single value.
template <class T, class Convert>
void read_numbers(const ProtobufReader& field, Scratch& scratch, otlp::List<T>& list,
                  const Convert& convert) {
  if (!field.is_bytes()) return void(list.push_back(scratch, convert(field.number())));
  ProtobufReader numbers(field.bytes());
  while (!numbers.at_end()) list.push_back(scratch, convert(numbers.varint()));
}

Sketch read_sketch(std::string_view message, Scratch& scratch) {
  Sketch sketch;
  ProtobufReader field(message);
  while (field.next()) {
    if (field.field() == 1) sketch.time_ns = field.number() * 1'000'000'000;
    if (field.field() == 2) sketch.count = field.number();
    if (field.field() == 3) sketch.min = field.floating();
    if (field.field() == 4) sketch.max = field.floating();
    if (field.field() == 6) sketch.sum = field.floating();
    if (field.field() == 7) {
      read_numbers(field, scratch, sketch.keys,
                   [](uint64_t value) { return ProtobufReader::decode_zigzag(value); });
    }
    if (field.field() == 8)
      read_numbers(field, scratch, sketch.counts, [](uint64_t value) { return value; });
  }
  return sketch;
}

Result<> read_sketch_series(std::string_view message, MetricWriter& writer) {
  std::string_view name;
  std::string_view host;
  TagAttributes attributes;
  ProtobufReader field(message);
  while (field.next()) {
    if (field.field() == 1) name = field.bytes();
    if (field.field() == 2) host = field.bytes();
    if (field.field() == 4) attributes.add(field.bytes(), writer.scratch());
  }
  attributes.set_host(host, writer.scratch());
  if (field.is_broken()) return fail("proto: illegal wireType", ErrorKind::invalid);
  const auto series = writer.series(name, SeriesType::sketch, attributes);
  ProtobufReader again(message);
  while (again.next())
    if (again.field() == 7) TRY(writer.add(series, read_sketch(again.bytes(), writer.scratch())));
  return {};
}

}  // namespace

Result<> read_series_v1(std::string_view json, MetricWriter& writer) {
  TRY(const auto document, JsonDocument::parse(json));
  for (const JsonNode& node : document.root()["series"].elements()) {
    TagAttributes attributes;
    attributes.set_host(writer.scratch().keep(node["host"].text()), writer.scratch());
    add_json_tags(node["tags"], writer, attributes);
    const std::string_view type_name = node["type"].text();
    const SeriesType type = type_name == "count"  ? SeriesType::count
                            : type_name == "rate" ? SeriesType::rate
                                                  : SeriesType::gauge;
    const auto series =
        writer.series(node["metric"].text(), type, attributes, node["interval"].integer());
    for (const JsonNode& point : node["points"].elements()) {
      const auto parts = point.elements();
      if (parts.size() != 2 || !parts[0] || !parts[1])
        return fail(fmt::format("a point of {} is not a time and a value", node["metric"].text()),
                    ErrorKind::invalid);
      writer.add(series, static_cast<int64_t>(parts[0].number()), parts[1].number());
    }
  }
  return document.check();
}

Result<> read_series_v2_json(std::string_view json, MetricWriter& writer) {
  TRY(const auto document, JsonDocument::parse(json));
  Scratch& scratch = writer.scratch();
  for (const JsonNode& node : document.root()["series"].elements()) {
    TagAttributes attributes;
    add_json_tags(node["tags"], writer, attributes);
    for (const JsonNode& resource : node["resources"].elements()) {
      add_resource(scratch.keep(resource["type"].text()), scratch.keep(resource["name"].text()),
                   scratch, attributes);
    }
    put(scratch, attributes.resource, "source",
        AnyValue::text(scratch.keep(node["source_type_name"].text())));
    const auto series = writer.series(node["metric"].text(),
                                      type_of_number(static_cast<uint64_t>(node["type"].integer())),
                                      attributes, node["interval"].integer());
    for (const JsonNode& point : node["points"].elements())
      writer.add(series, point["timestamp"].integer(), point["value"].number());
  }
  return document.check();
}

Result<> read_series_v2(std::string_view protobuf, MetricWriter& writer) {
  SeriesV2Reader reader(writer);
  ProtobufReader fields(protobuf);
  while (fields.next())
    if (fields.field() == 1 && fields.is_bytes()) reader.read(fields.bytes());
  if (fields.is_broken() || reader.is_broken())
    return fail("proto: illegal wireType", ErrorKind::invalid);
  return {};
}

Result<> read_check_runs(std::string_view json, MetricWriter& writer) {
  TRY(const auto document, JsonDocument::parse(json));
  // A single check may come without a list around it.
  const std::vector<JsonNode> checks =
      document.root().is_object() ? std::vector{document.root()} : document.root().elements();
  for (const JsonNode& node : checks) {
    TagAttributes attributes;
    attributes.set_host(writer.scratch().keep(node["host_name"].text()), writer.scratch());
    add_json_tags(node["tags"], writer, attributes);
    writer.add_status(writer.series(node["check"].text(), SeriesType::gauge, attributes),
                      node["timestamp"].integer(), node["status"].integer());
  }
  return document.check();
}

Result<> read_sketches(std::string_view protobuf, MetricWriter& writer) {
  ProtobufReader fields(protobuf);
  while (fields.next())
    if (fields.field() == 1 && fields.is_bytes()) TRY(read_sketch_series(fields.bytes(), writer));
  if (fields.is_broken()) return fail("proto: illegal wireType", ErrorKind::invalid);
  return {};
}

}  // namespace alloy::otelcol::receiver_datadog
