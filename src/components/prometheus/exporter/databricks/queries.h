// The queries for Databricks' system tables.
#pragma once

#include <span>
#include <string>

#include "components/shared/sql/queries.h"

namespace alloy::prometheus::exporter_databricks {

// The collector is the subject: billing, jobs, pipelines or queries.
std::span<const sql::Query> queries();
// Returns the queries about every task of every job, which can yield very many rows.
std::span<const sql::Query> queries_about_tasks();

// The statement of a query about the last `window` seconds. Jobs should take at most `limit`.
std::string statement(const sql::Query& query, int64_t window, int64_t limit);

}  // namespace alloy::prometheus::exporter_databricks
