// The queries for a whole PostgreSQL server.
#include <array>

#include "components/shared/postgres/queries.h"

namespace alloy::postgres {
namespace {

using enum MetricKind;
using sql::ColumnMetric;
using sql::Query;

constexpr auto buffercache = std::to_array<ColumnMetric>({
    {"buffers_used", gauge, "Number of used shared buffers"},
    {"buffers_unused", gauge, "Number of unused shared buffers"},
    {"buffers_dirty", gauge, "Number of dirty shared buffers"},
    {"buffers_pinned", gauge, "Number of pinned shared buffers"},
    {"usagecount_avg", gauge, "Average usage count of used shared buffers"},
});

constexpr auto checkpointer = std::to_array<ColumnMetric>({
    {"num_timed_total", counter, "Number of scheduled checkpoints due to timeout"},
    {"num_requested_total", counter, "Number of requested checkpoints that have been performed"},
    {"restartpoints_timed_total", counter,
     "Number of scheduled restartpoints due to timeout or after a failed attempt to perform it"},
    {"restartpoints_req_total", counter, "Number of requested restartpoints"},
    {"restartpoints_done_total", counter, "Number of restartpoints that have been performed"},
    {"write_time_total", counter,
     "Total amount of time that has been spent in the portion of processing checkpoints and "
     "restartpoints where files are written to disk, in milliseconds"},
    {"sync_time_total", counter,
     "Total amount of time that has been spent in the portion of processing checkpoints and "
     "restartpoints where files are synchronized to disk, in milliseconds"},
    {"buffers_written_total", counter,
     "Number of buffers written during checkpoints and restartpoints"},
    {"stats_reset_total", counter, "Time at which these statistics were last reset"},
});

constexpr auto slot_status = std::to_array<ColumnMetric>({
    {"value", gauge, "availability of WAL files claimed by this slot"},
});

constexpr auto slot_size = std::to_array<ColumnMetric>({
    {"safe_wal_size_bytes", gauge,
     "number of bytes that can be written to WAL such that this slot is not in danger of getting "
     "in state lost"},
});

constexpr auto vacuum_phase = std::to_array<ColumnMetric>({
    {"value", gauge,
     "Current vacuum phase (1 = active, 0 = inactive). Label 'phase' is human-readable."},
});

constexpr auto database = std::to_array<ColumnMetric>({
    {"connection_limit", gauge, "Connection limit set for the database"},
    {"size_bytes", gauge, "Disk space used by the database"},
});

constexpr auto wraparound = std::to_array<ColumnMetric>({
    {"age_datfrozenxid_seconds", gauge,
     "Age of the oldest transaction ID that has not been frozen."},
    {"age_datminmxid_seconds", gauge,
     "Age of the oldest multi-transaction ID that has been replaced with a transaction ID."},
});

constexpr auto locks = std::to_array<ColumnMetric>({
    {"count", gauge, "Number of locks"},
});

constexpr auto long_running = std::to_array<ColumnMetric>({
    {"long_running_transactions", gauge, "Current number of long running transactions"},
    {"long_running_transactions_oldest_timestamp_seconds", gauge,
     "The current maximum transaction age in seconds"},
});

constexpr auto postmaster = std::to_array<ColumnMetric>({
    {"start_time_seconds", gauge, "Time at which postmaster started"},
});

constexpr auto replication = std::to_array<ColumnMetric>({
    {"is_replica", gauge, "Indicates if the server is a replica"},
    {"lag_seconds", gauge, "Replication lag behind master in seconds"},
    {"last_replay_seconds", gauge, "Age of last replay in seconds"},
});

constexpr auto replication_slot = std::to_array<ColumnMetric>({
    {"slot_confirmed_flush_lsn", gauge, "last lsn confirmed flushed to the replication slot"},
    {"slot_current_wal_lsn", gauge, "current wal lsn value"},
    {"slot_is_active", gauge, "whether the replication slot is active or not"},
});

constexpr auto roles = std::to_array<ColumnMetric>({
    {"connection_limit", gauge, "Connection limit set for the role"},
});

constexpr auto autovacuum = std::to_array<ColumnMetric>({
    {"timestamp_seconds", gauge, "Start timestamp of the vacuum process in seconds"},
});

constexpr auto bgwriter = std::to_array<ColumnMetric>({
    {"buffers_alloc_total", counter, "Number of buffers allocated"},
    {"buffers_backend_fsync_total", counter,
     "Number of times a backend had to execute its own fsync call (normally the background writer "
     "handles those even when the backend does its own write)"},
    {"buffers_backend_total", counter, "Number of buffers written directly by a backend"},
    {"buffers_checkpoint_total", counter, "Number of buffers written during checkpoints"},
    {"buffers_clean_total", counter, "Number of buffers written by the background writer"},
    {"checkpoint_sync_time_total", counter,
     "Total amount of time that has been spent in the portion of checkpoint processing where files "
     "are synchronized to disk, in milliseconds"},
    {"checkpoint_write_time_total", counter,
     "Total amount of time that has been spent in the portion of checkpoint processing where files "
     "are written to disk, in milliseconds"},
    {"checkpoints_req_total", counter, "Number of requested checkpoints that have been performed"},
    {"checkpoints_timed_total", counter,
     "Number of scheduled checkpoints that have been performed"},
    {"maxwritten_clean_total", counter,
     "Number of times the background writer stopped a cleaning scan because it had written too "
     "many buffers"},
    {"stats_reset_total", counter, "Time at which these statistics were last reset"},
});

constexpr auto progress_vacuum = std::to_array<ColumnMetric>({
    {"heap_blks", gauge, "Total number of heap blocks in the table being vacuumed."},
    {"heap_blks_scanned", gauge, "Number of heap blocks scanned so far."},
    {"heap_blks_vacuumed", gauge, "Number of heap blocks vacuumed so far."},
    {"index_vacuums", gauge, "Number of completed index vacuum cycles."},
    {"max_dead_tuples", gauge,
     "Maximum number of dead tuples that can be stored before cleanup is performed."},
    {"num_dead_tuples", gauge, "Current number of dead tuples found so far."},
});

constexpr auto wal_receiver = std::to_array<ColumnMetric>({
    {"flushed_lsn", counter,
     "Last write-ahead log location already received and flushed to disk, the initial value of "
     "this field being the first log location used when WAL receiver is started represented as a "
     "decimal"},
    {"last_msg_receipt_time", counter, "Send time of last message received from origin WAL sender"},
    {"last_msg_send_time", counter, "Send time of last message received from origin WAL sender"},
    {"latest_end_lsn", counter,
     "Last write-ahead log location reported to origin WAL sender as integer"},
    {"latest_end_time", counter,
     "Time of last write-ahead log location reported to origin WAL sender"},
    {"receive_start_lsn", counter,
     "First write-ahead log location used when WAL receiver is started represented as a decimal"},
    {"receive_start_tli", gauge, "First timeline number used when WAL receiver is started"},
    {"received_tli", gauge,
     "Timeline number of last write-ahead log location received and flushed to disk"},
    {"upstream_node", gauge, "Node ID of the upstream node"},
});

constexpr auto wal = std::to_array<ColumnMetric>({
    {"segments", gauge, "Number of WAL segments"},
    {"size_bytes", gauge, "Total size of WAL segments"},
});

constexpr auto server_list = std::to_array<Query>({
    {"buffercache_summary",
     "SELECT buffers_used, buffers_unused, buffers_dirty, buffers_pinned, usagecount_avg "
     "FROM pg_buffercache_summary()",
     0, "pg_buffercache_summary_", buffercache, 160000},
    // The size of a database can only be read with permission to connect or to read all statistics.
    {"database",
     "SELECT datname, datconnlimit AS connection_limit, CASE WHEN has_database_privilege(oid, "
     "'CONNECT') OR pg_has_role('pg_read_all_stats', 'MEMBER') THEN pg_database_size(oid) END "
     "AS size_bytes FROM pg_database WHERE true",  // Filters are appended here.
     1, "pg_database_", database},
    {"database_wraparound",
     "SELECT datname, age(datfrozenxid) AS age_datfrozenxid_seconds, "
     "mxid_age(datminmxid) AS age_datminmxid_seconds FROM pg_database WHERE datallowconn",
     1, "pg_database_wraparound_", wraparound},
    {"locks",
     "SELECT d.datname, m.mode, count(l.mode) AS count FROM pg_database d CROSS JOIN (VALUES "
     "('accesssharelock'), ('rowsharelock'), ('rowexclusivelock'), ('shareupdateexclusivelock'), "
     "('sharelock'), ('sharerowexclusivelock'), ('exclusivelock'), ('accessexclusivelock'), "
     "('sireadlock')) AS m(mode) LEFT JOIN pg_locks l ON l.database = d.oid "
     "AND lower(l.mode) = m.mode GROUP BY d.datname, m.mode",
     2, "pg_locks_", locks},
    {"long_running_transactions",
     "SELECT count(*) AS long_running_transactions, coalesce(max(extract(epoch FROM "
     "clock_timestamp() - xact_start)), 0) AS long_running_transactions_oldest_timestamp_seconds "
     "FROM pg_stat_activity WHERE state IS DISTINCT FROM 'idle' AND xact_start IS NOT NULL "
     "AND query NOT LIKE 'autovacuum:%' AND pid <> pg_backend_pid()",
     0, "pg_", long_running},
    {"postmaster", "SELECT extract(epoch FROM pg_postmaster_start_time()) AS start_time_seconds", 0,
     "pg_postmaster_", postmaster},
    {"replication",
     "SELECT pg_is_in_recovery() AS is_replica, CASE WHEN NOT pg_is_in_recovery() OR "
     "pg_last_wal_receive_lsn() = pg_last_wal_replay_lsn() THEN 0 ELSE r.age END AS lag_seconds, "
     "r.age AS last_replay_seconds FROM (SELECT coalesce(greatest(0, extract(epoch FROM now() - "
     "pg_last_xact_replay_timestamp())), 0) AS age) r",
     0, "pg_replication_", replication},
    {"replication_slot",
     "SELECT slot_name, slot_type, (CASE WHEN pg_is_in_recovery() THEN pg_last_wal_receive_lsn() "
     "ELSE pg_current_wal_lsn() END) - '0/0' AS slot_current_wal_lsn, CASE WHEN active THEN "
     "coalesce(confirmed_flush_lsn - '0/0', 0) END AS slot_confirmed_flush_lsn, "
     "active AS slot_is_active FROM pg_replication_slots",
     2, "pg_replication_slot_", replication_slot},
    {"replication_slot",
     "SELECT slot_name, slot_type, safe_wal_size AS safe_wal_size_bytes FROM pg_replication_slots",
     2, "pg_replication_slot_", slot_size, 130000},
    {"replication_slot",
     "SELECT slot_name, slot_type, wal_status, 1 AS value FROM pg_replication_slots "
     "WHERE wal_status IS NOT NULL",
     3, "pg_replication_slot_wal_status", slot_status, 130000},
    {"roles", "SELECT rolname, rolconnlimit AS connection_limit FROM pg_roles", 1, "pg_roles_",
     roles},
    {"stat_activity_autovacuum",
     "SELECT split_part(query, '.', 2) AS relname, extract(epoch FROM xact_start) "
     "AS timestamp_seconds FROM pg_stat_activity WHERE query LIKE 'autovacuum:%'",
     1, "pg_stat_activity_autovacuum_", autovacuum},
    {"stat_bgwriter",
     "SELECT checkpoints_timed AS checkpoints_timed_total, checkpoints_req AS "
     "checkpoints_req_total, checkpoint_write_time AS checkpoint_write_time_total, "
     "checkpoint_sync_time AS checkpoint_sync_time_total, buffers_checkpoint AS "
     "buffers_checkpoint_total, buffers_clean AS buffers_clean_total, maxwritten_clean AS "
     "maxwritten_clean_total, buffers_backend AS buffers_backend_total, buffers_backend_fsync AS "
     "buffers_backend_fsync_total, buffers_alloc AS buffers_alloc_total, "
     "floor(extract(epoch FROM stats_reset)) AS stats_reset_total FROM pg_stat_bgwriter",
     0, "pg_stat_bgwriter_", bgwriter, 0, 169999},
    {"stat_bgwriter",
     "SELECT buffers_clean AS buffers_clean_total, maxwritten_clean AS maxwritten_clean_total, "
     "buffers_alloc AS buffers_alloc_total, floor(extract(epoch FROM stats_reset)) AS "
     "stats_reset_total "
     "FROM pg_stat_bgwriter",
     0, "pg_stat_bgwriter_", bgwriter, 170000},
    {"stat_checkpointer",
     "SELECT num_timed AS num_timed_total, num_requested AS num_requested_total, "
     "restartpoints_timed AS restartpoints_timed_total, restartpoints_req AS "
     "restartpoints_req_total, restartpoints_done AS restartpoints_done_total, write_time AS "
     "write_time_total, sync_time AS sync_time_total, buffers_written AS buffers_written_total, "
     "floor(extract(epoch FROM stats_reset)) AS stats_reset_total FROM pg_stat_checkpointer",
     0, "pg_stat_checkpointer_", checkpointer, 170000},
    // A table's name is only known in its own database. Other databases show its numeric id.
    {"stat_progress_vacuum",
     "SELECT d.datname, p.relid::regclass::text AS relname, param2 AS heap_blks, param3 "
     "AS heap_blks_scanned, param4 AS heap_blks_vacuumed, param5 AS index_vacuums, param6 AS "
     "max_dead_tuples, param7 AS num_dead_tuples FROM pg_stat_get_progress_info('VACUUM') p "
     "LEFT JOIN pg_database d ON d.oid = p.datid",
     2, "pg_stat_progress_vacuum_", progress_vacuum},
    {"stat_progress_vacuum",
     "SELECT d.datname, p.relid::regclass::text AS relname, n.phase, "
     "(n.number = p.param1) AS value FROM pg_stat_get_progress_info('VACUUM') p CROSS JOIN (VALUES "
     "(0, 'initializing'), (1, 'scanning heap'), (2, 'vacuuming indexes'), (3, 'vacuuming heap'), "
     "(4, 'cleaning up indexes'), (5, 'truncating heap'), (6, 'performing final cleanup')) "
     "AS n(number, phase) LEFT JOIN pg_database d ON d.oid = p.datid",
     3, "pg_stat_progress_vacuum_phase", vacuum_phase},
    {"stat_wal_receiver",
     "SELECT sender_host AS upstream_host, slot_name, status, (receive_start_lsn - '0/0') % "
     "(2^52)::bigint AS receive_start_lsn, receive_start_tli, (flushed_lsn - '0/0') % "
     "(2^52)::bigint AS flushed_lsn, received_tli, extract(epoch FROM last_msg_send_time) AS "
     "last_msg_send_time, extract(epoch FROM last_msg_receipt_time) AS last_msg_receipt_time, "
     "(latest_end_lsn - '0/0') % (2^52)::bigint AS latest_end_lsn, extract(epoch FROM "
     "latest_end_time) AS latest_end_time, substring(slot_name FROM 'repmgr_slot_([0-9]*)') AS "
     "upstream_node FROM pg_stat_wal_receiver",
     3, "pg_stat_wal_receiver_", wal_receiver, 130000},
    {"wal",
     "SELECT count(*) AS segments, coalesce(sum(size), 0) AS size_bytes FROM pg_ls_waldir() "
     "WHERE name ~ '^[0-9A-F]{24}$'",
     0, "pg_wal_", wal},
});

}  // namespace

std::span<const Query> server_queries() { return server_list; }

}  // namespace alloy::postgres
