#include "ottl/text/time_format.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/civil_time.h"

namespace alloy::ottl {
namespace {

struct Directive {
  char letter;
  std::string_view writing;  // As a layout of Go.
  std::string_view reading;  // The same without leading zeros, where it differs.
};

// Stands for the month filled up with a blank, which layouts don't have.
constexpr char blank_month = '\x01';

constexpr Directive directives[] = {{'Y', "2006", ""},
                                    {'y', "06", ""},
                                    {'m', "01", "1"},
                                    {'o', "\x01", "1"},
                                    {'q', "1", ""},
                                    {'b', "Jan", ""},
                                    {'h', "Jan", ""},
                                    {'B', "January", ""},
                                    {'d', "02", "2"},
                                    {'e', "_2", ""},
                                    {'g', "2", ""},
                                    {'a', "Mon", ""},
                                    {'A', "Monday", ""},
                                    {'H', "15", ""},
                                    {'I', "03", "3"},
                                    {'l', "3", ""},
                                    {'p', "PM", ""},
                                    {'P', "pm", ""},
                                    {'M', "04", "4"},
                                    {'S', "05", "5"},
                                    {'L', "999", ""},
                                    {'f', "999999", ""},
                                    {'s', "999999999", ""},
                                    {'Z', "MST", ""},
                                    {'z', "Z0700", ""},
                                    {'w', "-070000", ""},
                                    {'i', "-07", ""},
                                    {'j', "-07:00", ""},
                                    {'k', "-07:00:00", ""},
                                    {'D', "01/02/2006", "1/2/2006"},
                                    {'x', "01/02/2006", "1/2/2006"},
                                    {'F', "2006-01-02", "2006-1-2"},
                                    {'T', "15:04:05", "15:4:5"},
                                    {'X', "15:04:05", "15:4:5"},
                                    {'r', "03:04:05 pm", "3:4:5 pm"},
                                    {'R', "15:04", "15:4"},
                                    {'c', "Mon Jan 02 15:04:05 2006", "Mon Jan 2 15:4:5 2006"},
                                    {'n', "\n", ""},
                                    {'t', "\t", ""},
                                    {'%', "%", ""}};

}  // namespace

Result<TimeFormat> TimeFormat::create(std::string_view format) {
  if (format.empty()) return fail("format cannot be nil");
  std::string reading;
  std::string writing;
  for (size_t at = 0; at < format.size(); ++at) {
    if (format[at] >= '0' && format[at] <= '9') {
      return fail("format string should not contain decimals");
    }
    if (format[at] != '%') {
      reading += format[at];
      writing += format[at];
      continue;
    }
    ++at;
    const char letter = at < format.size() ? format[at] : '\0';
    const auto* found = std::ranges::find(directives, letter, &Directive::letter);
    if (found == std::end(directives)) {
      return fail(
          fmt::format("invalid strptime format: [unsupported ctimefmt.toNative() "
                      "directive: %{}]",
                      at < format.size() ? format.substr(at, 1) : ""));
    }
    reading += found->reading.empty() ? found->writing : found->reading;
    writing += found->writing;
  }
  return TimeFormat(reading, writing);
}

std::string TimeFormat::write(const ZonedTime& time) const {
  std::string text = writing_.format(time);
  if (const size_t place = text.find(blank_month); place != std::string::npos) {
    const int64_t local = time.seconds + time.zone->at(time.seconds).offset;
    const int month = civil_from_days(floor_divide(local, 86'400)).month;
    std::string filled;
    for (const char c : text) {
      if (c == blank_month) {
        fmt::format_to(std::back_inserter(filled), "{:2}", month);
      } else {
        filled += c;
      }
    }
    return filled;
  }
  return text;
}

}  // namespace alloy::ottl
