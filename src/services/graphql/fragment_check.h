// Finds fragments that use themselves or are nested too deeply, so that later steps need no check.
#pragma once

#include "services/graphql/query_errors.h"
#include "text/graphql/document.h"

namespace alloy::graphql {

// The maximum depth of a selection with its fragments expanded.
inline constexpr size_t expanded_depth_max = 100;

void check_fragments(const Document& document, QueryErrors& errors);

}  // namespace alloy::graphql
