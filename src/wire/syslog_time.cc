#include "wire/syslog_time.h"

#include <algorithm>
#include <array>

#include "base/ascii.h"
#include "base/time/civil_time.h"
#include "base/time/time_layout.h"
#include "wire/syslog_text.h"

namespace alloy::wire {
namespace {

constexpr int64_t second_ns = 1'000'000'000;
constexpr int64_t week_seconds = int64_t{7} * 86'400;
constexpr int64_t half_year_seconds = int64_t{183} * 86'400;

constexpr std::array<std::string_view, 12> months = {"Jan", "Feb", "Mar", "Apr", "May", "Jun",
                                                     "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"};

struct Zone {
  std::string_view name;
  int minutes;
};
// Only unambiguous abbreviations of time zones are included.
constexpr std::array zones = std::to_array<Zone>({{"UTC", 0},
                                                  {"GMT", 0},
                                                  {"WET", 0},
                                                  {"WEST", 60},
                                                  {"CET", 60},
                                                  {"MEZ", 60},
                                                  {"CEST", 120},
                                                  {"MESZ", 120},
                                                  {"EET", 120},
                                                  {"EEST", 180},
                                                  {"MSK", 180},
                                                  {"JST", 540},
                                                  {"EST", -300},
                                                  {"EDT", -240},
                                                  {"CDT", -300},
                                                  {"MST", -420},
                                                  {"MDT", -360},
                                                  {"PST", -480},
                                                  {"PDT", -420}});

struct Fields {
  std::optional<int64_t> year;
  int month = 0;
  int day = 0;
  int64_t second_of_day = 0;
  int64_t fraction_ns = 0;
  int64_t offset = 0;  // The offset of its time zone in seconds.
};

// Reads this many digits. A day can also be a blank and one digit.
std::optional<int> take_digits(SyslogText& text, size_t count) {
  const std::string_view rest = text.rest().substr(0, count);
  int number = 0;
  for (const char c : rest) {
    if (!ascii::is_digit(c)) return std::nullopt;
    number = 10 * number + (c - '0');
  }
  if (rest.size() < count) return std::nullopt;
  text.skip(count);
  return number;
}

std::optional<int64_t> take_year(SyslogText& text) {
  SyslogText ahead = text;
  const auto year = take_digits(ahead, 4);
  if (!year || *year < 1970 || !ahead.take(' ')) return std::nullopt;
  text = ahead;
  return year;
}

// Reads a time of day such as "14:55:56.123".
bool take_clock(SyslogText& text, Fields& fields) {
  const auto hour = take_digits(text, 2);
  if (!hour || !text.take(':')) return false;
  const auto minute = take_digits(text, 2);
  if (!minute || !text.take(':')) return false;
  const auto second = take_digits(text, 2);
  if (!second || *hour > 23 || *minute > 59 || *second > 60) return false;
  fields.second_of_day = (*hour * 60 + *minute) * 60 + *second;
  const std::string_view rest = text.rest();
  if (rest.size() < 2 || (rest[0] != '.' && rest[0] != ',') || !ascii::is_digit(rest[1]))
    return true;
  text.skip(1);
  for (int64_t unit = second_ns / 10; ascii::is_digit(text.peek()); unit /= 10) {
    fields.fraction_ns += unit * (text.peek() - '0');
    text.skip(1);
  }
  return true;
}

// " CET" before ": %", which only devices of Cisco write: elsewhere a word there is a host or a
// tag.
void take_zone(SyslogText& text, Fields& fields) {
  SyslogText ahead = text;
  if (!ahead.take(' ')) return;
  const std::string_view name = ahead.take_while([](char c) { return c >= 'A' && c <= 'Z'; });
  if (name.size() < 2 || !ahead.rest().starts_with(": %")) return;
  const auto* zone = std::ranges::find(zones, name, &Zone::name);
  if (zone != zones.end()) fields.offset = int64_t{60} * zone->minutes;
  text = ahead;
}

int64_t seconds_in(const Fields& fields, int64_t year) {
  return days_from_civil(year, fields.month, fields.day) * 86'400 + fields.second_of_day -
         fields.offset;
}

// A date without a year is in the current year, or around New Year in the previous or next one.
std::optional<int64_t> year_of(const Fields& fields, int64_t now) {
  const auto distance = [&](int64_t year) -> std::optional<int64_t> {
    if (fields.day > days_in_month(year, fields.month)) return std::nullopt;
    return seconds_in(fields, year) - now;
  };
  const int64_t year = civil_from_days(floor_divide(now, 86'400)).year;
  const auto next = distance(year + 1);
  if (next && *next < week_seconds) return year + 1;
  const auto current = distance(year);
  if (current && *current <= half_year_seconds) return year;
  // A leap day may be up to eight years ago.
  for (int64_t before = year - 1; before >= year - 8; --before) {
    if (distance(before)) return before;
  }
  return std::nullopt;
}

// Reads a timestamp such as "Nov  6 14:55:56", or one of its variants.
SyslogTime read_stamp(std::string_view whole, int64_t now_ns) {
  SyslogText text(whole);
  Fields fields;
  fields.year = take_year(text);
  const auto* month = std::ranges::find(months, text.rest().substr(0, 3));
  if (month == months.end()) return {};
  fields.month = static_cast<int>(month - months.begin()) + 1;
  text.skip(3);
  if (!text.take(' ')) return {};
  const bool is_one_digit = text.take(' ') || text.rest().find(' ') == 1;
  const auto day = take_digits(text, is_one_digit ? 1 : 2);
  if (!day || *day == 0 || *day > 31 || !text.take(' ')) return {};
  fields.day = *day;
  if (!fields.year) fields.year = take_year(text);
  if (!take_clock(text, fields)) return {};
  take_zone(text, fields);
  if (!fields.year) fields.year = year_of(fields, floor_divide(now_ns, second_ns));
  if (!fields.year || fields.day > days_in_month(*fields.year, fields.month)) return {};
  return {.size = text.position(),
          .nanoseconds = seconds_in(fields, *fields.year) * second_ns + fields.fraction_ns};
}

// "2026-11-23T20:01:51+01:00"; without a zone it is UTC.
SyslogTime read_iso(std::string_view whole) {
  static const std::array<TimeLayout, 3> layouts = {TimeLayout("2006-01-02T15:04:05Z07:00"),
                                                    TimeLayout("2006-01-02T15:04:05Z0700"),
                                                    TimeLayout("2006-01-02T15:04:05")};
  if (whole.empty() || !ascii::is_digit(whole.front())) return {};
  std::string_view word = SyslogText(whole).take_word();
  // A trailing colon isn't part of the timestamp.
  if (word.ends_with(':')) word.remove_suffix(1);
  for (const TimeLayout& layout : layouts) {
    if (const auto time = layout.parse(word))
      return {.size = word.size(), .nanoseconds = time->unix_nanoseconds()};
  }
  return {};
}

// Reads a device's uptime, such as "00:00:46", "3d04h" or "1w2d", followed by a colon.
SyslogTime read_uptime(std::string_view whole) {
  SyslogText text(whole);
  Fields fields;
  if (!take_clock(text, fields)) {
    text = SyslogText(whole);
    size_t parts = 0;
    while (parts < 2 && text.take_number(4) &&
           (text.take('y') || text.take('w') || text.take('d') || text.take('h')))
      ++parts;
    if (parts < 2) return {};
  }
  if (text.peek() != ':') return {};
  return {.size = text.position(), .nanoseconds = std::nullopt};
}

}  // namespace

SyslogTime read_syslog_time(std::string_view text, int64_t now_ns) {
  if (const SyslogTime stamp = read_stamp(text, now_ns); stamp.size > 0) return stamp;
  if (const SyslogTime iso = read_iso(text); iso.size > 0) return iso;
  return read_uptime(text);
}

}  // namespace alloy::wire
