// Writes telemetry as a JSON document that Elasticsearch and OpenSearch can index.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "signals/otlp/any_value.h"

namespace alloy::otelcol {

// The members stand in the order of the calls. Elements of a list have an empty name.
class DocumentWriter {
 public:
  enum class Bytes : unsigned char { hex, base64 };
  explicit DocumentWriter(Bytes bytes) : bytes_(bytes) {}

  void begin_object(std::string_view name = {}) { begin(name, '{', '}'); }
  void begin_list(std::string_view name) { begin(name, '[', ']'); }
  void end();

  void text(std::string_view name, std::string_view text);
  void number(std::string_view name, uint64_t number);
  void time(std::string_view name, uint64_t unix_nanoseconds);
  void value(std::string_view name, const otlp::AnyValue& value);
  // Writes an object. The servers refuse a key that stands twice, so only its first value counts.
  void attributes(std::string_view name, std::span<const otlp::KeyValue> attributes);
  // Writes the members of that object into the open one.
  void members(std::span<const otlp::KeyValue> attributes);

  // These functions omit values that are empty or 0.
  void optional_text(std::string_view name, std::string_view text);
  void optional_number(std::string_view name, uint64_t number);
  void optional_attributes(std::string_view name, std::span<const otlp::KeyValue> attributes);

  // Returns the document, which is one line.
  std::string finish() &&;

 private:
  void begin(std::string_view name, char opening, char closing);
  void write_name(std::string_view name);

  const Bytes bytes_;
  std::string out_ = "{";
  std::string closings_ = "}";  // The closing brackets of the open objects and lists.
};

// Returns the id of a trace or span in hexadecimal digits, or an empty text if it is all zeros.
std::string id_text(std::string_view id);
// Formats as RFC 3339 with nine decimals.
std::string time_text(uint64_t unix_nanoseconds);
// These return the Collector's names for span kinds and status codes: "Server", "Error".
std::string_view span_kind_name(uint32_t kind);
std::string_view status_code_name(uint32_t code);

}  // namespace alloy::otelcol
