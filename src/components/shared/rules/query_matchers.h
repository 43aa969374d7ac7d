// Matchers that are added to all selectors of the queries of rules.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "schema/fields.h"
#include "signals/metrics/query_reader.h"

namespace alloy::rules {

struct QueryMatcher {
  std::string name;
  std::string value;
  std::string match_type;
};

using alloy::QueryLanguage;

// Adds the matchers to each selector of the query, replacing matchers for the same labels. The rest
// of the query is unchanged. Fails if the query can't be tokenised.
Result<std::string> add_matchers(std::string_view query, const std::vector<QueryMatcher>& matchers,
                                 QueryLanguage language);

// Rejects queries that can't be LogQL, because they lack a stream selector or have metric names.
Result<> check_logql(std::string_view query);

}  // namespace alloy::rules
