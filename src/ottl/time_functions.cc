// Converters of times and durations.
#include <algorithm>
#include <cmath>

#include <fmt/format.h>

#include "base/civil_time.h"
#include "base/duration.h"
#include "base/text.h"
#include "ottl/function.h"
#include "ottl/text/time_format.h"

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
  // Whole units first, as Go does: fewer digits are lost.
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
  // Counted from the year 1, as Go does.
  constexpr int64_t epoch = 62'135'596'800;
  const auto since =
      (static_cast<__int128>(moment.seconds) + epoch) * nanoseconds_of_second + moment.nanoseconds;
  const auto kept = since - since % step;
  moment.seconds = static_cast<int64_t>(kept / nanoseconds_of_second - epoch);
  moment.nanoseconds = static_cast<int32_t>(kept % nanoseconds_of_second);
  return Value::time(moment);
}

struct ReadFormat {
  TimeFormat format;
  TimeZonePointer zone;
};

// The languages in which the names of months and days can be read.
bool is_known_locale(std::string_view tag) {
  const std::string_view language = tag.substr(0, tag.find_first_of("-_"));
  return language == "en";
}

Result<std::shared_ptr<const void>> prepare_time(const Call& call) {
  TRY(TimeFormat format, TimeFormat::create(call.literal_text(1)));
  TimeZonePointer zone = TimeZone::local();
  if (const std::string_view location = call.literal_text(2); !location.empty()) {
    TRY(zone, TimeZone::load(location));
  } else if (const std::string_view text = call.literal_text(1);
             text.ends_with('Z') && !text.ends_with("%Z")) {
    zone = TimeZone::utc();
  }
  if (const std::string_view locale = call.literal_text(3); !locale.empty()) {
    if (!is_known_locale(locale)) {
      return fail(fmt::format(
          "unsupported locale '{}', value must be a supported BCP 47 language tag", locale));
    }
  }
  return std::make_shared<const ReadFormat>(std::move(format), std::move(zone));
}

// A time without a year is of this one; a week ahead or more, of the last. Its clock time stays: in
// the year 0, in which it was read, the zone had another offset than today.
int64_t with_year(const ParsedTime& parsed, const TimeZone& zone, int64_t now) {
  const bool is_of_zone = parsed.zone == ParsedTime::Zone::unsaid;
  const int64_t offset = is_of_zone ? zone.at(parsed.seconds).offset : parsed.offset;
  const int64_t local = parsed.seconds + offset;
  const int64_t days = floor_divide(local, seconds_of_day);
  const CivilDate date = civil_from_days(days);
  const auto in_year = [&](int64_t year) {
    const int64_t time = days_from_civil(year, date.month, date.day) * seconds_of_day +
                         (local - days * seconds_of_day);
    return is_of_zone ? zone.to_unix(time) : time - offset;
  };
  const int64_t local_now = now + (is_of_zone ? zone.at(now).offset : offset);
  const int64_t year = civil_from_days(floor_divide(local_now, seconds_of_day)).year;
  const int64_t shifted = in_year(year);
  return shifted > now + 7 * seconds_of_day ? in_year(year - 1) : shifted;
}

Result<Value> parse_time(const Call& call, Context& context) {
  TRY(const std::string_view text, call.text(0, context));
  const auto& [format, zone] = call.prepared<ReadFormat>();
  const auto parsed = format.reading().parse(text, *zone, *zone);
  if (!parsed) {
    return fail(parsed.error().message(format.reading().text(), text));
  }
  Moment moment{.seconds = parsed->seconds, .nanoseconds = parsed->nanoseconds};
  if (parsed->year == 0) {
    const int64_t now = context.clock.wall().time_since_epoch().count() / nanoseconds_of_second;
    moment.seconds = with_year(*parsed, *zone, now);
  }
  if (parsed->zone == ParsedTime::Zone::offset) {
    moment.offset = parsed->offset;
  } else if (parsed->zone != ParsedTime::Zone::utc) {
    moment.zone = zone.get();
  }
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
    zone = TimeZonePointer(TimeZonePointer(), moment.zone);  // Nobody's: it stays loaded.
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
       prepare_time},
      {"FormatTime", "time:time format:\"text\"", format_time, prepare_format}};
  return functions;
}

}  // namespace alloy::ottl
