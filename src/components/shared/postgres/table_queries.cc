// The queries for each database: its tables and indexes.
#include <array>

#include "components/shared/postgres/queries.h"

namespace alloy::postgres {
namespace {

using enum MetricKind;
using sql::ColumnMetric;
using sql::Query;

constexpr auto stat_database = std::to_array<ColumnMetric>({
    {"active_time_seconds_total", counter,
     "Time spent executing SQL statements in this database, in seconds"},
    {"blk_read_time", counter,
     "Time spent reading data file blocks by backends in this database, in milliseconds"},
    {"blk_write_time", counter,
     "Time spent writing data file blocks by backends in this database, in milliseconds"},
    {"blks_hit", counter,
     "Number of times disk blocks were found already in the buffer cache, so that a read was not "
     "necessary (this only includes hits in the PostgreSQL buffer cache, not the operating "
     "system's file system cache)"},
    {"blks_read", counter, "Number of disk blocks read in this database"},
    {"conflicts", counter,
     "Number of queries canceled due to conflicts with recovery in this database. (Conflicts occur "
     "only on standby servers; see pg_stat_database_conflicts for details.)"},
    {"deadlocks", counter, "Number of deadlocks detected in this database"},
    {"numbackends", gauge,
     "Number of backends currently connected to this database. This is the only column in this "
     "view that returns a value reflecting current state; all other columns return the accumulated "
     "values since the last reset."},
    {"stats_reset", counter, "Time at which these statistics were last reset"},
    {"temp_bytes", counter,
     "Total amount of data written to temporary files by queries in this database. All temporary "
     "files are counted, regardless of why the temporary file was created, and regardless of the "
     "log_temp_files setting."},
    {"temp_files", counter,
     "Number of temporary files created by queries in this database. All temporary files are "
     "counted, regardless of why the temporary file was created (e.g., sorting or hashing), and "
     "regardless of the log_temp_files setting."},
    {"tup_deleted", counter, "Number of rows deleted by queries in this database"},
    {"tup_fetched", counter, "Number of rows fetched by queries in this database"},
    {"tup_inserted", counter, "Number of rows inserted by queries in this database"},
    {"tup_returned", counter, "Number of rows returned by queries in this database"},
    {"tup_updated", counter, "Number of rows updated by queries in this database"},
    {"xact_commit", counter, "Number of transactions in this database that have been committed"},
    {"xact_rollback", counter,
     "Number of transactions in this database that have been rolled back"},
});

constexpr auto user_tables = std::to_array<ColumnMetric>({
    {"analyze_count", counter, "Number of times this table has been manually analyzed"},
    {"autoanalyze_count", counter,
     "Number of times this table has been analyzed by the autovacuum daemon"},
    {"autovacuum_count", counter,
     "Number of times this table has been vacuumed by the autovacuum daemon"},
    {"idx_scan", counter, "Number of index scans initiated on this table"},
    {"idx_tup_fetch", counter, "Number of live rows fetched by index scans"},
    {"index_size_bytes", gauge, "Total disk space used by this index, in bytes"},
    {"last_analyze", gauge, "Last time at which this table was manually analyzed"},
    {"last_autoanalyze", gauge,
     "Last time at which this table was analyzed by the autovacuum daemon"},
    {"last_autovacuum", gauge,
     "Last time at which this table was vacuumed by the autovacuum daemon"},
    {"last_vacuum", gauge,
     "Last time at which this table was manually vacuumed (not counting VACUUM FULL)"},
    {"n_dead_tup", gauge, "Estimated number of dead rows"},
    {"n_live_tup", gauge, "Estimated number of live rows"},
    {"n_mod_since_analyze", gauge, "Estimated number of rows changed since last analyze"},
    {"n_tup_del", counter, "Number of rows deleted"},
    {"n_tup_hot_upd", counter,
     "Number of rows HOT updated (i.e., with no separate index update required)"},
    {"n_tup_ins", counter, "Number of rows inserted"},
    {"n_tup_upd", counter, "Number of rows updated"},
    {"seq_scan", counter, "Number of sequential scans initiated on this table"},
    {"seq_tup_read", counter, "Number of live rows fetched by sequential scans"},
    {"table_size_bytes", gauge, "Total disk space used by this table, in bytes"},
    {"vacuum_count", counter,
     "Number of times this table has been manually vacuumed (not counting VACUUM FULL)"},
});

constexpr auto user_indexes_io = std::to_array<ColumnMetric>({
    {"idx_blks_hit_total", counter, "Number of buffer hits in this index"},
    {"idx_blks_read_total", counter, "Number of disk blocks read from this index"},
});

constexpr auto user_tables_io = std::to_array<ColumnMetric>({
    {"heap_blocks_hit", counter, "Number of buffer hits in this table"},
    {"heap_blocks_read", counter, "Number of disk blocks read from this table"},
    {"idx_blocks_hit", counter, "Number of buffer hits in all indexes on this table"},
    {"idx_blocks_read", counter, "Number of disk blocks read from all indexes on this table"},
    {"tidx_blocks_hit", counter,
     "Number of buffer hits in this table's TOAST table indexes (if any)"},
    {"tidx_blocks_read", counter,
     "Number of disk blocks read from this table's TOAST table indexes (if any)"},
    {"toast_blocks_hit", counter, "Number of buffer hits in this table's TOAST table (if any)"},
    {"toast_blocks_read", counter,
     "Number of disk blocks read from this table's TOAST table (if any)"},
});

constexpr auto table_list = std::to_array<Query>({
    {"stat_database",
     "SELECT datid, datname, numbackends, xact_commit, xact_rollback, blks_read, blks_hit, "
     "tup_returned, tup_fetched, tup_inserted, tup_updated, tup_deleted, conflicts, temp_files, "
     "temp_bytes, deadlocks, blk_read_time, blk_write_time, "
     "coalesce(floor(extract(epoch FROM stats_reset)), 0) AS stats_reset "
     "FROM pg_stat_database WHERE datname IS NOT NULL",
     2, "pg_stat_database_", stat_database},
    {"stat_database",
     "SELECT datid, datname, active_time / 1000 AS active_time_seconds_total "
     "FROM pg_stat_database WHERE datname IS NOT NULL",
     2, "pg_stat_database_", stat_database, 140000},
    // Tables without an index have NULL index statistics, which are reported as 0.
    {"stat_user_tables",
     "SELECT current_database() AS datname, schemaname, relname, seq_scan, seq_tup_read, "
     "coalesce(idx_scan, 0) AS idx_scan, coalesce(idx_tup_fetch, 0) AS idx_tup_fetch, n_tup_ins, "
     "n_tup_upd, n_tup_del, n_tup_hot_upd, n_live_tup, n_dead_tup, n_mod_since_analyze, "
     "coalesce(floor(extract(epoch FROM last_vacuum)), 0) AS last_vacuum, "
     "coalesce(floor(extract(epoch FROM last_autovacuum)), 0) AS last_autovacuum, "
     "coalesce(floor(extract(epoch FROM last_analyze)), 0) AS last_analyze, "
     "coalesce(floor(extract(epoch FROM last_autoanalyze)), 0) AS last_autoanalyze, vacuum_count, "
     "autovacuum_count, analyze_count, autoanalyze_count, pg_indexes_size(relid) AS "
     "index_size_bytes, pg_table_size(relid) AS table_size_bytes FROM pg_stat_user_tables",
     3, "pg_stat_user_tables_", user_tables},
    {"statio_user_indexes",
     "SELECT schemaname, relname, indexrelname, idx_blks_read AS idx_blks_read_total, "
     "idx_blks_hit AS idx_blks_hit_total FROM pg_statio_user_indexes",
     3, "pg_statio_user_indexes_", user_indexes_io},
    {"statio_user_tables",
     "SELECT current_database() AS datname, schemaname, relname, heap_blks_read AS "
     "heap_blocks_read, heap_blks_hit AS heap_blocks_hit, coalesce(idx_blks_read, 0) AS "
     "idx_blocks_read, coalesce(idx_blks_hit, 0) AS idx_blocks_hit, coalesce(toast_blks_read, 0) "
     "AS toast_blocks_read, coalesce(toast_blks_hit, 0) AS toast_blocks_hit, "
     "coalesce(tidx_blks_read, 0) AS tidx_blocks_read, coalesce(tidx_blks_hit, 0) AS "
     "tidx_blocks_hit FROM pg_statio_user_tables",
     3, "pg_statio_user_tables_", user_tables_io},
});

}  // namespace

std::span<const Query> table_queries() { return table_list; }

}  // namespace alloy::postgres
