// The stages that take a line, or an extracted value, apart into extracted values.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "components/loki/process/stage.h"
#include "schema/fields.h"

namespace alloy::loki::process {

struct JsonArguments {
  std::map<std::string, std::string> expressions;
  std::string regex;
  std::optional<std::string> source;
  bool drop_malformed = false;

  static constexpr auto schema() {
    return fields(
        optional<&JsonArguments::expressions>(
            "expressions",
            "Values to extract, each with its JMESPath; an empty path means the value's name."),
        optional<&JsonArguments::regex>(
            "regex", "Regular expression for the names of further members to extract."),
        optional<&JsonArguments::source>("source",
                                         "Extracted value to search; by default, the line."),
        optional<&JsonArguments::drop_malformed>(
            "drop_malformed", "Whether to drop lines that aren't JSON objects."));
  }
};

struct LogfmtArguments {
  std::map<std::string, std::string> mapping;
  std::string source;
  std::string regex;

  static constexpr auto schema() {
    return fields(optional<&LogfmtArguments::mapping>(
                      "mapping",
                      "Values to extract, each with its key; an empty key means the value's name."),
                  optional<&LogfmtArguments::source>(
                      "source", "Extracted value to search; by default, the line."),
                  optional<&LogfmtArguments::regex>(
                      "regex", "Regular expression for further keys to extract."));
  }
};

struct RegexArguments {
  std::string expression;
  std::optional<std::string> source;
  bool labels_from_groups = false;

  static constexpr auto schema() {
    return fields(
        required<&RegexArguments::expression>(
            "expression", "Regular expression whose named groups become extracted values."),
        optional<&RegexArguments::source>("source",
                                          "Extracted value to search; by default, the line."),
        optional<&RegexArguments::labels_from_groups>("labels_from_groups",
                                                      "Whether the groups become labels as well."));
  }
  std::vector<FieldError> check_strictly() const;
};

struct PatternArguments {
  std::string pattern;
  std::optional<std::string> source;
  bool labels_from_groups = false;

  static constexpr auto schema() {
    return fields(
        required<&PatternArguments::pattern>(
            "pattern", "LogQL pattern whose captures, such as <name>, become extracted values."),
        optional<&PatternArguments::source>("source",
                                            "Extracted value to search; by default, the line."),
        optional<&PatternArguments::labels_from_groups>(
            "labels_from_groups", "Whether the captures become labels as well."));
  }
  std::vector<FieldError> check_strictly() const;
};

struct EventLogMessageArguments {
  std::string source = "message";
  bool drop_invalid_labels = false;
  bool overwrite_existing = false;

  static constexpr auto schema() {
    return fields(
        optional<&EventLogMessageArguments::source>(
            "source", "Extracted value to parse; by default, the line."),
        optional<&EventLogMessageArguments::drop_invalid_labels>(
            "drop_invalid_labels", "Whether to ignore names that are not valid labels."),
        optional<&EventLogMessageArguments::overwrite_existing>(
            "overwrite_existing",
            "Whether to replace existing values instead of appending _extracted to the name."));
  }
  Result<> validate() const;
};

struct WindowsEventArguments {
  std::string source = "message";
  bool drop_invalid_labels = false;
  bool overwrite_existing = false;

  static constexpr auto schema() {
    return fields(
        optional<&WindowsEventArguments::source>("source",
                                                 "Extracted value to parse; by default, the line."),
        optional<&WindowsEventArguments::drop_invalid_labels>(
            "drop_invalid_labels", "Whether to ignore names that are not valid labels."),
        optional<&WindowsEventArguments::overwrite_existing>(
            "overwrite_existing",
            "Whether to replace existing values instead of appending _extracted to the name."));
  }
  Result<> validate() const;
};

Result<StagePointer> make_stage(const JsonArguments& arguments, StageContext& context);
Result<StagePointer> make_stage(const LogfmtArguments& arguments, StageContext& context);
Result<StagePointer> make_stage(const RegexArguments& arguments, StageContext& context);
Result<StagePointer> make_stage(const PatternArguments& arguments, StageContext& context);
Result<StagePointer> make_stage(const EventLogMessageArguments& arguments, StageContext& context);
Result<StagePointer> make_stage(const WindowsEventArguments& arguments, StageContext& context);

}  // namespace alloy::loki::process
