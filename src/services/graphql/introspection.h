// GraphQL introspection: lets clients such as editors query the schema itself.
#pragma once

#include "services/graphql/execution.h"

namespace alloy::graphql {

// Return the values of __schema and __type. The schema must outlive them.
ObjectValue schema_object(const Schema& schema);
FieldValue type_object(const Schema& schema, std::string_view name);

}  // namespace alloy::graphql
