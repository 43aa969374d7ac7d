// The stages that drop or hold up lines: drop, limit, sampling.
#pragma once

#include <string>

#include "components/loki/process/stage.h"
#include "schema/fields.h"

namespace alloy::loki::process {

struct DropArguments {
  std::string drop_counter_reason;
  std::string source;
  std::string value;
  std::string separator;
  std::string expression;
  Duration older_than = Duration::zero();
  ByteSize longer_than;

  static constexpr auto schema() {
    return fields(
        optional<&DropArguments::drop_counter_reason>(
            "drop_counter_reason", "Reason to report in the counter of dropped lines."),
        optional<&DropArguments::source>(
            "source", "Extracted values to compare, separated by commas; by default, the line."),
        optional<&DropArguments::value>("value", "Drops lines whose source equals this value."),
        optional<&DropArguments::separator>(
            "separator", "Separator between several sources; a semicolon by default."),
        optional<&DropArguments::expression>(
            "expression", "Drops lines whose source matches this regular expression."),
        optional<&DropArguments::older_than>("older_than", "Drops lines that are older than this."),
        optional<&DropArguments::longer_than>("longer_than",
                                              "Drops lines with more bytes than this."));
  }
  std::vector<FieldError> check_strictly() const;
};

struct LimitArguments {
  double rate = 0;
  int64_t burst = 0;
  bool drop = false;
  std::string by_label_name;
  int64_t max_distinct_labels = 0;

  static constexpr auto schema() {
    return fields(
        required<&LimitArguments::rate>("rate", "Lines per second."),
        required<&LimitArguments::burst>("burst", "Number of lines that may pass at once."),
        optional<&LimitArguments::drop>("drop",
                                        "Whether to drop further lines instead of delaying them."),
        optional<&LimitArguments::by_label_name>("by_label_name",
                                                 "Label whose values are limited separately."),
        optional<&LimitArguments::max_distinct_labels>(
            "max_distinct_labels", "Number of label values to remember; at least 10000."));
  }
};

struct SamplingArguments {
  std::string drop_counter_reason = "sampling_stage";
  double rate = 0;

  static constexpr auto schema() {
    return fields(
        optional<&SamplingArguments::drop_counter_reason>(
            "drop_counter_reason", "Reason to report in the counter of dropped lines."),
        required<&SamplingArguments::rate>("rate", "Share of the lines to keep, from 0 to 1."));
  }
  Result<> validate() const;
};

Result<StagePointer> make_stage(const DropArguments& arguments, StageContext& context);
Result<StagePointer> make_stage(const LimitArguments& arguments, StageContext& context);
Result<StagePointer> make_stage(const SamplingArguments& arguments, StageContext& context);

}  // namespace alloy::loki::process
