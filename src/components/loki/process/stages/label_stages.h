// The stages that set, keep and drop labels and structured metadata.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "components/loki/process/stage.h"
#include "schema/fields.h"

namespace alloy::loki::process {

// The places from which some stages take their values.
enum class SourceType : unsigned char { unset, line, label, structured_metadata, extracted };

constexpr auto enum_names(SourceType) {
  return std::array{EnumName{SourceType::line, "line"}, EnumName{SourceType::label, "label"},
                    EnumName{SourceType::structured_metadata, "structured_metadata"},
                    EnumName{SourceType::extracted, "extracted"}};
}
std::string enum_error(SourceType, std::string_view text);
// Returns the source type's name, or an empty text if it is unset.
std::string_view name_of(SourceType type);

// Maps names to optional values.
using OptionalTexts = std::map<std::string, std::optional<std::string>>;

struct LabelsArguments {
  std::optional<OptionalTexts> values;
  SourceType source_type = SourceType::unset;

  static constexpr auto schema() {
    return fields(
        required<&LabelsArguments::values>("values",
                                           "Labels to set, each with its extracted value; null "
                                           "means the value with the label's name."),
        optional<&LabelsArguments::source_type>(
            "source_type",
            "Source of the values: extracted (the default) or structured_metadata."));
  }
};

struct LabelKeepArguments {
  std::vector<std::string> values;

  static constexpr auto schema() {
    return fields(required<&LabelKeepArguments::values>("values", "Labels to keep."));
  }
};

struct LabelDropArguments {
  std::vector<std::string> values;

  static constexpr auto schema() {
    return fields(required<&LabelDropArguments::values>("values", "Labels to drop."));
  }
};

struct StaticLabelsArguments {
  std::optional<OptionalTexts> values;

  static constexpr auto schema() {
    return fields(required<&StaticLabelsArguments::values>(
        "values", "Labels and their values; null and empty values are ignored."));
  }
};

struct StructuredMetadataArguments {
  OptionalTexts values;
  std::string regex;

  static constexpr auto schema() {
    return fields(
        optional<&StructuredMetadataArguments::values>(
            "values",
            "Metadata to set, each with its extracted value or label; null means the one with the "
            "same name."),
        optional<&StructuredMetadataArguments::regex>(
            "regex", "Regular expression for the names of extracted values and labels to add."));
  }
};

struct StructuredMetadataDropArguments {
  std::vector<std::string> values;

  static constexpr auto schema() {
    return fields(
        required<&StructuredMetadataDropArguments::values>("values", "Metadata to drop."));
  }
};

struct TenantArguments {
  std::string label;
  std::string source;
  std::string value;

  static constexpr auto schema() {
    return fields(
        optional<&TenantArguments::label>("label", "Label that contains the tenant."),
        optional<&TenantArguments::source>("source", "Extracted value that contains the tenant."),
        optional<&TenantArguments::value>("value", "Name of the tenant."));
  }
};

Result<StagePointer> make_stage(const LabelsArguments& arguments, StageContext& context);
Result<StagePointer> make_stage(const LabelKeepArguments& arguments, StageContext& context);
Result<StagePointer> make_stage(const LabelDropArguments& arguments, StageContext& context);
Result<StagePointer> make_stage(const StaticLabelsArguments& arguments, StageContext& context);
Result<StagePointer> make_stage(const StructuredMetadataArguments& arguments,
                                StageContext& context);
Result<StagePointer> make_stage(const StructuredMetadataDropArguments& arguments,
                                StageContext& context);
Result<StagePointer> make_stage(const TenantArguments& arguments, StageContext& context);

}  // namespace alloy::loki::process
