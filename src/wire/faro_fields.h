// Telemetry of Faro as named fields in an order, from which log lines are made.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "wire/faro_payload.h"

namespace alloy::wire {

class FaroFields {
 public:
  struct Field {
    std::string name;
    std::string text;
    std::optional<double> number;  // If set, this number is the field's value instead of `text`.
  };

  // Sets a field. If the name already exists, the new value replaces the old one in its place.
  // Empty texts are ignored.
  void set(std::string name, std::string_view text);
  void set(std::string name, double number);
  void add(const FaroAttributes& attributes, std::string_view prefix);
  void add(const FaroFields& fields, std::string_view prefix = {});

  const std::vector<Field>& fields() const { return fields_; }
  // Returns the text of a field, or its number as text, or nothing.
  std::optional<std::string> find(std::string_view name) const;

  std::string to_logfmt() const;
  std::string to_json() const;  // The fields are sorted by name.

 private:
  Field& field(std::string name);

  std::vector<Field> fields_;
};

// These add the groups of fields that faro.receiver and otelcol.receiver.faro have alike.
void add_trace(const FaroTraceContext& trace, FaroFields& fields);
void add_app(const FaroMeta& meta, FaroFields& fields);
void add_visit(const FaroMeta& meta, FaroFields& fields);

FaroFields fields_of(const FaroLog& log);
FaroFields fields_of(const FaroException& exception);
FaroFields fields_of(const FaroEvent& event);
FaroFields fields_of(const FaroMeasurement& measurement);
FaroFields fields_of(const FaroMeta& meta);

// Formats an exception with its stack, as in "TypeError: x is null\n  at f (a.js:1:2)".
std::string describe(const FaroException& exception);

}  // namespace alloy::wire
