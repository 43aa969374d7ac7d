// Takes a query in PromQL or LogQL apart, as far as is needed to find its selectors and what
// stands around them. It knows no functions, so it also reads those of later versions and dialects.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"

namespace alloy {

enum class QueryLanguage : unsigned char { promql, logql };

// The views point into the query.
struct QueryToken {
  enum class Kind : unsigned char {
    blank,  // Whitespace or a comment.
    word,   // A function, a keyword, a number or a duration.
    string,
    range,
    label_list,  // A PromQL grouping such as `by (job)`.
    selector,
    sign,  // Any character that begins no other token.
  };
  struct Matcher {
    std::string_view written_name;
    std::string name;
    std::string_view operation;  // Empty if the matcher is just a metric name.
    std::string value;
  };

  Kind kind = Kind::sign;
  std::string_view text = {};
  std::string_view name = {};  // The metric name before a selector, or the keyword before a list.
  std::vector<Matcher> matchers = {};
};

// Removes the first token from a text that isn't empty.
Result<QueryToken> take_query_token(std::string_view& rest, QueryLanguage language);

}  // namespace alloy
