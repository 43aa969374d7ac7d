// Reads the time, severity, trace or scope of a record from one of its fields.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <variant>

#include "base/clock.h"
#include "components/otelcol/shared/operators/operator.h"
#include "ottl/text/time_parser.h"

namespace alloy::otelcol::operators {

class TimeReader {
 public:
  TimeReader(Settings& settings, const OperatorContext& around);
  Result<> read(Entry& entry, Scratch& scratch) const;

 private:
  struct Epoch {
    int64_t unit_ns = 0;
    int64_t fraction_ns = 0;  // The fraction of a second; 0 if there is none.
    int fraction_digits = 0;
  };

  void read_zones(Settings& settings);
  const TimeZone& zone_of(std::string_view text) const;
  Result<> read_epoch(const AnyValue& value, const Epoch& epoch, Entry& entry) const;

  Clock& clock_;
  Field from_;
  std::string layout_;
  std::variant<std::monostate, ottl::TimeParser, Epoch> format_;
  TimeZonePointer zone_ = TimeZone::local();
  std::map<std::string, TimeZonePointer, std::less<>> zones_;  // Time zones by abbreviation.
};

class SeverityReader {
 public:
  explicit SeverityReader(Settings& settings);
  Result<> read(Entry& entry, Scratch& scratch) const;

 private:
  void add_preset(std::string_view preset);
  void add(uint32_t severity, const Value& spelled, Settings& settings);

  Field from_;
  bool overwrites_text_ = false;
  std::map<std::string, uint32_t, std::less<>> severities_;  // Severities by lower-case text.
};

class TraceReader {
 public:
  explicit TraceReader(Settings& settings);
  // Ids of another length are cut, or filled up with zeros.
  Result<> read(Entry& entry, Scratch& scratch) const;

 private:
  Field trace_id_ = Field::body().child("trace_id");
  Field span_id_ = Field::body().child("span_id");
  Field trace_flags_ = Field::body().child("trace_flags");
};

class ScopeNameReader {
 public:
  explicit ScopeNameReader(Settings& settings) : from_(settings.wanted_field("parse_from")) {}
  Result<> read(Entry& entry, Scratch& scratch) const;

 private:
  Field from_;
};

}  // namespace alloy::otelcol::operators
