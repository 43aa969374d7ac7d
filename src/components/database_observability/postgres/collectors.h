// The collectors for a PostgreSQL server.
#pragma once

#include "components/database_observability/postgres/arguments.h"
#include "components/database_observability/shared/collector.h"

namespace alloy::database_observability::postgres {

// Formats names as 'a', 'b' for an IN (...) list, which SQL doesn't allow to be empty.
std::string quoted_list(const std::vector<std::string>& names);
// The conditions that leave out databases and users, beginning with AND.
std::string exclusions(const Arguments& arguments, std::string_view database,
                       std::string_view user);

std::unique_ptr<Collector> make_health_check(std::string program_version);
std::unique_ptr<Collector> make_query_details(const Arguments& arguments);
std::unique_ptr<Collector> make_schema_details(const Arguments& arguments);
std::unique_ptr<Collector> make_explain_plans(const Arguments& arguments);
std::unique_ptr<Collector> make_query_samples(const Arguments& arguments);

// Returns the names of the server's databases that aren't excluded.
Result<std::vector<std::string>> list_databases(sql::Connection& connection,
                                                const Arguments& arguments);

// The fingerprint of libpg_query, which is the same for statements that only differ in values;
// empty where that library isn't installed, or doesn't understand the statement.
std::string fingerprint_of(const std::string& statement);
// Says why there are no fingerprints at all.
Result<> check_parser();

}  // namespace alloy::database_observability::postgres
