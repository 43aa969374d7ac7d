// Formats of times with the directives of C's strftime, and those that OTTL adds: "%F %T.%L".
#pragma once

#include <string>
#include <string_view>

#include "base/error.h"
#include "base/time_layout.h"

namespace alloy::ottl {

class TimeFormat {
 public:
  // Fails for unknown directives and for digits, which would be taken for a layout of Go.
  static Result<TimeFormat> create(std::string_view format);

  // Numbers need no leading zeros.
  const TimeLayout& reading() const { return reading_; }
  std::string write(const ZonedTime& time) const;

 private:
  TimeFormat(const std::string& reading, const std::string& writing)
      : reading_(reading), writing_(writing) {}

  TimeLayout reading_;
  TimeLayout writing_;
};

}  // namespace alloy::ottl
