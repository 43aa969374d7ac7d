// Checks whether the values in a GraphQL request have the right types.
#pragma once

#include "services/graphql/query_errors.h"
#include "services/graphql/schema.h"

namespace alloy::graphql {

// Checks a literal that is no variable, without what is inside it.
void check_literal(const Literal& literal, const TypeReference& expected, const Schema& schema,
                   QueryErrors& errors);

// Checks that a variable may stand where `expected` is. With a default, of itself or of the place,
// it may be missing.
void check_variable(const Literal& use, const VariableDefinition& variable,
                    const TypeReference& expected, bool place_has_default, QueryErrors& errors);

}  // namespace alloy::graphql
