#include "components/otelcol/shared/operators/expression_times.h"

#include <algorithm>
#include <array>
#include <cstdlib>

#include <fmt/format.h>

#include "base/duration.h"
#include "base/text.h"
#include "base/time/civil_time.h"
#include "base/time/time_layout.h"
#include "text/named_time_zone.h"

namespace alloy::otelcol::operators {
namespace {

using ottl::Moment;
using ottl::ValueKind;

constexpr int64_t seconds_of_day = 86'400;
constexpr int64_t nanoseconds_of_second = 1'000'000'000;
constexpr int64_t seconds_from_year_1 = 62'135'596'800;  // The seconds from year 1 to 1970.

// A map whose key has the address of this constant represents a time.
constexpr char time_mark[] = "time";

Result<Moment> read_moment(const AnyValue& value) {
  const ottl::Value* known = time_value_of(value);
  if (known != nullptr && known->is(ValueKind::time)) return known->moment();
  return refuse_argument(value, "time.Time");
}
Result<int64_t> read_duration(const AnyValue& value) {
  const ottl::Value* known = time_value_of(value);
  if (known != nullptr && known->is(ValueKind::duration)) return known->as_duration();
  return refuse_argument(value, "time.Duration");
}
Result<TimeZonePointer> read_zone(const AnyValue& value) {
  const ottl::Value* known = time_value_of(value);
  if (known != nullptr && known->is(AnyKind::text))
    return find_named_time_zone(known->any().as_text());
  return refuse_argument(value, "time.Location");
}

std::string written_time(const TimeLayout& layout, const Moment& moment) {
  // The pointer needn't own the time zone, because loaded zones are never freed.
  auto zone = TimeZonePointer(TimeZonePointer(), moment.zone);
  if (moment.zone == nullptr)
    zone = moment.offset == 0 ? TimeZone::utc() : TimeZone::fixed("", moment.offset);
  return layout.format(
      {.seconds = moment.seconds, .nanoseconds = moment.nanoseconds, .zone = std::move(zone)});
}

AnyValue written_value(const ottl::Value& value, TimeForm form, Scratch& scratch) {
  static const TimeLayout printed("2006-01-02 15:04:05.999999999 -0700 MST");
  static const TimeLayout json("2006-01-02T15:04:05.999999999Z07:00");
  if (value.is(ValueKind::time))
    return keep_text(scratch,
                     written_time(form == TimeForm::json ? json : printed, value.moment()));
  if (!value.is(ValueKind::duration)) return value.any();
  if (form == TimeForm::json) return AnyValue::integer(value.as_duration());
  return keep_text(scratch, format_duration(Duration(value.as_duration())));
}

bool contains_times(const AnyValue& value) {
  if (value.is(AnyKind::array)) return std::ranges::any_of(value.as_array(), contains_times);
  if (!value.is(AnyKind::map)) return false;
  return time_value_of(value) != nullptr ||
         std::ranges::any_of(value.as_map(),
                             [](const otlp::KeyValue& each) { return contains_times(each.value); });
}

// The calendar date and time of day of a moment in its time zone.
struct CivilTime {
  int64_t days = 0;  // The days since 1970.
  int64_t second_of_day = 0;
  CivilDate date;
};
CivilTime civil_time_of(const Moment& moment) {
  const int64_t local = moment.seconds + moment.offset_now();
  const int64_t days = floor_divide(local, seconds_of_day);
  return {
      .days = days, .second_of_day = local - days * seconds_of_day, .date = civil_from_days(days)};
}

enum class TimePart : uint8_t { year, month, day, hour, minute, second, weekday, year_day };
template <TimePart part>
Result<AnyValue> part_of_time(Values values, Scope&) {
  TRY(const Moment moment, read_moment(values[0]));
  const CivilTime time = civil_time_of(moment);
  switch (part) {
    case TimePart::year:
      return AnyValue::integer(time.date.year);
    case TimePart::month:
      return AnyValue::integer(time.date.month);
    case TimePart::day:
      return AnyValue::integer(time.date.day);
    case TimePart::hour:
      return AnyValue::integer(time.second_of_day / 3600);
    case TimePart::minute:
      return AnyValue::integer(time.second_of_day / 60 % 60);
    case TimePart::second:
      return AnyValue::integer(time.second_of_day % 60);
    case TimePart::weekday:
      return AnyValue::integer(weekday_of(time.days));
    case TimePart::year_day:
      break;
  }
  return AnyValue::integer(time.days - days_from_civil(time.date.year, 1, 1) + 1);
}
Result<AnyValue> nanosecond_of_time(Values values, Scope&) {
  TRY(const Moment moment, read_moment(values[0]));
  return AnyValue::integer(moment.nanoseconds);
}

template <int64_t in_second>
Result<AnyValue> since_epoch(Values values, Scope&) {
  TRY(const Moment moment, read_moment(values[0]));
  const auto whole = static_cast<uint64_t>(moment.seconds) * uint64_t{in_second};
  const auto rest = static_cast<uint64_t>(moment.nanoseconds / (nanoseconds_of_second / in_second));
  return AnyValue::integer(static_cast<int64_t>(whole + rest));
}

Result<AnyValue> formatted_time(Values values, Scope& scope) {
  TRY(const Moment moment, read_moment(values[0]));
  TRY(const std::string_view layout, read_text(values[1]));
  return keep_text(scope.scratch, written_time(TimeLayout(layout), moment));
}
Result<AnyValue> printed_time(Values values, Scope& scope) {
  if (time_value_of(values[0]) == nullptr) return refuse_argument(values[0], "time.Time");
  return without_times(values[0], TimeForm::printed, scope.scratch);
}

Result<AnyValue> time_in_zone(Values values, Scope& scope) {
  TRY(Moment moment, read_moment(values[0]));
  TRY(const TimeZonePointer zone, read_zone(values[1]));
  moment.zone = zone.get();
  return make_time_value(ottl::Value::time(moment), scope.scratch);
}
template <const TimeZonePointer& (*zone)()>
Result<AnyValue> time_in_known_zone(Values values, Scope& scope) {
  TRY(Moment moment, read_moment(values[0]));
  moment.zone = zone().get();
  return make_time_value(ottl::Value::time(moment), scope.scratch);
}

Result<AnyValue> is_zero_time(Values values, Scope&) {
  TRY(const Moment moment, read_moment(values[0]));
  return AnyValue::boolean(moment.seconds == -seconds_from_year_1 && moment.nanoseconds == 0);
}
template <char operation>
Result<AnyValue> compared_times(Values values, Scope&) {
  TRY(const Moment left, read_moment(values[0]));
  TRY(const Moment right, read_moment(values[1]));
  return AnyValue::boolean(
      ottl::compare(operation, ottl::Value::time(left), ottl::Value::time(right)));
}

Result<AnyValue> later_time(Values values, Scope& scope) {
  TRY(const Moment moment, read_moment(values[0]));
  TRY(const int64_t by, read_duration(values[1]));
  TRY(const ottl::Value sum,
      ottl::calculate('+', ottl::Value::time(moment), ottl::Value::duration(by)));
  return make_time_value(sum, scope.scratch);
}
// The difference saturates, as in Go. Records without a time are dated in the year 1.
ottl::Value duration_between(const Moment& left, const Moment& right) {
  const __int128 nanoseconds =
      (static_cast<__int128>(left.seconds) - right.seconds) * nanoseconds_of_second +
      left.nanoseconds - right.nanoseconds;
  const auto fitting = std::clamp<__int128>(nanoseconds, INT64_MIN, INT64_MAX);
  return ottl::Value::duration(static_cast<int64_t>(fitting));
}
Result<AnyValue> time_between(Values values, Scope& scope) {
  TRY(const Moment left, read_moment(values[0]));
  TRY(const Moment right, read_moment(values[1]));
  return make_time_value(duration_between(left, right), scope.scratch);
}
// Adds years, months and days to a time. February 30 becomes March 1 or 2.
Result<AnyValue> time_after_days(Values values, Scope& scope) {
  constexpr int64_t count_max = 1'000'000;
  TRY(Moment moment, read_moment(values[0]));
  std::array<int64_t, 3> counts{};
  for (size_t i = 0; i < counts.size(); ++i) {
    TRY(counts[i], read_integer(values[i + 1]));
    if (counts[i] < -count_max || counts[i] > count_max) return fail("the date is out of range");
  }
  const CivilTime time = civil_time_of(moment);
  const int64_t months = time.date.month - 1 + counts[1];
  const int64_t years = floor_divide(months, 12);
  const int64_t days = days_from_civil(time.date.year + counts[0] + years,
                                       static_cast<int>(months - years * 12) + 1, 1) +
                       time.date.day - 1 + counts[2];
  const int64_t local = days * seconds_of_day + time.second_of_day;
  moment.seconds = moment.zone ? moment.zone->to_unix(local) : local - moment.offset;
  return make_time_value(ottl::Value::time(moment), scope.scratch);
}

// Times are rounded to a multiple of a duration, counted from the year 1 as in Go.
enum class Rounding : uint8_t { down, nearest };
template <Rounding rounding>
Result<AnyValue> rounded_time(Values values, Scope& scope) {
  const ottl::Value* value = time_value_of(values[0]);
  TRY(const int64_t step, read_duration(values[1]));
  if (value == nullptr || value->is(AnyKind::text)) return refuse_argument(values[0], "time.Time");
  if (step <= 0) return values[0];
  const bool is_time = value->is(ValueKind::time);
  const __int128 given =
      is_time ? (static_cast<__int128>(value->moment().seconds) + seconds_from_year_1) *
                        nanoseconds_of_second +
                    value->moment().nanoseconds
              : static_cast<__int128>(value->as_duration());
  const __int128 size = given < 0 ? -given : given;
  const __int128 rest = size % step;
  const bool is_up = rounding == Rounding::nearest && rest * 2 >= step;
  const __int128 rounded = (size - rest + (is_up ? step : 0)) * (given < 0 ? -1 : 1);
  if (!is_time) {
    const auto fitting = std::clamp<__int128>(rounded, INT64_MIN, INT64_MAX);
    return make_time_value(ottl::Value::duration(static_cast<int64_t>(fitting)), scope.scratch);
  }
  Moment moment = value->moment();
  moment.nanoseconds = static_cast<int32_t>(
      (rounded % nanoseconds_of_second + nanoseconds_of_second) % nanoseconds_of_second);
  moment.seconds = static_cast<int64_t>((rounded - moment.nanoseconds) / nanoseconds_of_second) -
                   seconds_from_year_1;
  return make_time_value(ottl::Value::time(moment), scope.scratch);
}

template <int64_t unit>
Result<AnyValue> duration_as_real(Values values, Scope&) {
  TRY(const int64_t duration, read_duration(values[0]));
  // As in Go, whole units and the remainder are converted separately, which loses fewer digits.
  return AnyValue::real(static_cast<double>(duration / unit) +
                        static_cast<double>(duration % unit) / static_cast<double>(unit));
}
template <int64_t unit>
Result<AnyValue> duration_as_integer(Values values, Scope&) {
  TRY(const int64_t duration, read_duration(values[0]));
  return AnyValue::integer(duration / unit);
}
Result<AnyValue> absolute_duration(Values values, Scope& scope) {
  TRY(const int64_t duration, read_duration(values[0]));
  const int64_t size = duration == INT64_MIN ? INT64_MAX : std::abs(duration);
  return make_time_value(ottl::Value::duration(size), scope.scratch);
}

// A record is evaluated right after it is read, so its read time serves as the current time.
Result<AnyValue> current_time(Values values, Scope& scope) {
  TimeZonePointer zone = TimeZone::local();
  if (!values.empty()) {
    TRY(zone, read_zone(values[0]));
  }
  Moment moment = Moment::of_nanoseconds(static_cast<int64_t>(scope.entry.observed_ns));
  moment.zone = zone.get();
  return make_time_value(ottl::Value::time(moment), scope.scratch);
}

Result<AnyValue> duration_of_text(Values values, Scope& scope) {
  TRY(const std::string_view text, read_text(values[0]));
  TRY(const Duration duration, parse_duration(text));
  return make_time_value(ottl::Value::duration(duration.count()), scope.scratch);
}

Result<AnyValue> zone_of_text(Values values, Scope& scope) {
  TRY(const std::string_view name, read_text(values[0]));
  TRY(find_named_time_zone(name));
  return make_time_value(ottl::Value::text(name), scope.scratch);
}

// `zone` is null if the caller has named none.
AnyValue parsed_date(const ParsedTime& parsed, const TimeZone* zone, Scratch& scratch) {
  Moment moment{.seconds = parsed.seconds, .nanoseconds = parsed.nanoseconds, .zone = zone};
  if (parsed.zone == ParsedTime::Zone::offset) {
    moment.zone = nullptr;
    moment.offset = parsed.offset;
  } else if (parsed.zone == ParsedTime::Zone::utc) {
    moment.zone = nullptr;
  } else if (parsed.zone == ParsedTime::Zone::local && zone == nullptr) {
    moment.zone = TimeZone::local().get();
  }
  return make_time_value(ottl::Value::time(moment), scratch);
}

// Implements date([zone,] text[, layout[, name of a zone]]).
Result<AnyValue> date_of_text(Values values, Scope& scope) {
  static const std::array<TimeLayout, 7> usual = {TimeLayout("2006-01-02"),
                                                  TimeLayout("15:04:05"),
                                                  TimeLayout("2006-01-02 15:04:05"),
                                                  TimeLayout(named_time_layout("RFC3339")),
                                                  TimeLayout(named_time_layout("RFC822")),
                                                  TimeLayout(named_time_layout("RFC850")),
                                                  TimeLayout(named_time_layout("RFC1123"))};
  TimeZonePointer zone;
  if (time_value_of(values[0]) != nullptr) {
    TRY(zone, read_zone(values[0]));
    values = values.subspan(1);
  }
  if (values.empty() || values.size() > 3) return fail("wrong number of arguments to call date");
  TRY(const std::string_view text, read_text(values[0]));
  if (values.size() == 3) {
    TRY(const std::string_view name, read_text(values[2]));
    TRY(zone, find_named_time_zone(name));
  }
  const auto parse = [&](const TimeLayout& layout) {
    return zone ? layout.parse(text, *zone, *zone) : layout.parse(text);
  };
  if (values.size() > 1) {
    TRY(const std::string_view written, read_text(values[1]));
    const TimeLayout layout(written);
    const auto parsed = parse(layout);
    if (!parsed) return fail(parsed.error().message(written, text));
    return parsed_date(*parsed, zone.get(), scope.scratch);
  }
  for (const TimeLayout& layout : usual)
    if (const auto parsed = parse(layout)) return parsed_date(*parsed, zone.get(), scope.scratch);
  return fail(fmt::format("invalid date {}", abridged(text)));
}

constexpr FunctionDescription functions_of_time[] = {
    {"now", 0, 1, current_time},
    {"date", 1, 4, date_of_text},
    {"duration", 1, 1, duration_of_text},
    {"timezone", 1, 1, zone_of_text},
};

constexpr FunctionDescription methods_of_time[] = {
    {"Year", 1, 1, part_of_time<TimePart::year>},
    {"Month", 1, 1, part_of_time<TimePart::month>},
    {"Day", 1, 1, part_of_time<TimePart::day>},
    {"Hour", 1, 1, part_of_time<TimePart::hour>},
    {"Minute", 1, 1, part_of_time<TimePart::minute>},
    {"Second", 1, 1, part_of_time<TimePart::second>},
    {"Nanosecond", 1, 1, nanosecond_of_time},
    {"Weekday", 1, 1, part_of_time<TimePart::weekday>},
    {"YearDay", 1, 1, part_of_time<TimePart::year_day>},
    {"Unix", 1, 1, since_epoch<1>},
    {"UnixMilli", 1, 1, since_epoch<1'000>},
    {"UnixMicro", 1, 1, since_epoch<1'000'000>},
    {"UnixNano", 1, 1, since_epoch<nanoseconds_of_second>},
    {"Format", 2, 2, formatted_time},
    {"String", 1, 1, printed_time},
    {"In", 2, 2, time_in_zone},
    {"UTC", 1, 1, time_in_known_zone<TimeZone::utc>},
    {"Local", 1, 1, time_in_known_zone<TimeZone::local>},
    {"IsZero", 1, 1, is_zero_time},
    {"Before", 2, 2, compared_times<'<'>},
    {"After", 2, 2, compared_times<'>'>},
    {"Equal", 2, 2, compared_times<'='>},
    {"Add", 2, 2, later_time},
    {"Sub", 2, 2, time_between},
    {"AddDate", 4, 4, time_after_days},
    {"Truncate", 2, 2, rounded_time<Rounding::down>},
    {"Round", 2, 2, rounded_time<Rounding::nearest>},
    {"Hours", 1, 1, duration_as_real<3600 * nanoseconds_of_second>},
    {"Minutes", 1, 1, duration_as_real<60 * nanoseconds_of_second>},
    {"Seconds", 1, 1, duration_as_real<nanoseconds_of_second>},
    {"Milliseconds", 1, 1, duration_as_integer<1'000'000>},
    {"Microseconds", 1, 1, duration_as_integer<1'000>},
    {"Nanoseconds", 1, 1, duration_as_integer<1>},
    {"Abs", 1, 1, absolute_duration},
};

}  // namespace

const ottl::Value* time_value_of(const AnyValue& value) {
  if (!value.is(AnyKind::map) || value.as_map().size() != 1) return nullptr;
  const otlp::KeyValue& only = value.as_map()[0];
  if (only.key.data() != time_mark) return nullptr;
  return reinterpret_cast<const ottl::Value*>(only.value.as_text().data());
}

AnyValue make_time_value(const ottl::Value& value, Scratch& scratch) {
  // The map's value looks like an empty text to other code, but its pointer leads to the time.
  const auto* kept = reinterpret_cast<const char*>(scratch.make(value));
  const AnyValue made = AnyValue::map(scratch);
  made.as_map().push_back(scratch, {time_mark, AnyValue::text({kept, 0})});
  return made;
}

AnyValue time_of_record(uint64_t time_ns, Scratch& scratch) {
  const Moment moment = time_ns == 0 ? Moment{.seconds = -seconds_from_year_1}
                                     : Moment::of_nanoseconds(static_cast<int64_t>(time_ns));
  return make_time_value(ottl::Value::time(moment), scratch);
}

AnyValue without_times(const AnyValue& value, TimeForm form, Scratch& scratch) {
  if (!contains_times(value)) return value;
  if (const ottl::Value* time = time_value_of(value)) return written_value(*time, form, scratch);
  if (value.is(AnyKind::array)) {
    const AnyValue made = AnyValue::array(scratch);
    for (const AnyValue& each : value.as_array())
      made.as_array().push_back(scratch, without_times(each, form, scratch));
    return made;
  }
  const AnyValue made = AnyValue::map(scratch);
  for (const otlp::KeyValue& each : value.as_map())
    made.as_map().push_back(scratch, {each.key, without_times(each.value, form, scratch)});
  return made;
}

std::optional<AnyValue> calculate_times(std::string_view operation, const AnyValue& left,
                                        const AnyValue& right, Scratch& scratch) {
  const ottl::Value* left_time = time_value_of(left);
  const ottl::Value* right_time = time_value_of(right);
  if ((left_time == nullptr && right_time == nullptr) || operation.size() != 1) return std::nullopt;
  const ottl::Value a = left_time ? *left_time : ottl::Value(left);
  const ottl::Value b = right_time ? *right_time : ottl::Value(right);
  if (operation == "-" && a.is(ValueKind::time) && b.is(ValueKind::time))
    return make_time_value(duration_between(a.moment(), b.moment()), scratch);
  if (operation != "*") {
    const auto result = ottl::calculate(operation.front(), a, b);
    if (!result) return std::nullopt;
    return make_time_value(*result, scratch);
  }
  // As in expr, a duration times a float is a float.
  const auto factor_of = [](const ottl::Value& value) -> std::optional<ottl::Value> {
    if (value.is(ValueKind::duration)) return ottl::Value::integer(value.as_duration());
    if (value.is_number()) return value;
    return std::nullopt;
  };
  const auto x = factor_of(a);
  const auto y = factor_of(b);
  if (!x || !y) return std::nullopt;
  const auto product = ottl::calculate('*', *x, *y);
  if (!product) return std::nullopt;
  if (product->is(AnyKind::real)) return product->any();
  return make_time_value(ottl::Value::duration(product->any().as_integer()), scratch);
}

std::span<const FunctionDescription> time_functions() { return functions_of_time; }
std::span<const FunctionDescription> time_methods() { return methods_of_time; }

}  // namespace alloy::otelcol::operators
