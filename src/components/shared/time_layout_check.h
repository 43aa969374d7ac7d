// Checks a time layout in Go's style for `validate --strict`.
#pragma once

#include <optional>
#include <string>

#include <fmt/format.h>

#include "base/text.h"
#include "base/time/time_layout.h"

namespace alloy {

// Returns the reason why the layout can't parse times, or nothing if it is usable.
inline std::optional<std::string> find_layout_error(const TimeLayout& layout) {
  const auto explained = [](const std::string& error) {
    return error + "; a layout shows how the time 2006-01-02T15:04:05Z07:00 is written";
  };
  constexpr int64_t sample = 1'637'693'259;  // 2021-11-23T18:47:39Z
  // A layout must parse its own output. This fails if an arbitrary date was written as the layout.
  for (const int64_t seconds : {sample, int64_t{1'614'906'487}}) {
    const std::string text = layout.format({.seconds = seconds});
    if (text == layout.text()) return explained("the layout has no part of a time");
    if (!layout.parse(text))
      return explained(fmt::format("the layout can't read its own output {}", quote(text)));
  }
  // These steps change only the year, the month, the day, the hour, the minute and the second.
  std::string shown;
  for (const int64_t step : {365 * 86'400, 31 * 86'400, 86'400, 3'600, 60, 1}) {
    const bool is_shown =
        layout.format({.seconds = sample - step}) != layout.format({.seconds = sample});
    shown += is_shown ? 'x' : ' ';
  }
  if (trim(shown).contains(' '))
    return explained("the layout leaves out a part of the time between two others");
  for (const std::string_view foreign : {"SSS", "yyyy", "YYYY", "HH", "ISO8601"})
    if (layout.text().contains(foreign))
      return explained(fmt::format("the layout has {}, which means nothing there", quote(foreign)));
  if (layout.text().contains("05000") || layout.text().contains("05:000"))
    return "the layout has zeros that are plain text; a fraction begins with a dot or a comma";
  return std::nullopt;
}

}  // namespace alloy
