// stage.timestamp: the time of a line comes from an extracted value.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "components/loki/process/stage.h"
#include "schema/fields.h"

namespace alloy::loki::process {

struct TimestampArguments {
  std::string source;
  std::string format;
  std::vector<std::string> fallback_formats;
  std::optional<std::string> location;
  std::string action_on_failure;
  std::string action_on_duplicate_timestamp;

  static constexpr auto schema() {
    return fields(
        required<&TimestampArguments::source>("source", "Extracted value that contains the time."),
        required<&TimestampArguments::format>(
            "format", "Format of the time: a name such as RFC3339 or Unix, or a Go layout."),
        optional<&TimestampArguments::fallback_formats>(
            "fallback_formats", "Formats to try if the first one doesn't match."),
        optional<&TimestampArguments::location>("location",
                                                "Time zone of times that contain none."),
        optional<&TimestampArguments::action_on_failure>(
            "action_on_failure",
            "What to do with lines without a valid time: fudge (add one nanosecond to the previous "
            "time, the default) or skip."),
        optional<&TimestampArguments::action_on_duplicate_timestamp>(
            "action_on_duplicate_timestamp",
            "What to do if a stream repeats a time: fudge (the default) or keep."));
  }
  std::vector<FieldError> check_strictly() const;
};

Result<StagePointer> make_stage(const TimestampArguments& arguments, StageContext& context);

}  // namespace alloy::loki::process
