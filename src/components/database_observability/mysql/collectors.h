// The collectors for a MySQL server.
#pragma once

#include "components/database_observability/mysql/arguments.h"
#include "components/database_observability/shared/collector.h"

namespace alloy::database_observability::mysql {

// Returns the excluded schemas as a list for IN (...), such as 'a', 'b'.
std::string excluded_schemas(const Arguments& arguments);
// Formats MySQL's picoseconds as milliseconds, such as "0.157675ms".
std::string milliseconds_text(double picoseconds);

std::unique_ptr<Collector> make_health_check(std::string program_version);
std::unique_ptr<Collector> make_query_details(const Arguments& arguments);
std::unique_ptr<Collector> make_schema_details(const Arguments& arguments);
std::unique_ptr<Collector> make_explain_plans(const Arguments& arguments);
std::unique_ptr<Collector> make_query_samples(const Arguments& arguments);
std::unique_ptr<Collector> make_locks(const Arguments& arguments);
// Checks what the server records and whose statements, and changes the settings if that is allowed.
std::unique_ptr<Collector> make_setup_consumers();
std::unique_ptr<Collector> make_consumer_keeper();
std::unique_ptr<Collector> make_setup_actors(const Arguments& arguments);

}  // namespace alloy::database_observability::mysql
