// Checks whether the values in a GraphQL request have the right types.
#pragma once

#include "services/graphql/query_errors.h"
#include "services/graphql/schema.h"

namespace alloy::graphql {

// Checks the type of a literal other than a variable, but not its elements or members.
void check_literal(const Literal& literal, const TypeReference& expected, const Schema& schema,
                   QueryErrors& errors);

// Checks that a variable's type fits `expected`. It may be missing if the variable or the argument
// that uses it has a default.
void check_variable(const Literal& use, const VariableDefinition& variable,
                    const TypeReference& expected, bool place_has_default, QueryErrors& errors);

}  // namespace alloy::graphql
