#include "components/otelcol/receiver/kafka/jaeger_json.h"

#include <array>
#include <charconv>

#include <fmt/format.h>

#include "base/duration.h"
#include "base/protobuf.h"
#include "base/text.h"
#include "base/time/time_text.h"
#include "text/base64.h"
#include "text/json_document.h"
#include "text/number_text.h"

namespace alloy::otelcol::receiver_kafka {
namespace {

constexpr int64_t second = 1'000'000'000;

// Writes the fields of JSON objects with their numbers. Errors are reported at the end.
class SpanWriter {
 public:
  Result<std::string> write(const JsonNode& node) {
    ProtobufWriter span;
    write_ids(span, node);
    span.text(3, member(node, "operationName", "operation_name").text());
    for (const JsonNode& each : node["references"].elements()) {
      ProtobufWriter reference;
      write_ids(reference, each);
      reference.number(3, enumerator(member(each, "refType", "ref_type"), reference_types));
      span.message(4, reference);
    }
    span.number(5, static_cast<uint64_t>(integer(node["flags"])));
    span.message(6, time(member(node, "startTime", "start_time")));
    span.message(7, duration(node["duration"]));
    write_tags(span, 8, node["tags"]);
    for (const JsonNode& each : node["logs"].elements()) {
      ProtobufWriter log;
      log.message(1, time(each["timestamp"]));
      write_tags(log, 2, each["fields"]);
      span.message(9, log);
    }
    ProtobufWriter process;
    process.text(1, member(node["process"], "serviceName", "service_name").text());
    write_tags(process, 2, node["process"]["tags"]);
    span.message(10, process);
    if (!problem_.empty()) return fail(std::move(problem_), ErrorKind::invalid);
    return span.bytes();
  }

 private:
  static constexpr std::array<std::string_view, 2> reference_types = {"CHILD_OF", "FOLLOWS_FROM"};
  static constexpr std::array<std::string_view, 5> value_types = {"STRING", "BOOL", "INT64",
                                                                  "FLOAT64", "BINARY"};

  // A member may have its JSON name or its original protobuf name.
  static JsonNode member(const JsonNode& node, std::string_view name, std::string_view original) {
    const JsonNode found = node[name];
    return found ? found : node[original];
  }

  void refuse(std::string_view what, const JsonNode& node) {
    if (problem_.empty()) problem_ = fmt::format("{}: {}", what, quote(node.scalar_text()));
  }

  std::string bytes(const JsonNode& node) {
    const auto decoded = decode_base64(node.text(), Base64Alphabet::standard);
    if (!decoded) refuse("not base64", node);
    return decoded.value_or("");
  }

  int64_t integer(const JsonNode& node) {
    if (!node) return 0;
    const auto number = parse_integer(node.scalar_text());
    if (!number) refuse("not a whole number", node);
    return number.value_or(0);
  }

  // Reads a number, which is a string for values that JSON has no number for.
  double real(const JsonNode& node) {
    if (!node) return 0;
    const std::string text = node.scalar_text();
    double number = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
    if (error != std::errc() || end != text.data() + text.size()) refuse("not a number", node);
    return number;
  }

  template <size_t count>
  uint64_t enumerator(const JsonNode& node, const std::array<std::string_view, count>& names) {
    if (!node) return 0;
    const std::string text = node.scalar_text();
    for (size_t i = 0; i < count; ++i) {
      if (text == names[i] || text == std::to_string(i)) return i;
    }
    refuse("unknown value", node);
    return 0;
  }

  // The well-known types Timestamp and Duration have the same fields.
  static ProtobufWriter nanoseconds(int64_t count) {
    ProtobufWriter message;
    message.number(1, static_cast<uint64_t>(count / second));
    message.number(2, static_cast<uint64_t>(count % second));
    return message;
  }
  ProtobufWriter time(const JsonNode& node) {
    if (!node) return {};
    const auto time = parse_rfc3339(node.text());
    if (!time) refuse("not a time", node);
    return nanoseconds(time ? time->time_since_epoch().count() : 0);
  }
  ProtobufWriter duration(const JsonNode& node) {
    if (!node) return {};
    const auto parsed = parse_duration(node.text());
    if (!parsed) refuse("not a duration", node);
    return nanoseconds(parsed.value_or(Duration(0)).count());
  }

  void write_ids(ProtobufWriter& out, const JsonNode& node) {
    out.text(1, bytes(member(node, "traceId", "trace_id")));
    out.text(2, bytes(member(node, "spanId", "span_id")));
  }

  void write_tags(ProtobufWriter& out, uint32_t field, const JsonNode& tags) {
    for (const JsonNode& each : tags.elements()) {
      ProtobufWriter tag;
      tag.text(1, each["key"].text());
      tag.number(2, enumerator(member(each, "vType", "v_type"), value_types));
      tag.text(3, member(each, "vStr", "v_str").text());
      tag.number(4, member(each, "vBool", "v_bool").boolean() ? 1 : 0);
      tag.number(5, static_cast<uint64_t>(integer(member(each, "vInt64", "v_int64"))));
      tag.real(6, real(member(each, "vFloat64", "v_float64")));
      tag.text(7, bytes(member(each, "vBinary", "v_binary")));
      out.message(field, tag);
    }
  }

  std::string problem_;
};

}  // namespace

Result<std::string> jaeger_span_from_json(std::string_view json) {
  TRY(const auto document, JsonDocument::parse(json));
  TRY(std::string span, SpanWriter().write(document.root()));
  TRY(document.check());
  return span;
}

}  // namespace alloy::otelcol::receiver_kafka
