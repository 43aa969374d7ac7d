// Formats and parses times with Go's layouts, which spell out "Mon Jan 2 15:04:05 MST 2006".
#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include <string_view>
#include <vector>

#include "base/time/time_zone.h"

namespace alloy {

// A point in time and the zone in which it is to be shown.
struct ZonedTime {
  int64_t seconds = 0;  // Seconds since the Unix epoch.
  int32_t nanoseconds = 0;
  TimeZonePointer zone = TimeZone::utc();
};

// The result of parsing a text. `zone_name` and `offset` are set if the text contains them.
struct ParsedTime {
  enum class Zone : unsigned char { unsaid, utc, offset, local };

  int64_t seconds = 0;
  int32_t nanoseconds = 0;
  Zone zone = Zone::unsaid;
  int32_t offset = 0;
  std::string_view zone_name;
  int64_t year = 0;  // The year is that of the text's own time zone.

  int64_t unix_nanoseconds() const {
    return static_cast<int64_t>(static_cast<uint64_t>(seconds) * 1'000'000'000U +
                                static_cast<uint64_t>(nanoseconds));
  }
};

// Explains why a text doesn't match a layout. The message is only built when needed. Borrows both
// texts.
struct TimeTextError {
  std::string_view text_rest;
  std::string_view layout_part;
  // The reason, such as ": day out of range", or empty for a plain mismatch.
  std::string_view problem;

  // Returns a message such as: parsing time "x" as "2006": cannot parse "x" as "2006"
  std::string message(std::string_view layout, std::string_view text) const;
};

class TimeLayout {
 public:
  explicit TimeLayout(std::string_view layout);

  const std::string& text() const { return text_; }
  // A time without a zone is taken to be in `zone`. Zone abbreviations are looked up in `known`.
  std::expected<ParsedTime, TimeTextError> parse(std::string_view text, const TimeZone& zone,
                                                 const TimeZone& known) const;
  // Reads a time like Go's time.Parse; without a zone it is UTC.
  std::expected<ParsedTime, TimeTextError> parse(std::string_view text) const;
  void format(const ZonedTime& time, std::string& out) const;
  std::string format(const ZonedTime& time) const;

  enum class Element : unsigned char {
    none,
    long_month,
    month,
    month_number,
    month_zero,
    long_weekday,
    weekday,
    day,
    day_underscore,
    day_zero,
    year_day_underscore,
    year_day_zero,
    hour,
    hour12,
    hour12_zero,
    minute,
    minute_zero,
    second,
    second_zero,
    long_year,
    year,
    upper_pm,
    lower_pm,
    zone_name,
    zone_z,                // Go's layout "Z0700"
    zone_z_seconds,        // Go's layout "Z070000"
    zone_z_short,          // Go's layout "Z07"
    zone_z_colon,          // Go's layout "Z07:00"
    zone_z_colon_seconds,  // Go's layout "Z07:00:00"
    zone_number,           // Go's layout "-0700"
    zone_number_seconds,   // Go's layout "-070000"
    zone_number_short,     // Go's layout "-07"
    zone_number_colon,     // Go's layout "-07:00"
    zone_number_colon_seconds,
    fraction_zeros,  // Go's layout ".000": a fraction with trailing zeros.
    fraction_nines,  // Go's layout ".999": a fraction without trailing zeros.
  };

 private:
  struct Part {
    uint32_t prefix_start, prefix_size;  // The position of the literal text before the element.
    uint32_t element_size;
    Element element;
    uint8_t digits;  // The number of digits, if the element is a fraction.
  };
  struct Fields;

  std::string_view prefix_of(const Part& part) const {
    return std::string_view(text_).substr(part.prefix_start, part.prefix_size);
  }
  std::string_view element_of(const Part& part) const {
    return std::string_view(text_).substr(part.prefix_start + part.prefix_size, part.element_size);
  }
  static std::string_view parse_date(const Part& part, std::string_view& text, Fields& fields);
  static std::string_view parse_clock(const Part& part, Element next, std::string_view& text,
                                      Fields& fields);
  static std::string_view parse_zone(const Part& part, std::string_view& text, Fields& fields);
  static std::string_view complete(Fields& fields);
  static ParsedTime moment_of(const Fields& fields, const TimeZone& zone, const TimeZone& known);
  static bool parse_rfc3339(std::string_view text, ParsedTime& time);

  std::string text_;
  std::vector<Part> parts_;
  std::string_view::size_type suffix_start_ = 0;
  bool is_rfc3339_ = false;
};

// Returns the layout with this name in Go's time package (ANSIC, RFC3339Nano, Kitchen, ...), or an
// empty text.
std::string_view named_time_layout(std::string_view name);

}  // namespace alloy
