// Checks a time layout in Go's style for `validate --strict`.
#pragma once

#include <optional>
#include <string>

#include <fmt/format.h>

#include "base/text.h"
#include "base/time/time_layout.h"

namespace alloy {

// Returns a time field that the layout has twice. For example, "+01:00" after a date repeats the
// month.
inline std::optional<std::string_view> find_repeated_part(const TimeLayout& layout) {
  // All fields of 2036-11-27T22:48:59Z print differently, so repeats can be counted.
  const std::string text = layout.format({.seconds = 2'111'438'939});
  const auto count = [&](std::string_view part) {
    int found = 0;
    for (size_t at = text.find(part); at != text.npos; at = text.find(part, at + part.size()))
      ++found;
    return found;
  };
  for (const auto& [part, found] : {std::pair("year", count("36")),
                                    {"month", count("11") + count("Nov")},
                                    {"day", count("27")},
                                    {"hour", count("22") + count("10")},
                                    {"minute", count("48")},
                                    {"second", count("59")}})
    if (found > 1) return part;
  return std::nullopt;
}

// Returns the reason why the layout can't parse times, or nothing if it is usable.
inline std::optional<std::string> find_layout_error(const TimeLayout& layout) {
  const auto explained = [](const std::string& error) {
    return error + "; a layout shows how the time 2006-01-02T15:04:05Z07:00 is written";
  };
  constexpr int64_t sample = 1'637'693'259;  // This Unix time is 2021-11-23T18:47:39Z.
  // A layout must parse its own output. This fails if an arbitrary date was written as the layout.
  for (const int64_t seconds : {sample, int64_t{1'614'906'487}}) {
    const std::string text = layout.format({.seconds = seconds});
    if (text == layout.text()) return explained("the layout has no part of a time");
    if (!layout.parse(text))
      return explained(fmt::format("the layout can't read its own output {}", quote(text)));
  }
  const auto has_same_text = [&](int64_t step) {
    return layout.format({.seconds = sample - step}) == layout.format({.seconds = sample});
  };
  // Each of these steps changes just one of year, month, day, hour, minute and second.
  std::string shown;
  for (const int64_t step : {365 * 86'400, 31 * 86'400, 86'400, 3'600, 60, 1})
    shown += has_same_text(step) ? ' ' : 'x';
  if (trim(shown).contains(' '))
    return explained("the layout leaves out a part of the time between two others");
  if (!has_same_text(3'600) && has_same_text(12 * 3'600))
    return explained("the layout has a clock of twelve hours, but no PM");
  if (const auto part = find_repeated_part(layout))
    return explained(fmt::format("the layout has the {} twice", *part));
  for (const std::string_view foreign : {"SSS", "yyyy", "YYYY", "HH", "ISO8601"})
    if (layout.text().contains(foreign))
      return explained(fmt::format("the layout has {}, which means nothing there", quote(foreign)));
  if (layout.text().contains("05000") || layout.text().contains("05:000"))
    return "the layout has zeros that are plain text; a fraction begins with a dot or a comma";
  return std::nullopt;
}

}  // namespace alloy
