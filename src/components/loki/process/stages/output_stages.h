// The stages that change the line itself: decolorize, luhn, output, pack, truncate.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "components/loki/process/stage.h"
#include "components/loki/process/stages/label_stages.h"
#include "schema/fields.h"

namespace alloy::loki::process {

struct DecolorizeArguments {
  static constexpr Fields<0> schema() { return {}; }
};

struct LuhnArguments {
  std::string replacement;
  std::optional<std::string> source;
  int64_t min_length = 0;
  std::string delimiters;
  std::string skip_regex;

  static constexpr auto schema() {
    return fields(
        optional<&LuhnArguments::replacement>(
            "replacement", "Text that replaces a number; **REDACTED** by default."),
        optional<&LuhnArguments::source>("source",
                                         "Extracted value to search; by default, the line."),
        optional<&LuhnArguments::min_length>("min_length",
                                             "Minimum number of digits; 13 by default."),
        optional<&LuhnArguments::delimiters>("delimiters",
                                             "Characters that may separate the digits."),
        optional<&LuhnArguments::skip_regex>(
            "skip_regex", "Regular expression for text in which numbers are not masked."));
  }
};

struct OutputArguments {
  std::string source;

  static constexpr auto schema() {
    return fields(
        required<&OutputArguments::source>("source", "Extracted value that replaces the line."));
  }
};

struct PackArguments {
  std::vector<std::string> labels;
  bool ingest_timestamp = true;

  static constexpr auto schema() {
    return fields(
        required<&PackArguments::labels>("labels", "Labels and extracted values to include."),
        optional<&PackArguments::ingest_timestamp>(
            "ingest_timestamp", "Whether to set the time of the line to the current time."));
  }
};

struct TruncateRule {
  ByteSize limit;
  std::string suffix;
  std::vector<std::string> sources;
  SourceType source_type = SourceType::line;

  static constexpr auto schema() {
    return fields(
        required<&TruncateRule::limit>("limit", "Maximum length in bytes, including the suffix."),
        optional<&TruncateRule::suffix>("suffix", "Text to append to shortened texts."),
        optional<&TruncateRule::sources>(
            "sources", "Names of the labels or values to shorten; all by default."),
        optional<&TruncateRule::source_type>(
            "source_type", "What to shorten: line, label, structured_metadata or extracted."));
  }
  Result<> validate() const;
};

struct TruncateArguments {
  std::vector<TruncateRule> rules;

  static constexpr auto schema() {
    return fields(
        required_blocks<&TruncateArguments::rules>("rule", "Rules for shortening texts."));
  }
};

Result<StagePointer> make_stage(const DecolorizeArguments& arguments, StageContext& context);
Result<StagePointer> make_stage(const LuhnArguments& arguments, StageContext& context);
Result<StagePointer> make_stage(const OutputArguments& arguments, StageContext& context);
Result<StagePointer> make_stage(const PackArguments& arguments, StageContext& context);
Result<StagePointer> make_stage(const TruncateArguments& arguments, StageContext& context);

}  // namespace alloy::loki::process
