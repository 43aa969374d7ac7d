#include "components/shared/mysql/table_collectors.h"

#include <array>
#include <cctype>
#include <cmath>
#include <map>

#include <fmt/format.h>

#include "base/text.h"
#include "components/shared/mysql/queries.h"
#include "components/shared/sql/quoting.h"
#include "text/go_strings.h"

namespace alloy::mysql {
namespace {

using enum MetricKind;
using sql::ColumnMetric;

constexpr auto heartbeat = std::to_array<ColumnMetric>({
    {"now_timestamp_seconds", gauge, "Timestamp of the current server."},
    {"stored_timestamp_seconds", gauge, "Timestamp stored in the heartbeat table."},
});

constexpr auto tablespaces = std::to_array<ColumnMetric>({
    {"allocated_size_bytes", gauge,
     "The actual size of the file, which is the amount of space allocated on disk."},
    {"file_size_bytes", gauge,
     "The apparent size of the file, which represents the maximum size of the file, uncompressed."},
    {"space_info", gauge, "The Tablespace information and Space ID."},
});

constexpr auto memory = std::to_array<ColumnMetric>({
    {"alloc_bytes_total", counter, "The total number of bytes allocated by events."},
    {"free_bytes_total", counter, "The total number of bytes freed by events."},
    {"used_bytes", gauge, "The number of bytes currently allocated by events."},
});

constexpr auto file_instances = std::to_array<ColumnMetric>({
    {"bytes", counter, "The number of bytes processed by file read/write operations."},
    {"total", counter, "The total number of file read/write operations."},
});

bool keeps_user_statistics(sql::Connection& connection) {
  const auto rows = connection.query("SHOW GLOBAL VARIABLES LIKE 'userstat'");
  return rows && !rows->empty() && rows->text(0, 1) == "ON";
}

// Adds one metric family per column of a statistics table. Columns not in `known` are untyped.
Result<> collect_columns(sql::Connection& connection, std::string_view table, std::string_view who,
                         std::span<const ColumnMetric> known, Metrics& out) {
  if (!keeps_user_statistics(connection)) return {};
  TRY(const sql::Rows rows,
      connection.query(fmt::format("SELECT * FROM information_schema.{}", table)));
  for (size_t row = 0; row < rows.size(); ++row) {
    const LabelView labels[] = {{who, rows.text(row, 0)}};
    for (size_t i = 1; i < rows.columns().size(); ++i) {
      const std::string& column = rows.columns()[i];
      const auto value = sql::read_number(rows.text(row, i));
      if (!value) continue;
      std::string name = to_lower(column);
      const std::string longer = name == "busy_time"       ? "busy_seconds_total"
                                 : name.ends_with("_time") ? name + "_seconds_total"
                                                           : name + "_total";
      const ColumnMetric* metric = nullptr;
      for (const ColumnMetric& candidate : known)
        if (candidate.column == name || candidate.column == longer) metric = &candidate;
      if (metric != nullptr) {
        out.add(metric->kind, fmt::format("mysql_info_schema_{}_{}", table, metric->column),
                metric->help, labels, *value);
      } else {
        out.add(untyped, fmt::format("mysql_info_schema_{}_{}", table, name),
                "Unsupported metric from column " + column, labels, *value);
      }
    }
  }
  return {};
}

}  // namespace

Result<> collect_client_statistics(sql::Connection& connection, const ExporterArguments&,
                                   Metrics& out) {
  return collect_columns(connection, "client_statistics", "client", client_statistics(), out);
}

Result<> collect_user_statistics(sql::Connection& connection, const ExporterArguments&,
                                 Metrics& out) {
  return collect_columns(connection, "user_statistics", "user", user_statistics(), out);
}

Result<> collect_heartbeat(sql::Connection& connection, const ExporterArguments& arguments,
                           Metrics& out) {
  const std::string query = fmt::format(
      "SELECT server_id AS server_id, unix_timestamp(ts) AS stored_timestamp_seconds, "
      "unix_timestamp({}) AS now_timestamp_seconds FROM {}.{}",
      arguments.heartbeat.utc ? "utc_timestamp(6)" : "now(6)",
      sql::mysql_identifier(arguments.heartbeat.database),
      sql::mysql_identifier(arguments.heartbeat.table));
  return sql::ask(connection, {"heartbeat", query, 1, "mysql_heartbeat_", heartbeat}, {}, out);
}

Result<> collect_tablespaces(sql::Connection& connection, const ExporterArguments&, Metrics& out) {
  TRY(const sql::Rows found,
      connection.query("SELECT table_name AS name FROM information_schema.tables WHERE table_name "
                       "IN ('INNODB_SYS_TABLESPACES', 'INNODB_TABLESPACES')"));
  if (found.empty()) return fail("the server has no table of tablespaces");
  const std::string table = fmt::format("information_schema.{}", found.text(0, 0));
  // Only older servers have the column file_format.
  const auto with_format =
      connection.query(fmt::format("SELECT file_format FROM {} LIMIT 1", table));
  const std::string info = fmt::format(
      "SELECT name AS tablespace_name, {} AS file_format, coalesce(row_format, 'NONE') AS "
      "row_format, {} AS space_type, space AS space_info FROM {}",
      with_format ? "coalesce(file_format, 'NONE')" : "'NONE'",
      connection.query(fmt::format("SELECT space_type FROM {} LIMIT 1", table))
          ? "coalesce(space_type, 'NONE')"
          : "''",
      table);
  TRY(sql::ask(connection,
               {"info_schema.innodb_tablespaces", info, 4, "mysql_info_schema_innodb_tablespace_",
                tablespaces},
               {}, out));
  const std::string sizes = fmt::format(
      "SELECT name AS tablespace_name, file_size AS file_size_bytes, allocated_size AS "
      "allocated_size_bytes FROM {}",
      table);
  return sql::ask(connection,
                  {"info_schema.innodb_tablespaces", sizes, 1,
                   "mysql_info_schema_innodb_tablespace_", tablespaces},
                  {}, out);
}

Result<> collect_memory_events(sql::Connection& connection, const ExporterArguments& arguments,
                               Metrics& out) {
  const std::string& prefix = arguments.memory_events.remove_prefix;
  const std::string query = fmt::format(
      "SELECT CASE WHEN left(event_name, {0}) = {1} THEN substring(event_name, {0} + 1) ELSE "
      "event_name END AS event_name, sum_number_of_bytes_alloc AS alloc_bytes_total, "
      "sum_number_of_bytes_free AS free_bytes_total, current_number_of_bytes_used AS used_bytes "
      "FROM performance_schema.memory_summary_global_by_event_name "
      "WHERE count_alloc > 0",
      prefix.size(), sql::mysql_literal(prefix));
  return sql::ask(
      connection,
      {"perf_schema.memory_events", query, 1, "mysql_perf_schema_memory_events_", memory}, {}, out);
}

Result<> collect_file_instances(sql::Connection& connection, const ExporterArguments& arguments,
                                Metrics& out) {
  const std::string& prefix = arguments.file_instances.remove_prefix;
  const auto query = [&](std::string_view mode) {
    return fmt::format(
        "SELECT CASE WHEN left(file_name, {0}) = {1} THEN substring(file_name, {0} + 1) ELSE "
        "file_name END AS file_name, event_name AS event_name, '{2}' AS mode, count_{2} AS total, "
        "sum_number_of_bytes_{2} AS bytes FROM performance_schema.file_summary_by_instance "
        "WHERE file_name REGEXP {3}",
        prefix.size(), sql::mysql_literal(prefix), mode,
        sql::mysql_literal(arguments.file_instances.filter));
  };
  const std::string both = query("read") + " UNION ALL " + query("write");
  return sql::ask(
      connection,
      {"perf_schema.file_instances", both, 3, "mysql_perf_schema_file_instances_", file_instances},
      {}, out);
}

}  // namespace alloy::mysql
