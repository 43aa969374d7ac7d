#include "ottl/value.h"

#include <algorithm>
#include <cmath>

#include <fmt/format.h>

#include "base/text.h"
#include "base/time/civil_time.h"
#include "base/time/time_layout.h"
#include "signals/otlp/any_value_json.h"
#include "text/hex.h"
#include "text/number_text.h"

namespace alloy::ottl {
namespace {

constexpr int64_t second = 1'000'000'000;

// Formats like JSON, but with two digits in the exponent: 1e-07.
void append_real(double value, std::string& out) {
  append_json_number(value, out);
  const size_t size = out.size();
  if (size > 3 && out[size - 3] == 'e') out.insert(size - 1, 1, '0');
}

// Writes like Go's encoding/json, which escapes characters that could end a script.
void append_json_text(std::string_view text, std::string& out) {
  const size_t start = out.size();
  append_json_string(out, text);
  if (out.find_first_of("<>&", start) == std::string::npos) return;
  std::string escaped;
  for (const char c : std::string_view(out).substr(start)) {
    if (c == '<' || c == '>' || c == '&') {
      fmt::format_to(std::back_inserter(escaped), "\\u{:04x}", static_cast<unsigned>(c));
    } else {
      escaped += c;
    }
  }
  out.replace(start, std::string::npos, escaped);
}

std::string time_text(const Moment& moment) {
  static const TimeLayout layout("2006-01-02T15:04:05.999999999Z07:00");
  const int32_t offset = moment.offset_now();
  return layout.format({.seconds = moment.seconds,
                        .nanoseconds = moment.nanoseconds,
                        .zone = offset == 0 ? TimeZone::utc() : TimeZone::fixed("", offset)});
}

template <class T>
bool holds(char operation, const T& left, const T& right) {
  switch (operation) {
    case '=':
      return left == right;
    case '!':
      return left != right;
    case '<':
      return left < right;
    case 'l':
      return left <= right;
    case '>':
      return left > right;
    default:
      return left >= right;
  }
}

bool compare_any(char operation, const AnyValue& left, const AnyValue& right) {
  switch (left.kind()) {
    case AnyKind::none:
      return operation == '=' || operation == 'l' || operation == 'g';
    case AnyKind::text:
    case AnyKind::bytes:
      return holds(operation, left.as_text(), right.as_text());
    case AnyKind::boolean:
    case AnyKind::integer:
      return holds(operation, left.as_integer(), right.as_integer());
    case AnyKind::real:
      return holds(operation, left.as_real(), right.as_real());
    default:
      break;
  }
  if (operation == '=') return left == right;
  return operation == '!' && !(left == right);
}

Result<Value> calculate_integer(char operation, int64_t left, int64_t right) {
  const auto a = static_cast<uint64_t>(left);
  const auto b = static_cast<uint64_t>(right);
  switch (operation) {
    case '+':
      return Value::integer(static_cast<int64_t>(a + b));
    case '-':
      return Value::integer(static_cast<int64_t>(a - b));
    case '*':
      return Value::integer(static_cast<int64_t>(a * b));
    default:
      if (right == 0) return fail("attempted to divide by 0");
      if (right == -1) return Value::integer(static_cast<int64_t>(0 - a));
      return Value::integer(left / right);
  }
}

Result<Value> calculate_real(char operation, double left, double right) {
  switch (operation) {
    case '+':
      return Value::real(left + right);
    case '-':
      return Value::real(left - right);
    case '*':
      return Value::real(left * right);
    default:
      if (right == 0) return fail("attempted to divide by 0");
      return Value::real(left / right);
  }
}

int64_t wrapped_sum(int64_t left, int64_t right) {
  return static_cast<int64_t>(static_cast<uint64_t>(left) + static_cast<uint64_t>(right));
}
int64_t negated(int64_t value) { return static_cast<int64_t>(0 - static_cast<uint64_t>(value)); }

// Keeps the zone of the time.
Moment moved(Moment moment, int64_t nanoseconds) {
  const int64_t rest = moment.nanoseconds + nanoseconds % second;
  moment.seconds = wrapped_sum(moment.seconds, nanoseconds / second + floor_divide(rest, second));
  moment.nanoseconds = static_cast<int32_t>(rest - floor_divide(rest, second) * second);
  return moment;
}

}  // namespace

Moment Moment::of_nanoseconds(int64_t unix_nanoseconds) {
  const int64_t seconds = floor_divide(unix_nanoseconds, second);
  return {.seconds = seconds,
          .nanoseconds = static_cast<int32_t>(unix_nanoseconds - seconds * second)};
}

int64_t Moment::unix_nanoseconds() const {
  return static_cast<int64_t>(static_cast<uint64_t>(seconds) * uint64_t{second} +
                              static_cast<uint64_t>(nanoseconds));
}

Value Value::id(ValueKind kind, std::string_view bytes) {
  static constexpr char zeros[16] = {};
  Value made(kind);
  const size_t size = kind == ValueKind::span_id ? 8 : 16;
  made.any_ = AnyValue::bytes(bytes.size() == size ? bytes : std::string_view(zeros, size));
  return made;
}

std::string_view type_name(const Value& value) {
  switch (value.kind()) {
    case ValueKind::time:
      return "time.Time";
    case ValueKind::duration:
      return "time.Duration";
    case ValueKind::trace_id:
      return "pcommon.TraceID";
    case ValueKind::span_id:
      return "pcommon.SpanID";
    case ValueKind::profile_id:
      return "pprofile.ProfileID";
    case ValueKind::part:
      return "a part of telemetry";
    case ValueKind::any:
      break;
  }
  static constexpr std::string_view names[] = {
      "nil", "string", "bool", "int64", "float64", "pcommon.Slice", "pcommon.Map", "[]uint8"};
  return names[static_cast<size_t>(value.any().kind())];
}

std::string to_text(const Value& value) {
  switch (value.kind()) {
    case ValueKind::time:
      return "\"" + time_text(value.moment()) + "\"";
    case ValueKind::duration:
      return std::to_string(value.as_duration());
    case ValueKind::part:
      return "{}";
    case ValueKind::any:
      break;
    default:
      return to_hex(value.id_bytes());
  }
  const AnyValue& any = value.any();
  if (any.is(AnyKind::none)) return "<nil>";
  if (any.is(AnyKind::text)) return std::string(any.as_text());
  if (any.is(AnyKind::bytes)) return to_hex(any.as_bytes());
  std::string text;
  otlp::append_json(any, text, {.append_text = append_json_text, .append_real = append_real});
  return text;
}

std::string_view to_text(const Value& value, Scratch& scratch) {
  if (value.is(AnyKind::text)) return value.any().as_text();
  return scratch.keep(std::string_view(to_text(value)));
}

bool compare(char operation, const Value& left, const Value& right) {
  if (left.kind() != right.kind()) return operation == '!';
  switch (left.kind()) {
    case ValueKind::time:
      return holds(operation, std::pair(left.moment().seconds, left.moment().nanoseconds),
                   std::pair(right.moment().seconds, right.moment().nanoseconds));
    case ValueKind::duration:
      return holds(operation, left.as_duration(), right.as_duration());
    case ValueKind::part: {
      const bool is_same = left.part_object() == right.part_object();
      return operation == '=' ? is_same : operation == '!' && !is_same;
    }
    case ValueKind::any:
      break;
    default: {
      // Ids can only be compared for equality.
      const bool is_same = left.id_bytes() == right.id_bytes();
      return operation == '=' ? is_same : operation == '!' && !is_same;
    }
  }
  if (left.any().kind() == right.any().kind()) {
    return compare_any(operation, left.any(), right.any());
  }
  if (left.is_number() && right.is_number()) {
    return holds(operation, left.as_number(), right.as_number());
  }
  return operation == '!';
}

Result<Value> calculate(char operation, const Value& left, const Value& right) {
  const bool is_sum = operation == '+' || operation == '-';
  if (left.is(AnyKind::integer) && right.is(AnyKind::integer)) {
    return calculate_integer(operation, left.any().as_integer(), right.any().as_integer());
  }
  if (left.is_number() && right.is_number()) {
    return calculate_real(operation, left.as_number(), right.as_number());
  }
  if (is_sum && left.is(ValueKind::duration) && right.is(ValueKind::duration)) {
    TRY(const Value sum, calculate_integer(operation, left.as_duration(), right.as_duration()));
    return Value::duration(sum.any().as_integer());
  }
  if (is_sum && left.is(ValueKind::time) && right.is(ValueKind::duration)) {
    const int64_t by = right.as_duration();
    return Value::time(moved(left.moment(), operation == '+' ? by : negated(by)));
  }
  if (operation == '+' && left.is(ValueKind::duration) && right.is(ValueKind::time)) {
    return Value::time(moved(right.moment(), left.as_duration()));
  }
  if (operation == '-' && left.is(ValueKind::time) && right.is(ValueKind::time)) {
    const auto difference = static_cast<uint64_t>(left.moment().unix_nanoseconds()) -
                            static_cast<uint64_t>(right.moment().unix_nanoseconds());
    return Value::duration(static_cast<int64_t>(difference));
  }
  return fail(fmt::format("unsupported operands of {}: {} and {}", operation, type_name(left),
                          type_name(right)));
}

Result<std::string> bytes_of_hex(std::string_view hex, size_t size) {
  if (hex.size() != size * 2) {
    return fail(fmt::format("{} hexadecimal digits are expected, not {}", size * 2, hex.size()));
  }
  auto bytes = from_hex(hex);
  if (!bytes) return fail("no hexadecimal number");
  return *std::move(bytes);
}

}  // namespace alloy::ottl
