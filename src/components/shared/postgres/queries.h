// The PostgreSQL collectors that consist of a query whose result is converted directly to metrics.
#pragma once

#include <span>

#include "components/shared/sql/queries.h"

namespace alloy::postgres {

// Returns the queries about the server as a whole.
std::span<const sql::Query> server_queries();
// Returns the queries about databases, tables and indexes.
std::span<const sql::Query> table_queries();
// Returns the queries of the exporter's older metrics, which have the label `server`.
std::span<const sql::Query> older_queries();

}  // namespace alloy::postgres
