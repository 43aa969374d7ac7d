#include "ottl/paths.h"

#include <fmt/format.h>

#include "ottl/message_fields.h"

namespace alloy::ottl {
namespace {

using otlp::LogRecord;
using otlp::Resource;
using otlp::Scope;

std::unexpected<Error> wrong_path_type(std::string_view expected, const Value& value) {
  return fail(fmt::format("expects {} but got {}", expected, type_name(value)));
}

// Parses the end of a name such as SEVERITY_NUMBER_WARN2. Each of six severities has four steps.
std::optional<int64_t> severity_number(std::string_view name) {
  static constexpr std::string_view names[] = {"TRACE", "DEBUG", "INFO", "WARN", "ERROR", "FATAL"};
  if (name == "UNSPECIFIED") return 0;
  for (int i = 0; i < 6; ++i) {
    if (!name.starts_with(names[i])) continue;
    const std::string_view step = name.substr(names[i].size());
    if (step.empty()) return i * 4 + 1;
    if (step.size() == 1 && step[0] >= '2' && step[0] <= '4') return i * 4 + 1 + (step[0] - '1');
  }
  return std::nullopt;
}

struct Enumerator {
  std::string_view name;
  int64_t number;
};

constexpr Enumerator span_enumerators[] = {
    {"SPAN_KIND_UNSPECIFIED", 0}, {"SPAN_KIND_INTERNAL", 1}, {"SPAN_KIND_SERVER", 2},
    {"SPAN_KIND_CLIENT", 3},      {"SPAN_KIND_PRODUCER", 4}, {"SPAN_KIND_CONSUMER", 5},
    {"STATUS_CODE_UNSET", 0},     {"STATUS_CODE_OK", 1},     {"STATUS_CODE_ERROR", 2}};
constexpr Enumerator metric_enumerators[] = {{"AGGREGATION_TEMPORALITY_UNSPECIFIED", 0},
                                             {"AGGREGATION_TEMPORALITY_DELTA", 1},
                                             {"AGGREGATION_TEMPORALITY_CUMULATIVE", 2},
                                             {"METRIC_DATA_TYPE_NONE", 0},
                                             {"METRIC_DATA_TYPE_GAUGE", 1},
                                             {"METRIC_DATA_TYPE_SUM", 2},
                                             {"METRIC_DATA_TYPE_HISTOGRAM", 3},
                                             {"METRIC_DATA_TYPE_EXPONENTIAL_HISTOGRAM", 4},
                                             {"METRIC_DATA_TYPE_SUMMARY", 5}};
constexpr Enumerator point_enumerators[] = {{"FLAG_NONE", 0}, {"FLAG_NO_RECORDED_VALUE", 1}};

std::optional<int64_t> find_in(std::span<const Enumerator> enumerators, std::string_view name) {
  for (const Enumerator& each : enumerators)
    if (each.name == name) return each.number;
  return std::nullopt;
}

}  // namespace

Result<std::string_view> expect_text(const Value& value) {
  if (!value.is(AnyKind::text)) return wrong_path_type("string", value);
  return value.any().as_text();
}
Result<int64_t> expect_integer(const Value& value) {
  if (!value.is(AnyKind::integer)) return wrong_path_type("int64", value);
  return value.any().as_integer();
}
Result<double> expect_real(const Value& value) {
  if (!value.is(AnyKind::real)) return wrong_path_type("float64", value);
  return value.any().as_real();
}
Result<bool> expect_boolean(const Value& value) {
  if (!value.is(AnyKind::boolean)) return wrong_path_type("bool", value);
  return value.any().as_boolean();
}
Result<const Attributes*> expect_map(const Value& value) {
  if (!value.is(AnyKind::map)) return wrong_path_type("pcommon.Map", value);
  return &value.any().as_map();
}
Result<const AnyArray*> expect_list(const Value& value) {
  if (!value.is(AnyKind::array)) return wrong_path_type("pcommon.Slice", value);
  return &value.any().as_array();
}
Result<int64_t> expect_time(const Value& value) {
  if (!value.is(ValueKind::time)) return wrong_path_type("time.Time", value);
  return value.moment().unix_nanoseconds();
}
Result<std::string_view> expect_id(const Value& value, ValueKind kind) {
  if (!value.is(kind)) return wrong_path_type("an id of its kind", value);
  return value.id_bytes();
}

std::span<const Field> resource_fields() {
  static constexpr Field fields[] = {
      map_field<&Resource::attributes>("attributes"),
      integer_field<&Resource::dropped_attributes_count>("dropped_attributes_count"),
      {.name = "schema_url",
       .get = [](Context& c) { return Value::text(c.resource_schema_url.read()); },
       .set = [](Context& c, const Value& value) -> Result<> {
         TRY(const std::string_view url, expect_text(value));
         c.resource_schema_url.set(url);
         return {};
       }},
      cache_field};
  return fields;
}

std::span<const Field> scope_fields() {
  static constexpr Field fields[] = {
      text_field<&Scope::name>("name"),
      text_field<&Scope::version>("version"),
      map_field<&Scope::attributes>("attributes"),
      integer_field<&Scope::dropped_attributes_count>("dropped_attributes_count"),
      {.name = "schema_url",
       .get = [](Context& c) { return Value::text(c.scope_schema_url.read()); },
       .set = [](Context& c, const Value& value) -> Result<> {
         TRY(const std::string_view url, expect_text(value));
         c.scope_schema_url.set(url);
         return {};
       }},
      cache_field};
  return fields;
}

std::span<const Field> log_fields() {
  static constexpr Field fields[] = {
      time_field<&LogRecord::time_unix_nano>("time"),
      integer_field<&LogRecord::time_unix_nano>("time_unix_nano"),
      time_field<&LogRecord::observed_time_unix_nano>("observed_time"),
      integer_field<&LogRecord::observed_time_unix_nano>("observed_time_unix_nano"),
      integer_field<&LogRecord::severity_number>("severity_number"),
      text_field<&LogRecord::severity_text>("severity_text"),
      {.name = "body",
       .get = [](Context& c) { return Value(c.log->read().body); },
       .set = [](Context& c, const Value& value) -> Result<> {
         if (!value.is(ValueKind::any)) return wrong_path_type("a value of telemetry", value);
         c.log->edit().body = value.any().deep_copy(c.scratch);
         return {};
       },
       .edit_value = [](Context& c) -> AnyValue* { return &c.log->edit().body; }},
      {.name = "body.string",
       .get =
           [](Context& c) {
             return Value::text(c.scratch.keep(std::string_view(c.log->read().body.to_text())));
           },
       .set = [](Context& c, const Value& value) -> Result<> {
         TRY(const std::string_view text, expect_text(value));
         c.log->edit().body = AnyValue::text(text);
         return {};
       }},
      map_field<&LogRecord::attributes>("attributes"),
      integer_field<&LogRecord::dropped_attributes_count>("dropped_attributes_count"),
      integer_field<&LogRecord::flags>("flags"),
      id_field<&LogRecord::trace_id, ValueKind::trace_id>("trace_id"),
      id_text_field<&LogRecord::trace_id, ValueKind::trace_id>("trace_id.string"),
      id_field<&LogRecord::span_id, ValueKind::span_id>("span_id"),
      id_text_field<&LogRecord::span_id, ValueKind::span_id>("span_id.string"),
      text_field<&LogRecord::event_name>("event_name"),
      cache_field};
  return fields;
}

std::span<const Field> fields_of(Level level) {
  switch (level) {
    case Level::resource:
      return resource_fields();
    case Level::scope:
      return scope_fields();
    case Level::span:
      return span_fields();
    case Level::spanevent:
      return event_fields();
    case Level::metric:
      return metric_fields();
    case Level::datapoint:
      return point_fields();
    case Level::exemplar:
      return exemplar_fields();
    case Level::log:
      return log_fields();
  }
  return {};
}

std::optional<int64_t> enumerator(Level level, std::string_view name) {
  if (level == Level::log && name.starts_with("SEVERITY_NUMBER_")) {
    return severity_number(name.substr(16));
  }
  if (is_within(level, Level::span)) return find_in(span_enumerators, name);
  if (!is_within(level, Level::metric)) return std::nullopt;
  if (const auto found = find_in(metric_enumerators, name)) return found;
  return is_within(level, Level::datapoint) ? find_in(point_enumerators, name) : std::nullopt;
}

}  // namespace alloy::ottl
