// Tests whether the body of a response is as a check expects it.
#pragma once

#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "schema/fields.h"
#include "text/patterns/search_expression.h"

namespace alloy::otelcol::receiver_httpcheck {

struct Validation {
  std::string contains;
  std::string not_contains;
  std::string json_path;
  std::string equals;
  std::optional<int64_t> min_size;
  std::optional<int64_t> max_size;
  std::string regex;
  // validate() fills the next two members.
  std::vector<std::string> steps;
  std::optional<SearchExpression> expression;

  static constexpr auto schema() {
    using T = Validation;
    return fields(
        optional<&T::contains>("contains", "A text that the body has."),
        optional<&T::not_contains>("not_contains", "A text that the body doesn't have."),
        optional<&T::json_path>("json_path", "A place that the JSON has, such as `items.0.name`."),
        optional<&T::equals>("equals", "The value at that place, as text."),
        optional<&T::min_size>("min_size", "Minimum size of the body in bytes."),
        optional<&T::max_size>("max_size", "Maximum size of the body in bytes."),
        optional<&T::regex>("regex", "A regular expression that occurs in the body."));
  }
  Result<> validate();
  bool operator==(const Validation& other) const {
    return contains == other.contains && not_contains == other.not_contains &&
           json_path == other.json_path && equals == other.equals && min_size == other.min_size &&
           max_size == other.max_size && regex == other.regex;
  }
};

// The keys are the types of validations, which are constants.
struct Verdicts {
  std::map<std::string_view, int64_t> passed;
  std::map<std::string_view, int64_t> failed;
};
Verdicts judge_body(std::string_view body, std::span<const Validation> validations);

}  // namespace alloy::otelcol::receiver_httpcheck
