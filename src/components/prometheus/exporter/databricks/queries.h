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

// Returns a query's SQL for the last `window` seconds. `limit` is a job's allowed duration.
std::string statement(const sql::Query& query, int64_t window, int64_t limit);

}  // namespace alloy::prometheus::exporter_databricks
