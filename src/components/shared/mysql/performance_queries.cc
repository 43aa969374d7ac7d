// The queries for performance_schema.
#include <array>

#include "components/shared/mysql/queries.h"

namespace alloy::mysql {
namespace {

using enum MetricKind;
using sql::ColumnMetric;
using sql::Query;

constexpr auto statements_sum = std::to_array<ColumnMetric>({
    {"created_tmp_disk_tables", counter, "The number of on-disk temporary tables created."},
    {"created_tmp_tables", counter, "The number of temporary tables created."},
    {"errors", counter, "Number of errors."},
    {"lock_time", counter, "Time in picoseconds spent waiting for locks."},
    {"no_good_index_used", counter, "Number of times no good index was found."},
    {"no_index_used", counter, "Number of times no index was found."},
    {"rows_affected", counter, "Number of rows affected by statements."},
    {"rows_examined", counter, "Number of rows read during statements' execution."},
    {"rows_sent", counter, "Number of rows returned."},
    {"select_full_join", counter,
     "Number of joins performed by statements which did not use an index."},
    {"select_full_range_join", counter,
     "Number of joins performed by statements which used a range search of the first table."},
    {"select_range", counter,
     "Number of joins performed by statements which used a range of the first table."},
    {"select_range_check", counter,
     "Number of joins without keys performed by statements that check for key usage after each "
     "row."},
    {"select_scan", counter,
     "Number of joins performed by statements which used a full scan of the first table."},
    {"sort_merge_passes", counter,
     "Number of merge passes by the sort algorithm performed by statements."},
    {"sort_range", counter, "Number of sorts performed by statements which used a range."},
    {"sort_rows", counter, "Number of rows sorted."},
    {"sort_scan", counter, "Number of sorts performed by statements which used a full table scan."},
    {"timer_wait", counter, "Total wait time of the summarized events that are timed."},
    {"total", counter, "The total count of events statements."},
    {"warnings", counter, "Number of warnings."},
});

constexpr auto waits = std::to_array<ColumnMetric>({
    {"seconds_total", counter, "The total seconds of events waits by event name."},
    {"total", counter, "The total events waits by event name."},
});

constexpr auto file_events = std::to_array<ColumnMetric>({
    {"bytes_total", counter, "The total bytes of file events by event name/mode."},
    {"seconds_total", counter, "The total seconds of file events by event name/mode."},
    {"total", counter, "The total file events by event name/mode."},
});

constexpr auto index_io = std::to_array<ColumnMetric>({
    {"seconds_total", counter,
     "The total time of index I/O wait events for each index and operation."},
    {"total", counter, "The total number of index I/O wait events for each index and operation."},
});

constexpr auto applier = std::to_array<ColumnMetric>({
    {"applying_transaction_immediate_commit_timestamp_seconds", gauge,
     "A timestamp shows when the transaction this worker is currently applying was committed on "
     "the immediate master."},
    {"applying_transaction_original_commit_timestamp_seconds", gauge,
     "A timestamp that shows when the transaction this worker is currently applying was committed "
     "on the original master."},
    {"applying_transaction_start_apply_timestamp_seconds", gauge,
     "A timestamp shows when this worker started its first attempt to apply the transaction that "
     "is currently being applied."},
    {"last_applied_transaction_end_apply_timestamp_seconds", gauge,
     "A shows when this worker finished applying the last applied transaction."},
    {"last_applied_transaction_immediate_commit_timestamp_seconds", gauge,
     "A timestamp shows when the last transaction applied by this worker was committed on the "
     "immediate master."},
    {"last_applied_transaction_original_commit_timestamp_seconds", gauge,
     "A timestamp shows when the last transaction applied by this worker was committed on the "
     "original master."},
    {"last_applied_transaction_start_apply_timestamp_seconds", gauge,
     "A timestamp shows when this worker started applying the last applied transaction."},
});

constexpr auto table_io = std::to_array<ColumnMetric>({
    {"seconds_total", counter,
     "The total time of table I/O wait events for each table and operation."},
    {"total", counter, "The total number of table I/O wait events for each table and operation."},
});

constexpr auto group_stats = std::to_array<ColumnMetric>({
    {"conflicts_detected_total", counter,
     "The number of transactions that have not passed the conflict detection check."},
    {"transactions_checked_total", counter,
     "The number of transactions that have been checked for conflicts."},
    {"transactions_in_queue", gauge,
     "The number of transactions in the queue pending conflict detection checks."},
    {"transactions_local_proposed_total", counter,
     "Number of transactions which originated on this member and were sent to the group."},
    {"transactions_local_rollback_total", counter,
     "Number of transactions which originated on this member and were rolled back by the group."},
    {"transactions_remote_applied_total", counter,
     "Number of transactions this member has received from the group and applied."},
    {"transactions_remote_in_applier_queue", gauge,
     "The number of transactions that this member has received from the replication group which "
     "are waiting to be applied."},
    {"transactions_rows_validating_total", counter,
     "Number of transaction rows which can be used for certification, but have not been garbage "
     "collected."},
});

constexpr auto performance_list = std::to_array<Query>({
    {"perf_schema.eventsstatementssum",
     "SELECT sum(count_star) AS total, sum(sum_created_tmp_disk_tables) AS "
     "created_tmp_disk_tables, sum(sum_created_tmp_tables) AS created_tmp_tables, sum(sum_errors) "
     "AS errors, sum(sum_lock_time) AS lock_time, sum(sum_no_good_index_used) AS "
     "no_good_index_used, sum(sum_no_index_used) AS no_index_used, sum(sum_rows_affected) AS "
     "rows_affected, sum(sum_rows_examined) AS rows_examined, sum(sum_rows_sent) AS rows_sent, "
     "sum(sum_select_full_join) AS select_full_join, sum(sum_select_full_range_join) AS "
     "select_full_range_join, sum(sum_select_range) AS select_range, sum(sum_select_range_check) "
     "AS select_range_check, sum(sum_select_scan) AS select_scan, sum(sum_sort_merge_passes) AS "
     "sort_merge_passes, sum(sum_sort_range) AS sort_range, sum(sum_sort_rows) AS sort_rows, "
     "sum(sum_sort_scan) AS sort_scan, sum(sum_timer_wait) / 1e12 AS timer_wait, "
     "sum(sum_warnings) AS warnings FROM performance_schema.events_statements_summary_by_digest",
     0, "mysql_perf_schema_events_statements_sum_", statements_sum},
    {"perf_schema.eventswaits",
     "SELECT event_name AS event_name, count_star AS total, sum_timer_wait / 1e12 AS seconds_total "
     "FROM performance_schema.events_waits_summary_global_by_event_name",
     1, "mysql_perf_schema_events_waits_", waits},
    {"perf_schema.file_events",
     "SELECT event_name AS event_name, 'read' AS mode, count_read AS total, sum_timer_read / 1e12 "
     "AS seconds_total, sum_number_of_bytes_read AS bytes_total "
     "FROM performance_schema.file_summary_by_event_name UNION ALL "
     "SELECT event_name, 'write', count_write, sum_timer_write / 1e12, sum_number_of_bytes_write "
     "FROM performance_schema.file_summary_by_event_name UNION ALL "
     "SELECT event_name, 'misc', count_misc, sum_timer_misc / 1e12, NULL "
     "FROM performance_schema.file_summary_by_event_name",
     2, "mysql_perf_schema_file_events_", file_events},
    // Rows are inserted into tables, not into indexes.
    {"perf_schema.indexiowaits",
     "SELECT object_schema AS `schema`, object_name AS name, coalesce(index_name, 'NONE') AS "
     "`index`, o.operation, CASE o.operation WHEN 'fetch' THEN count_fetch WHEN 'insert' THEN "
     "count_insert WHEN 'update' THEN count_update ELSE count_delete END AS total, "
     "CASE o.operation WHEN 'fetch' THEN sum_timer_fetch WHEN 'insert' THEN sum_timer_insert "
     "WHEN 'update' THEN sum_timer_update ELSE sum_timer_delete END / 1e12 AS seconds_total "
     "FROM performance_schema.table_io_waits_summary_by_index_usage CROSS JOIN (SELECT 'fetch' AS "
     "operation UNION SELECT 'insert' UNION SELECT 'update' UNION SELECT 'delete') o "
     "WHERE object_schema NOT IN ('mysql', 'performance_schema') "
     "AND (index_name IS NULL OR o.operation <> 'insert')",
     4, "mysql_perf_schema_index_io_waits_", index_io},
    {"perf_schema.tableiowaits",
     "SELECT object_schema AS `schema`, object_name AS name, o.operation, CASE o.operation WHEN "
     "'fetch' THEN count_fetch WHEN 'insert' THEN count_insert WHEN 'update' THEN count_update "
     "ELSE count_delete END AS total, CASE o.operation WHEN 'fetch' THEN sum_timer_fetch "
     "WHEN 'insert' THEN sum_timer_insert WHEN 'update' THEN sum_timer_update "
     "ELSE sum_timer_delete END / 1e12 AS seconds_total "
     "FROM performance_schema.table_io_waits_summary_by_table CROSS JOIN (SELECT 'fetch' AS "
     "operation UNION SELECT 'insert' UNION SELECT 'update' UNION SELECT 'delete') o "
     "WHERE object_schema NOT IN ('mysql', 'performance_schema')",
     3, "mysql_perf_schema_table_io_waits_", table_io},
    {"perf_schema.replication_applier_status_by_worker",
     "SELECT channel_name AS channel_name, worker_id AS member_id, "
     "unix_timestamp(last_applied_transaction_original_commit_timestamp) AS "
     "last_applied_transaction_original_commit_timestamp_seconds, "
     "unix_timestamp(last_applied_transaction_immediate_commit_timestamp) AS "
     "last_applied_transaction_immediate_commit_timestamp_seconds, "
     "unix_timestamp(last_applied_transaction_start_apply_timestamp) AS "
     "last_applied_transaction_start_apply_timestamp_seconds, "
     "unix_timestamp(last_applied_transaction_end_apply_timestamp) AS "
     "last_applied_transaction_end_apply_timestamp_seconds, "
     "unix_timestamp(applying_transaction_original_commit_timestamp) AS "
     "applying_transaction_original_commit_timestamp_seconds, "
     "unix_timestamp(applying_transaction_immediate_commit_timestamp) AS "
     "applying_transaction_immediate_commit_timestamp_seconds, "
     "unix_timestamp(applying_transaction_start_apply_timestamp) AS "
     "applying_transaction_start_apply_timestamp_seconds "
     "FROM performance_schema.replication_applier_status_by_worker",
     2, "mysql_perf_schema_", applier},
    {"perf_schema.replication_group_member_stats",
     "SELECT count_transactions_in_queue AS transactions_in_queue, count_transactions_checked AS "
     "transactions_checked_total, count_conflicts_detected AS conflicts_detected_total, "
     "count_transactions_rows_validating AS transactions_rows_validating_total, "
     "count_transactions_remote_in_applier_queue AS transactions_remote_in_applier_queue, "
     "count_transactions_remote_applied AS transactions_remote_applied_total, "
     "count_transactions_local_proposed AS transactions_local_proposed_total, "
     "count_transactions_local_rollback AS transactions_local_rollback_total "
     "FROM performance_schema.replication_group_member_stats WHERE member_id = @@server_uuid",
     0, "mysql_perf_schema_", group_stats},
});

}  // namespace

std::span<const Query> performance_queries() { return performance_list; }

}  // namespace alloy::mysql
