// The queries of the exporter's older metrics, which have the label `server`. Values that the
// server doesn't report, or hides from this user, are NaN.
#include <array>

#include "components/shared/postgres/queries.h"

namespace alloy::postgres {
namespace {

using enum MetricKind;
using sql::ColumnMetric;
using sql::Query;

constexpr auto slots = std::to_array<ColumnMetric>({
    {"active", gauge, "Flag indicating if the slot is active"},
    {"pg_wal_lsn_diff", gauge, "Replication lag in bytes"},
});

constexpr auto activity = std::to_array<ColumnMetric>({
    {"count", gauge, "number of connections in this state"},
    {"max_tx_duration", gauge, "max duration in seconds any active transaction has been running"},
});

constexpr auto archiver = std::to_array<ColumnMetric>({
    {"archived_count", counter, "Number of WAL files that have been successfully archived"},
    {"failed_count", counter, "Number of failed attempts for archiving WAL files"},
    {"last_archive_age", gauge, "Time in seconds since last WAL segment was successfully archived"},
});

constexpr auto conflicts = std::to_array<ColumnMetric>({
    {"confl_bufferpin", counter,
     "Number of queries in this database that have been canceled due to pinned buffers"},
    {"confl_deadlock", counter,
     "Number of queries in this database that have been canceled due to deadlocks"},
    {"confl_lock", counter,
     "Number of queries in this database that have been canceled due to lock timeouts"},
    {"confl_snapshot", counter,
     "Number of queries in this database that have been canceled due to old snapshots"},
    {"confl_tablespace", counter,
     "Number of queries in this database that have been canceled due to dropped tablespaces"},
});

constexpr auto replicas = std::to_array<ColumnMetric>({
    {"pg_current_wal_lsn_bytes", gauge, "WAL position in bytes"},
    {"pg_wal_lsn_diff", gauge, "Lag in bytes between master and slave"},
    {"reply_time", untyped, "Unknown metric from pg_stat_replication"},
});

constexpr auto older_list = std::to_array<Query>({
    {.collector = "pg_stat_database_conflicts",
     .query = "SELECT * FROM pg_stat_database_conflicts",
     .labels = 2,
     .prefix = "pg_stat_database_conflicts_",
     .metrics = conflicts,
     .takes_other_columns = true},
    {"pg_stat_replication",
     "SELECT coalesce(s.slot_name, '') AS slot_name, r.application_name, r.client_addr, r.state, "
     "coalesce(p.now - '0/0', 'NaN') AS pg_current_wal_lsn_bytes, "
     "coalesce(p.now - r.replay_lsn, 'NaN') AS pg_wal_lsn_diff, "
     "coalesce(floor(extract(epoch FROM r.reply_time)), 'NaN') AS reply_time FROM "
     "pg_stat_replication r "
     "CROSS JOIN (SELECT CASE WHEN pg_is_in_recovery() THEN pg_last_wal_receive_lsn() "
     "ELSE pg_current_wal_lsn() END AS now) p "
     "LEFT JOIN pg_replication_slots s ON s.active_pid = r.pid",
     4, "pg_stat_replication_", replicas},
    {"pg_replication_slots",
     "SELECT slot_name, coalesce(database, '') AS database, active, "
     "coalesce((CASE WHEN pg_is_in_recovery() THEN pg_last_wal_receive_lsn() "
     "ELSE pg_current_wal_lsn() END) - restart_lsn, 'NaN') AS pg_wal_lsn_diff FROM "
     "pg_replication_slots",
     2, "pg_replication_slots_", slots},
    {"pg_stat_archiver",
     "SELECT archived_count, failed_count, coalesce(extract(epoch FROM now() - "
     "last_archived_time), 'NaN') AS last_archive_age FROM pg_stat_archiver",
     0, "pg_stat_archiver_", archiver},
    // Each state of each database has a series, even if it has no sessions.
    {"pg_stat_activity",
     "SELECT d.datname, s.state, a.usename, a.application_name, a.backend_type, "
     "a.wait_event_type, a.wait_event, coalesce(a.count, 0) AS count, "
     "coalesce(a.max_tx_duration, 0) AS max_tx_duration FROM pg_database d CROSS JOIN (VALUES "
     "('active'), ('idle'), ('idle in transaction'), ('idle in transaction (aborted)'), "
     "('fastpath function call'), ('disabled')) AS s(state) LEFT JOIN (SELECT datname, state, "
     "usename, application_name, backend_type, wait_event_type, wait_event, count(*) AS count, "
     "extract(epoch FROM max(now() - xact_start)) AS max_tx_duration FROM pg_stat_activity "
     "WHERE pid <> pg_backend_pid() GROUP BY 1, 2, 3, 4, 5, 6, 7) a "
     "ON a.datname = d.datname AND a.state = s.state",
     7, "pg_stat_activity_", activity},
});

}  // namespace

std::span<const Query> older_queries() { return older_list; }

}  // namespace alloy::postgres
