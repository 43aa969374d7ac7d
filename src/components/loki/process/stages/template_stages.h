// stage.template and stage.replace: texts made with Go's templates.
#pragma once

#include <string>

#include "components/loki/process/stage.h"
#include "schema/fields.h"
#include "text/template/text_template.h"

namespace alloy::loki::process {

struct TemplateArguments {
  std::string source;
  TextTemplate template_;

  static constexpr auto schema() {
    return fields(
        required<&TemplateArguments::source>("source", "Extracted value to set."),
        required<&TemplateArguments::template_>(
            "template", "Go template. Extracted values are its fields, and .Entry is the line."));
  }
  Result<> validate() const;
};

struct ReplaceArguments {
  std::string expression;
  std::string source;
  std::string replace;

  static constexpr auto schema() {
    return fields(
        required<&ReplaceArguments::expression>(
            "expression", "Regular expression to search for; its groups are replaced."),
        optional<&ReplaceArguments::source>("source",
                                            "Extracted value to change; by default, the line."),
        optional<&ReplaceArguments::replace>("replace",
                                             "Replacement for each group. It is a Go template in "
                                             "which .Value is the group's text."));
  }
  std::vector<FieldError> check_strictly() const;
};

Result<StagePointer> make_stage(const TemplateArguments& arguments, StageContext& context);
Result<StagePointer> make_stage(const ReplaceArguments& arguments, StageContext& context);

}  // namespace alloy::loki::process
