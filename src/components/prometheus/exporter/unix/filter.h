// Selects the names (devices, chips, fields) that a collector reports.
#pragma once

#include <optional>
#include <string_view>

#include "base/error.h"
#include "text/patterns/search_expression.h"

namespace alloy::prometheus::exporter_unix {

// Compiles a regular expression that may be empty, in which case it matches nothing.
Result<std::optional<SearchExpression>> optional_expression(std::string_view source);

class Filter {
 public:
  // An empty filter passes every name.
  Filter() = default;
  static Result<Filter> create(std::string_view include, std::string_view exclude);
  // Like create(), but only one of the two expressions may be given.
  static Result<Filter> create_exclusive(std::string_view include, std::string_view exclude);

  bool passes(std::string_view name) const {
    return !(exclude_ && exclude_->matches(name)) && !(include_ && !include_->matches(name));
  }

 private:
  std::optional<SearchExpression> include_;
  std::optional<SearchExpression> exclude_;
};

}  // namespace alloy::prometheus::exporter_unix
