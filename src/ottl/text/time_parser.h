// Reads times from data, for OTTL's Time() and for the operators of log receivers.
#pragma once

#include <optional>
#include <string_view>

#include "base/clock.h"
#include "ottl/text/date_names.h"
#include "ottl/text/time_format.h"
#include "ottl/value.h"

namespace alloy::ottl {

// The date that a text gets if its format has only a time of day.
enum class MissingDate : uint8_t { first_of_january, today };

class TimeParser {
 public:
  // The format has directives such as %Y. The locale may be empty.
  static Result<TimeParser> of_format(std::string_view format, std::string_view locale,
                                      MissingDate missing_date);
  // The layout is one of Go, such as "2006-01-02".
  static TimeParser of_layout(std::string_view layout, MissingDate missing_date);

  // Returns the zone for texts that name none, unless the user gives one: UTC if the format ends
  // with the letter Z, otherwise that of the machine.
  const TimeZonePointer& default_zone() const;

  // A text without a year is of this year, or of the last if it would be more than a week ahead.
  // An abbreviation that `zone` doesn't have is looked up as the name of a zone, and fails if it is
  // none. The result may point to `zone`.
  Result<Moment> parse(std::string_view text, const TimeZone& zone, Clock& clock) const;

 private:
  TimeParser(TimeLayout layout, MissingDate missing_date);
  Error explain(TimeTextError error, std::string_view text) const;
  int64_t seconds_with_year(const ParsedTime& parsed, const TimeZone& zone, Clock& clock) const;

  TimeLayout layout_;
  std::optional<TimeFormat> format_;
  std::optional<DateNames> names_;
  bool is_always_today_ = false;
};

}  // namespace alloy::ottl
