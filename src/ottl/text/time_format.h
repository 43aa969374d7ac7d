// Formats of times with the directives of C's strftime, and those that OTTL adds: "%F %T.%L".
#pragma once

#include <string>
#include <string_view>

#include "base/error.h"
#include "base/time/time_layout.h"

namespace alloy::ottl {

class DateNames;

class TimeFormat {
 public:
  // Fails for unknown directives and for digits, which would be taken for a layout of Go.
  static Result<TimeFormat> create(std::string_view format);

  // Returns a warning about a flaw in the format that create() tolerates, or an empty text.
  static std::string find_warning(std::string_view format);

  const std::string& text() const { return text_; }
  // Returns the layout for parsing, in which numbers need no leading zeros.
  const TimeLayout& reading() const { return reading_; }
  // Rewrites what strptime accepts but reading() doesn't: blanks before numbers, offsets with a
  // colon or without minutes, short years in %D, and the names of a language, if one is given.
  std::string respell(std::string_view text, const DateNames* names) const;
  // Returns the strptime directive for a part of the Go layout reading(), or else that part.
  std::string directive_for(std::string_view layout_part) const;
  std::string write(const ZonedTime& time) const;

 private:
  TimeFormat(std::string_view text, std::string simple, const std::string& reading,
             const std::string& writing)
      : text_(text), simple_(std::move(simple)), reading_(reading), writing_(writing) {}

  std::string text_;
  std::string simple_;  // `text_` with directives such as %F expanded.
  TimeLayout reading_;
  TimeLayout writing_;
};

}  // namespace alloy::ottl
