// Selects topics by name, or by a regular expression that begins with "^".
#pragma once

#include <set>
#include <span>
#include <string>
#include <vector>

#include "base/error.h"
#include "text/patterns/search_expression.h"

namespace alloy::kafka {

class TopicFilter {
 public:
  // Topics that match one of the expressions in `excluded` are not selected.
  static Result<TopicFilter> create(std::span<const std::string> wanted,
                                    std::span<const std::string> excluded = {});

  // Returns the selected topics, sorted.
  std::vector<std::string> pick(std::span<const std::string> topics) const;

 private:
  std::set<std::string, std::less<>> names_;
  std::vector<SearchExpression> patterns_;
  std::vector<SearchExpression> excluded_;
};

}  // namespace alloy::kafka
