// The MySQL collectors whose queries depend on arguments or whose results need special parsing.
#pragma once

#include "components/shared/exporter/metrics.h"
#include "components/shared/mysql/arguments.h"
#include "components/shared/sql/connection.h"

namespace alloy::mysql {

using Collect = Result<>(sql::Connection& connection, const ExporterArguments& arguments,
                         Metrics& out);

Collect collect_client_statistics;
Collect collect_file_instances;
Collect collect_heartbeat;
Collect collect_locks;
Collect collect_memory_events;
Collect collect_processes;
Collect collect_replica_hosts;
Collect collect_response_times;
Collect collect_statements;
Collect collect_tables;
Collect collect_tablespaces;
Collect collect_user_statistics;
Collect collect_users;

}  // namespace alloy::mysql
