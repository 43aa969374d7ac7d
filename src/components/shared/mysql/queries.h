// The MySQL collectors that consist of a query whose result is converted directly to metrics.
#pragma once

#include <span>

#include "components/shared/sql/queries.h"

namespace alloy::mysql {

// Queries for information_schema, sys and similar schemas.
std::span<const sql::Query> schema_queries();
// Queries for performance_schema, whose times are in picoseconds.
std::span<const sql::Query> performance_queries();

// Columns of information_schema.client_statistics and user_statistics, by the metric's name.
std::span<const sql::ColumnMetric> client_statistics();
std::span<const sql::ColumnMetric> user_statistics();

}  // namespace alloy::mysql
