// The PostgreSQL collectors that consist of a query whose result is converted directly to metrics.
#pragma once

#include <span>

#include "components/shared/sql/queries.h"

namespace alloy::postgres {

// About the server as a whole.
std::span<const sql::Query> server_queries();
// About tables and statements.
std::span<const sql::Query> table_queries();
// The older part, whose series have the label server.
std::span<const sql::Query> older_queries();

}  // namespace alloy::postgres
