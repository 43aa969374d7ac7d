// The list `excluded_images`: names, /regular expressions/ and globs, each perhaps after a "!".
#pragma once

#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "text/patterns/search_expression.h"

namespace alloy::otelcol::receiver_docker_stats {

class ImageFilter {
 public:
  static Result<ImageFilter> create(std::span<const std::string> entries);

  bool excludes(std::string_view image) const;

 private:
  struct Pattern {
    SearchExpression expression;
    bool is_negated = false;
  };

  std::map<std::string, bool, std::less<>> is_excluded_;  // The entries that aren't patterns.
  bool excludes_other_names_ = false;
  std::vector<Pattern> patterns_;
};

}  // namespace alloy::otelcol::receiver_docker_stats
