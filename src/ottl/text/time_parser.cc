#include "ottl/text/time_parser.h"

#include "base/time/civil_time.h"
#include "text/named_time_zone.h"

namespace alloy::ottl {
namespace {

constexpr int64_t day_seconds = 86'400;

// Tells whether the time layout includes the date.
bool shows_date(const TimeLayout& layout) {
  return layout.format({.seconds = 0}) != layout.format({.seconds = 400 * day_seconds});
}

// A layout reads an abbreviation that it doesn't know as if it were UTC.
bool has_unknown_zone(const ParsedTime& parsed) {
  return parsed.zone == ParsedTime::Zone::offset && parsed.offset == 0 && !parsed.zone_name.empty();
}

}  // namespace

TimeParser::TimeParser(TimeLayout layout, MissingDate missing_date)
    : layout_(std::move(layout)),
      is_always_today_(missing_date == MissingDate::today && !shows_date(layout_)) {}

Result<TimeParser> TimeParser::of_format(std::string_view format, std::string_view locale,
                                         MissingDate missing_date) {
  TRY(TimeFormat created, TimeFormat::create(format));
  TimeParser parser(created.reading(), missing_date);
  parser.format_ = std::move(created);
  if (!locale.empty()) {
    TRY(parser.names_, DateNames::of_locale(locale));
  }
  return parser;
}

TimeParser TimeParser::of_layout(std::string_view layout, MissingDate missing_date) {
  return {TimeLayout(layout), missing_date};
}

const TimeZonePointer& TimeParser::default_zone() const {
  return layout_.text().ends_with('Z') ? TimeZone::utc() : TimeZone::local();
}

Result<Moment> TimeParser::parse(std::string_view text, const TimeZone& zone, Clock& clock) const {
  // Most times parse without rewriting. Those in another language are always translated first,
  // because a foreign month name may be the English name of another month.
  std::string respelled = names_ ? format_->respell(text, &*names_) : std::string();
  std::string_view read = names_ ? respelled : text;
  auto parsed = layout_.parse(read, zone, zone);
  if (!parsed && format_ && !names_) {
    respelled = format_->respell(text, nullptr);
    read = respelled;
    parsed = layout_.parse(read, zone, zone);
  }
  if (!parsed) return std::unexpected(explain(parsed.error(), text));

  const TimeZone* used = &zone;
  if (has_unknown_zone(*parsed)) {
    auto named = find_named_time_zone(parsed->zone_name);
    if (!named) {
      return std::unexpected(std::move(named).error().with_context("failed to load location"));
    }
    used = named->get();  // Zones are never unloaded.
    parsed = layout_.parse(read, *used, *used);
    ASSERT(parsed);
  }
  Moment moment{
      .seconds = parsed->year == 0 ? seconds_with_year(*parsed, *used, clock) : parsed->seconds,
      .nanoseconds = parsed->nanoseconds};
  if (parsed->zone == ParsedTime::Zone::offset) {
    moment.offset = parsed->offset;
  } else if (parsed->zone != ParsedTime::Zone::utc) {
    moment.zone = used;
  }
  return moment;
}

Error TimeParser::explain(TimeTextError error, std::string_view text) const {
  if (!format_) return Error(error.message(layout_.text(), text));
  const std::string directive = format_->directive_for(error.layout_part);
  error.layout_part = directive;
  return Error(error.message(format_->text(), text));
}

// Adds the year but keeps the time of day: in year 0, as parsed, the zone had another offset.
int64_t TimeParser::seconds_with_year(const ParsedTime& parsed, const TimeZone& zone,
                                      Clock& clock) const {
  const bool is_of_zone = parsed.zone == ParsedTime::Zone::unsaid;
  const int64_t offset = is_of_zone ? zone.at(parsed.seconds).offset : parsed.offset;
  const int64_t local = parsed.seconds + offset;
  const int64_t days = floor_divide(local, day_seconds);
  const auto on_day = [&](int64_t day) {
    const int64_t time = local + (day - days) * day_seconds;
    return is_of_zone ? zone.to_unix(time) : time - offset;
  };
  const int64_t now = clock.wall().time_since_epoch().count() / 1'000'000'000;
  const int64_t today =
      floor_divide(now + (is_of_zone ? zone.at(now).offset : offset), day_seconds);
  if (is_always_today_) return on_day(today);
  const CivilDate date = civil_from_days(days);
  const int64_t year = civil_from_days(today).year;
  const int64_t seconds = on_day(days_from_civil(year, date.month, date.day));
  if (seconds <= now + 7 * day_seconds) return seconds;
  return on_day(days_from_civil(year - 1, date.month, date.day));
}

}  // namespace alloy::ottl
