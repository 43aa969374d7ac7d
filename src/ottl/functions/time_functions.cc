// Converters of times and durations.
#include <algorithm>
#include <cmath>

#include <fmt/format.h>

#include "base/duration.h"
#include "base/text.h"
#include "base/time/civil_time.h"
#include "ottl/function.h"
#include "ottl/text/time_parser.h"

namespace alloy::ottl {
namespace {

constexpr int64_t seconds_of_day = 86'400;
constexpr int64_t nanoseconds_of_second = 1'000'000'000;

// One number of a date or time of day, in the zone of the time.
enum class Part : uint8_t { day, hour, minute, second, nanosecond, month, year, weekday };

template <Part part>
Result<Value> part_of_time(const Call& call, Context& context) {
  TRY(const Moment moment, call.time(0, context));
  if (part == Part::nanosecond) return Value::integer(moment.nanoseconds);
  const int64_t local = moment.seconds + moment.offset_now();
  const int64_t days = floor_divide(local, seconds_of_day);
  const int64_t seconds = local - days * seconds_of_day;
  switch (part) {
    case Part::hour:
      return Value::integer(seconds / 3600);
    case Part::minute:
      return Value::integer(seconds / 60 % 60);
    case Part::second:
      return Value::integer(seconds % 60);
    case Part::weekday:
      return Value::integer(weekday_of(days));
    default:
      break;
  }
  const CivilDate date = civil_from_days(days);
  return Value::integer(part == Part::day     ? date.day
                        : part == Part::month ? date.month
                                              : date.year);
}

Result<Value> duration(const Call& call, Context& context) {
  TRY(const std::string_view text, call.text(0, context));
  TRY(const Duration parsed, parse_duration(text));
  return Value::duration(parsed.count());
}

template <int64_t unit>
Result<Value> real_part(const Call& call, Context& context) {
  TRY(const int64_t nanoseconds, call.duration(0, context));
  // Whole units are converted separately, as in Go, which loses fewer digits.
  return Value::real(static_cast<double>(nanoseconds / unit) +
                     static_cast<double>(nanoseconds % unit) / static_cast<double>(unit));
}

template <int64_t unit>
Result<Value> whole_part(const Call& call, Context& context) {
  TRY(const int64_t nanoseconds, call.duration(0, context));
  return Value::integer(nanoseconds / unit);
}

Moment local_moment(int64_t seconds, int64_t nanoseconds) {
  const int64_t carried = floor_divide(nanoseconds, nanoseconds_of_second);
  return {.seconds =
              static_cast<int64_t>(static_cast<uint64_t>(seconds) + static_cast<uint64_t>(carried)),
          .nanoseconds = static_cast<int32_t>(nanoseconds - carried * nanoseconds_of_second),
          .zone = TimeZone::local().get()};
}

Result<Value> now(const Call&, Context& context) {
  return Value::time(local_moment(0, context.clock.wall().time_since_epoch().count()));
}

Result<Value> unix_time(const Call& call, Context& context) {
  TRY(const int64_t seconds, call.integer(0, context));
  int64_t nanoseconds = 0;
  if (call.has(1)) {
    TRY(nanoseconds, call.integer(1, context));
  }
  return Value::time(local_moment(seconds, nanoseconds));
}

template <int64_t in_second>
Result<Value> since_epoch(const Call& call, Context& context) {
  TRY(const Moment moment, call.time(0, context));
  const auto whole = static_cast<uint64_t>(moment.seconds) * uint64_t{in_second};
  const auto rest = static_cast<uint64_t>(moment.nanoseconds / (nanoseconds_of_second / in_second));
  return Value::integer(static_cast<int64_t>(whole + rest));
}

Result<Value> truncate_time(const Call& call, Context& context) {
  TRY(Moment moment, call.time(0, context));
  TRY(const int64_t step, call.duration(1, context));
  if (step <= 0) return Value::time(moment);
  // As in Go, the steps are counted from the year 1.
  constexpr int64_t epoch = 62'135'596'800;
  const auto since =
      (static_cast<__int128>(moment.seconds) + epoch) * nanoseconds_of_second + moment.nanoseconds;
  const auto kept = since - since % step;
  moment.seconds = static_cast<int64_t>(kept / nanoseconds_of_second - epoch);
  moment.nanoseconds = static_cast<int32_t>(kept % nanoseconds_of_second);
  return Value::time(moment);
}

struct ReadFormat {
  TimeParser parser;
  TimeZonePointer zone;
};

Result<std::shared_ptr<const void>> prepare_time(const Call& call) {
  TRY(TimeParser parser, TimeParser::of_format(call.literal_text(1), call.literal_text(3),
                                               MissingDate::first_of_january));
  TimeZonePointer zone = parser.default_zone();
  if (const std::string_view location = call.literal_text(2); !location.empty()) {
    TRY(zone, TimeZone::load(location));
  }
  return std::make_shared<const ReadFormat>(std::move(parser), std::move(zone));
}

std::string warn_of_format(const Call& call) {
  return TimeFormat::find_warning(call.literal_text(1));
}

Result<Value> parse_time(const Call& call, Context& context) {
  TRY(const std::string_view text, call.text(0, context));
  if (text.empty()) return fail("time cannot be nil");
  const auto& [parser, zone] = call.prepared<ReadFormat>();
  TRY(const Moment moment, parser.parse(text, *zone, context.clock));
  return Value::time(moment);
}

Result<std::shared_ptr<const void>> prepare_format(const Call& call) {
  TRY(TimeFormat format, TimeFormat::create(call.literal_text(1)));
  return std::make_shared<const TimeFormat>(std::move(format));
}

Result<Value> format_time(const Call& call, Context& context) {
  TRY(const Moment moment, call.time(0, context));
  TimeZonePointer zone = TimeZone::utc();
  if (moment.zone != nullptr) {
    zone = TimeZonePointer(TimeZonePointer(), moment.zone);  // Non-owning: zones stay loaded.
  } else if (moment.offset != 0) {
    zone = TimeZone::fixed("", moment.offset);
  }
  return made_text(
      call.prepared<TimeFormat>().write(
          {.seconds = moment.seconds, .nanoseconds = moment.nanoseconds, .zone = std::move(zone)}),
      context);
}

}  // namespace

std::span<const Function> time_functions() {
  static constexpr Function functions[] = {
      {"Day", "time:time", part_of_time<Part::day>},
      {"Hour", "time:time", part_of_time<Part::hour>},
      {"Minute", "time:time", part_of_time<Part::minute>},
      {"Second", "time:time", part_of_time<Part::second>},
      {"Nanosecond", "time:time", part_of_time<Part::nanosecond>},
      {"Month", "time:time", part_of_time<Part::month>},
      {"Year", "time:time", part_of_time<Part::year>},
      {"Weekday", "time:time", part_of_time<Part::weekday>},
      {"Duration", "duration:text", duration},
      {"Hours", "duration:duration", real_part<3600 * nanoseconds_of_second>},
      {"Minutes", "duration:duration", real_part<60 * nanoseconds_of_second>},
      {"Seconds", "duration:duration", real_part<nanoseconds_of_second>},
      {"Milliseconds", "duration:duration", whole_part<1'000'000>},
      {"Microseconds", "duration:duration", whole_part<1'000>},
      {"Nanoseconds", "duration:duration", whole_part<1>},
      {"Now", "", now},
      {"Unix", "seconds:int nanoseconds?:int", unix_time},
      {"UnixSeconds", "time:time", since_epoch<1>},
      {"UnixMilli", "time:time", since_epoch<1'000>},
      {"UnixMicro", "time:time", since_epoch<1'000'000>},
      {"UnixNano", "time:time", since_epoch<nanoseconds_of_second>},
      {"TruncateTime", "time:time duration:duration", truncate_time},
      {"Time", "time:text format:\"text\" location?:\"text\" locale?:\"text\"", parse_time,
       prepare_time, every_level, std::nullopt, warn_of_format},
      {"FormatTime", "time:time format:\"text\"", format_time, prepare_format, every_level,
       std::nullopt, warn_of_format}};
  return functions;
}

}  // namespace alloy::ottl
