#include "components/otelcol/receiver/docker_stats/image_filter.h"

#include <algorithm>

#include "text/patterns/value_glob.h"

namespace alloy::otelcol::receiver_docker_stats {

Result<ImageFilter> ImageFilter::create(std::span<const std::string> entries) {
  ImageFilter filter;
  for (std::string_view entry : entries) {
    const bool is_negated = entry.starts_with('!');
    if (is_negated) entry.remove_prefix(1);
    const bool is_expression = entry.size() > 2 && entry.starts_with('/') && entry.ends_with('/');
    if (!is_expression && entry.find_first_of("*?[]{}") == std::string_view::npos) {
      filter.is_excluded_.emplace(entry, !is_negated);
      filter.excludes_other_names_ |= is_negated;
      continue;
    }
    TRY(auto expression,
        SearchExpression::create(is_expression ? std::string(entry.substr(1, entry.size() - 2))
                                               : "^(?:" + expression_of_glob(entry) + ")$"));
    filter.patterns_.push_back({std::move(expression), is_negated});
  }
  return filter;
}

bool ImageFilter::excludes(std::string_view image) const {
  if (const auto named = is_excluded_.find(image); named != is_excluded_.end())
    return named->second;
  return excludes_other_names_ || std::ranges::any_of(patterns_, [&](const Pattern& pattern) {
           return pattern.expression.matches(image) != pattern.is_negated;
         });
}

}  // namespace alloy::otelcol::receiver_docker_stats
