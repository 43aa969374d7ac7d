// The values in OTTL expressions: values of telemetry, times, durations, ids, and parts of
// telemetry that can only be counted and copied as a whole.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/error.h"
#include "base/memory/scratch.h"
#include "base/time/time_zone.h"
#include "signals/otlp/any_value.h"

namespace alloy::ottl {

using otlp::AnyArray;
using otlp::AnyKind;
using otlp::AnyValue;
using otlp::Attributes;

// A point in time and how it is to be shown.
struct Moment {
  int64_t seconds = 0;  // Seconds since the Unix epoch.
  int32_t nanoseconds = 0;
  int32_t offset = 0;              // Seconds east of UTC, if there is no zone.
  const TimeZone* zone = nullptr;  // Points to a zone that stays loaded.

  static Moment of_nanoseconds(int64_t unix_nanoseconds);
  // Wraps around beyond the years 1678 to 2262, as in Grafana Alloy.
  int64_t unix_nanoseconds() const;
  int32_t offset_now() const { return zone ? zone->at(seconds).offset : offset; }
};

enum class ValueKind : uint8_t {
  any,  // A value of telemetry, or nothing at all.
  time,
  duration,
  trace_id,
  span_id,
  profile_id,
  // A part of telemetry: events, links, a status, buckets, data points, exemplars or quantiles.
  part,
};

enum class PartKind : uint8_t {
  none,
  span_events,
  span_links,
  span_status,
  buckets,
  data_points,
  exemplars,
  quantile_values,
};

class Value {
 public:
  Value() = default;
  Value(const AnyValue& value) : any_(value) {}  // NOLINT(google-explicit-constructor)
  static Value text(std::string_view text) { return AnyValue::text(text); }
  static Value boolean(bool value) { return AnyValue::boolean(value); }
  static Value integer(int64_t value) { return AnyValue::integer(value); }
  static Value real(double value) { return AnyValue::real(value); }
  static Value bytes(std::string_view bytes) { return AnyValue::bytes(bytes); }
  static Value time(const Moment& moment) {
    Value made(ValueKind::time);
    made.moment_ = moment;
    return made;
  }
  static Value duration(int64_t nanoseconds) {
    Value made(ValueKind::duration);
    made.any_ = AnyValue::integer(nanoseconds);
    return made;
  }
  // `kind` is trace_id, span_id or profile_id. Empty `bytes` give an id of all zeros.
  static Value id(ValueKind kind, std::string_view bytes);
  // `object` has the type that `kind` names, such as Messages<SpanEvent> or Lazy<Status>. `size` is
  // the result of Len(), or -1 if it has no length.
  static Value part(PartKind kind, const void* object, int64_t size = -1) {
    Value made(ValueKind::part);
    made.part_ = kind;
    made.object_ = object;
    made.any_ = AnyValue::integer(size);
    return made;
  }

  ValueKind kind() const { return kind_; }
  bool is(ValueKind kind) const { return kind_ == kind; }
  bool is(AnyKind kind) const { return kind_ == ValueKind::any && any_.kind() == kind; }
  bool is_nil() const { return is(AnyKind::none); }
  bool is_number() const { return is(AnyKind::integer) || is(AnyKind::real); }
  bool is_id() const { return kind_ >= ValueKind::trace_id && kind_ <= ValueKind::profile_id; }

  // Each of these accessors is only valid for a value of the matching kind.
  const AnyValue& any() const { return any_; }
  const Moment& moment() const { return moment_; }
  int64_t as_duration() const { return any_.as_integer(); }
  std::string_view id_bytes() const { return any_.as_bytes(); }
  double as_number() const {
    return any_.is(AnyKind::real) ? any_.as_real() : static_cast<double>(any_.as_integer());
  }
  PartKind part_kind() const { return part_; }
  const void* part_object() const { return object_; }
  int64_t part_size() const { return any_.as_integer(); }

 private:
  explicit Value(ValueKind kind) : kind_(kind) {}

  ValueKind kind_ = ValueKind::any;
  PartKind part_ = PartKind::none;
  AnyValue any_;
  const void* object_ = nullptr;
  Moment moment_;
};

// Returns the name that error messages use: "string", "int64", "pcommon.Map".
std::string_view type_name(const Value& value);

// Converts a value as String() and similar functions do; nil becomes "<nil>".
std::string to_text(const Value& value);
// This overload doesn't copy a value that is already a text.
std::string_view to_text(const Value& value, Scratch& scratch);

// `operation` is encoded as in Node. Values of different types are unequal, except numbers.
bool compare(char operation, const Value& left, const Value& right);
// Applies + - * or / to numbers, times and durations.
Result<Value> calculate(char operation, const Value& left, const Value& right);

// Decodes `size` bytes from hex. Fails for a wrong length or other characters.
Result<std::string> bytes_of_hex(std::string_view hex, size_t size);

}  // namespace alloy::ottl
