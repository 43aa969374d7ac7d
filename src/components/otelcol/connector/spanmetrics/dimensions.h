// Chooses the attributes that become dimensions in otelcol.connector.spanmetrics.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "schema/fields.h"
#include "signals/otlp/any_value.h"
#include "signals/otlp/used_fields.h"
#include "text/patterns/search_expression.h"

namespace alloy::otelcol::spanmetrics {

struct DimensionArguments {
  std::string name;
  std::optional<std::string> default_value;
  std::string glob;

  static constexpr auto schema() {
    using T = DimensionArguments;
    return fields(
        optional<&T::name>("name", "Attribute of the span or its resource."),
        optional<&T::default_value>("default", "Value for spans without the attribute."),
        optional<&T::glob>(
            "glob",
            "Pattern for attributes: `*` matches one part between dots, `**` matches any text."));
  }
  bool operator==(const DimensionArguments&) const = default;
};

class Dimensions {
 public:
  // Names that are reserved or occur twice are errors.
  static Result<Dimensions> create(const std::vector<DimensionArguments>& arguments,
                                   std::vector<std::string> reserved);

  // Adds each dimension's value from the first attribute set in `places` that has it.
  void add_to(otlp::Attributes& attributes, std::span<const otlp::Attributes* const> places,
              Scratch& scratch) const;
  // Both functions report the attributes that add_to() reads. This object still owns the globs.
  void add_names_to(otlp::UsedFields& used) const;
  void add_globs_to(std::vector<const SearchExpression*>& globs) const;

 private:
  struct Dimension {
    DimensionArguments arguments;
    std::optional<SearchExpression> glob;
  };
  std::vector<Dimension> dimensions_;
};

// Returns `some` plus the dimensions in a new list, since copies of `some` share their memory.
otlp::Attributes joined(const otlp::Attributes& some, const Dimensions& more,
                        std::span<const otlp::Attributes* const> places, Scratch& scratch);
// Returns the attributes that any of the dimensions would take, without their defaults.
otlp::Attributes picked(otlp::Attributes all, std::initializer_list<const Dimensions*> wanted,
                        Scratch& scratch);

}  // namespace alloy::otelcol::spanmetrics
