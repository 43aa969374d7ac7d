// The queries for Snowflake's usage views.
#pragma once

#include <span>
#include <string>

#include "components/shared/sql/queries.h"

namespace alloy::prometheus::exporter_snowflake {

std::span<const sql::Query> queries();
// Returns the queries about tables. Deleted tables are only included with `with_deleted`.
std::span<const sql::Query> table_queries(bool with_deleted);

}  // namespace alloy::prometheus::exporter_snowflake
