// The queries for information_schema and the server's own tables.
#include <array>

#include "components/shared/mysql/queries.h"

namespace alloy::mysql {
namespace {

using enum MetricKind;
using sql::ColumnMetric;
using sql::Query;

constexpr auto auto_increment = std::to_array<ColumnMetric>({
    {"auto_increment_column", gauge,
     "The current value of an auto_increment column from information_schema."},
    {"auto_increment_column_max", gauge,
     "The max value of an auto_increment column from information_schema."},
});

constexpr auto innodb_cmp = std::to_array<ColumnMetric>({
    {"compress_ops_ok_total", counter,
     "Number of times a B-tree page of the size PAGE_SIZE has been successfully compressed."},
    {"compress_ops_total", counter,
     "Number of times a B-tree page of the size PAGE_SIZE has been compressed."},
    {"compress_time_seconds_total", counter,
     "Total time in seconds spent in attempts to compress B-tree pages."},
    {"uncompress_ops_total", counter,
     "Number of times a B-tree page of the size PAGE_SIZE has been uncompressed."},
    {"uncompress_time_seconds_total", counter,
     "Total time in seconds spent in uncompressing B-tree pages."},
});

constexpr auto innodb_cmpmem = std::to_array<ColumnMetric>({
    {"pages_free_total", counter,
     "Number of blocks of the size PAGE_SIZE that are currently available for allocation."},
    {"pages_used_total", counter,
     "Number of blocks of the size PAGE_SIZE that are currently in use."},
    {"relocation_ops_total", counter,
     "Number of times a block of the size PAGE_SIZE has been relocated."},
    {"relocation_time_seconds_total", counter, "Total time in seconds spent in relocating blocks."},
});

constexpr auto schema_statistics = std::to_array<ColumnMetric>({
    {"rows_changed_total", counter, "The number of rows changed in the schema."},
    {"rows_changed_x_indexes_total", counter,
     "The number of rows changed in the schema, multiplied by the number of indexes changed."},
    {"rows_read_total", counter, "The number of rows read from the schema."},
});

constexpr auto table_statistics = std::to_array<ColumnMetric>({
    {"rows_changed_total", counter, "The number of rows changed in the table."},
    {"rows_changed_x_indexes_total", counter,
     "The number of rows changed in the table, multiplied by the number of indexes changed."},
    {"rows_read_total", counter, "The number of rows read from the table."},
});

constexpr auto users = std::to_array<ColumnMetric>({
    {"connections_total", counter, "The total number of connections for the user"},
    {"current_connections", gauge, "The current number of connections for the user"},
    {"current_memory_bytes", gauge, "The current amount of allocated memory for the user"},
    {"file_io_seconds_total", counter, "The total wait time of timed file I/O events for the user"},
    {"file_ios_total", counter, "The total number of file I/O events for the user"},
    {"memory_allocated_bytes_total", counter, "The total amount of allocated memory for the user"},
    {"statement_latency", counter, "The total wait time of timed statements for the user"},
    {"statements_total", counter, " The total number of statements for the user"},
    {"table_scans_total", counter, "The total number of table scans for the user"},
    {"unique_hosts_total", counter,
     "The number of distinct hosts from which connections for the user have originated"},
});

constexpr auto schema_list = std::to_array<Query>({
    {"auto_increment.columns",
     "SELECT t.table_schema AS `schema`, t.table_name AS `table`, c.column_name AS `column`, "
     "t.auto_increment AS auto_increment_column, pow(2, CASE c.data_type WHEN 'tinyint' THEN 7 "
     "WHEN 'smallint' THEN 15 WHEN 'mediumint' THEN 23 WHEN 'int' THEN 31 WHEN 'bigint' THEN 63 "
     "END + (c.column_type LIKE '%unsigned')) - 1 AS auto_increment_column_max "
     "FROM information_schema.tables t JOIN information_schema.columns c ON c.table_schema = "
     "t.table_schema AND c.table_name = t.table_name WHERE c.extra = 'auto_increment' "
     "AND t.auto_increment IS NOT NULL",
     3, "mysql_info_schema_", auto_increment},
    {"info_schema.innodb_cmp",
     "SELECT page_size, compress_ops AS compress_ops_total, compress_ops_ok AS "
     "compress_ops_ok_total, compress_time AS compress_time_seconds_total, uncompress_ops AS "
     "uncompress_ops_total, uncompress_time AS uncompress_time_seconds_total "
     "FROM information_schema.innodb_cmp",
     1, "mysql_info_schema_innodb_cmp_", innodb_cmp},
    // The value is in milliseconds although the name says seconds. Dashboards depend on this.
    {"info_schema.innodb_cmpmem",
     "SELECT page_size, buffer_pool_instance AS buffer_pool, pages_used AS pages_used_total, "
     "pages_free AS pages_free_total, relocation_ops AS relocation_ops_total, relocation_time / "
     "1000 AS relocation_time_seconds_total FROM information_schema.innodb_cmpmem",
     2, "mysql_info_schema_innodb_cmpmem_", innodb_cmpmem},
    {"info_schema.schemastats",
     "SELECT table_schema AS `schema`, sum(rows_read) AS rows_read_total, sum(rows_changed) AS "
     "rows_changed_total, sum(rows_changed_x_indexes) AS rows_changed_x_indexes_total "
     "FROM information_schema.table_statistics GROUP BY table_schema",
     1, "mysql_info_schema_schema_statistics_", schema_statistics},
    {"info_schema.tablestats",
     "SELECT table_schema AS `schema`, table_name AS `table`, rows_read AS rows_read_total, "
     "rows_changed AS rows_changed_total, rows_changed_x_indexes AS rows_changed_x_indexes_total "
     "FROM information_schema.table_statistics",
     2, "mysql_info_schema_table_statistics_", table_statistics},
    {"sys.user_summary",
     "SELECT user, statements AS statements_total, statement_latency / 1e12 AS statement_latency, "
     "table_scans AS table_scans_total, file_ios AS file_ios_total, file_io_latency / 1e12 AS "
     "file_io_seconds_total, current_connections, total_connections AS connections_total, "
     "unique_hosts AS unique_hosts_total, current_memory AS current_memory_bytes, "
     "total_memory_allocated AS memory_allocated_bytes_total FROM sys.x$user_summary",
     1, "mysql_sys_", users},
});

}  // namespace

std::span<const Query> schema_queries() { return schema_list; }

}  // namespace alloy::mysql
