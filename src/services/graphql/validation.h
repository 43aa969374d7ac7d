// Checks a GraphQL request against the schema before anything of it runs (chapter 5 of the
// specification). The messages are those of Grafana Alloy.
#pragma once

#include <vector>

#include "services/graphql/schema.h"
#include "text/graphql/document.h"

namespace alloy::graphql {

// Further errors are omitted.
inline constexpr size_t errors_max = 100;

// Returns all errors, in the same order as Grafana Alloy. An error in a fragment is reported for
// each operation that uses it, and once for the fragment itself.
std::vector<QueryError> validate(const Document& document, const Schema& schema);

}  // namespace alloy::graphql
