// The values that a GraphQL request brings for its variables.
#pragma once

#include <expected>
#include <map>
#include <string_view>

#include "base/memory/scratch.h"
#include "services/graphql/response.h"
#include "services/graphql/schema.h"
#include "text/json/json_value.h"

namespace alloy::graphql {

// The values of variables, by name. Numbers are texts, because an id accepts both.
using Variables = std::map<std::string_view, JsonValue, std::less<>>;

// Checks what was given (an object, or null) against the types that the operation names. What is
// missing has its default, or is not there.
std::expected<Variables, ResponseError> read_variables(const Operation& operation,
                                                       const JsonValue& given, const Schema& schema,
                                                       Scratch& scratch);

// Returns the value of a literal, or null for lists and objects, which no field accepts.
JsonValue value_of(const Literal& literal, const Variables& variables);

}  // namespace alloy::graphql
