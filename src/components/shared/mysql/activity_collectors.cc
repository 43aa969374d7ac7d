// Collects the current activity of a MySQL server: its threads, log files and replicas.
#include <algorithm>
#include <array>
#include <cctype>
#include <map>

#include <fmt/format.h>

#include "base/text.h"
#include "components/shared/mysql/server_values.h"
#include "components/shared/mysql/table_collectors.h"
#include "components/shared/sql/quoting.h"
#include "text/go_strings.h"

// Collectors that show who does what: threads, users, statements and their locks.
namespace alloy::mysql {
namespace {

using enum MetricKind;

constexpr double picoseconds = 1e12;  // The number of picoseconds per second.

// Converts a thread state to a label value: "Waiting for table flush" to waiting_for_table_flush.
std::string state_name(std::string_view text) {
  std::string result;
  for (const char c : to_lower(text)) {
    if (std::string_view(";,:.()").contains(c)) continue;
    result += c == ' ' || c == '-' ? '_' : c;
  }
  return result.empty() ? "unknown" : result;
}

}  // namespace

Result<> collect_processes(sql::Connection& connection, const ExporterArguments& arguments,
                           Metrics& out) {
  TRY(const sql::Rows rows,
      connection.query(fmt::format(
          "SELECT user AS user, substring_index(host, ':', 1) AS host, coalesce(command, '') AS "
          "command, coalesce(state, '') AS state, count(*) AS threads, sum(time) AS seconds "
          "FROM information_schema.processlist WHERE id <> connection_id() AND time >= {} "
          "GROUP BY 1, 2, 3, 4",
          arguments.process_list.min_time)));
  struct Sums {
    double threads = 0;
    double seconds = 0;
  };
  std::map<std::pair<std::string, std::string>, Sums> states;
  std::map<std::string, double> users;
  std::map<std::string, double> hosts;
  for (size_t row = 0; row < rows.size(); ++row) {
    const double threads = rows.number(row, "threads").value_or(0);
    Sums& sums =
        states[{state_name(rows.text(row, "command")), state_name(rows.text(row, "state"))}];
    sums.threads += threads;
    sums.seconds += rows.number(row, "seconds").value_or(0);
    users[std::string(rows.text(row, "user"))] += threads;
    const std::string_view host = rows.text(row, "host");
    hosts[host.empty() ? "unknown" : std::string(host)] += threads;
  }
  for (const auto& [key, sums] : states) {
    out.gauge("mysql_info_schema_processlist_threads",
              "The number of threads split by current state.",
              {{"command", key.first}, {"state", key.second}}, sums.threads);
    out.gauge("mysql_info_schema_processlist_seconds",
              "The number of seconds threads have used split by current state.",
              {{"command", key.first}, {"state", key.second}}, sums.seconds);
  }
  if (arguments.process_list.processes_by_host)
    for (const auto& [host, threads] : hosts)
      out.gauge("mysql_info_schema_processlist_processes_by_host",
                "The number of processes by host.", {{"client_host", host}}, threads);
  if (arguments.process_list.processes_by_user)
    for (const auto& [user, threads] : users)
      out.gauge("mysql_info_schema_processlist_processes_by_user",
                "The number of processes by user.", {{"mysql_user", user}}, threads);
  return {};
}

Result<> collect_response_times(sql::Connection& connection, const ExporterArguments&,
                                Metrics& out) {
  const auto on = connection.query("SELECT @@query_response_time_stats AS value");
  // Response time statistics are unavailable or disabled.
  if (!on || on->empty() || on->number(0, "value").value_or(0) == 0) return {};
  constexpr std::array<std::array<std::string_view, 3>, 3> tables = {
      {{"query_response_time", "query_response_time_seconds",
        "The number of all queries by duration they took to execute."},
       {"query_response_time_read", "read_query_response_time_seconds",
        "The number of read queries by duration they took to execute."},
       {"query_response_time_write", "write_query_response_time_seconds",
        "The number of write queries by duration they took to execute."}}};
  for (const auto& [table, name, help] : tables) {
    const auto rows = connection.query(fmt::format(
        "SELECT time AS time, count AS count, total AS total FROM information_schema.{}", table));
    // Only Percona Server separates reads from writes.
    if (!rows && table != tables[0][0]) continue;
    if (!rows) return std::unexpected(rows.error());
    Metrics::HistogramValues values;
    for (size_t row = 0; row < rows->size(); ++row) {
      values.count += static_cast<uint64_t>(std::max(rows->number(row, "count").value_or(0), 0.0));
      values.sum += sql::read_number(trim(rows->text(row, "total"))).value_or(0);
      // The last row has "TOO LONG" instead of a histogram bucket's upper bound.
      const auto bound = sql::read_number(trim(rows->text(row, "time")));
      if (bound && *bound > 0) values.buckets[*bound] = values.count;
    }
    out.histogram(fmt::format("mysql_info_schema_{}", name), help, {}, values);
  }
  return {};
}

Result<> collect_replica_hosts(sql::Connection& connection, const ExporterArguments&,
                               Metrics& out) {
  const auto rows = connection.query(
      "SELECT server_id AS server_id, if(session_id = 'MASTER_SESSION_ID', 'writer', 'reader') AS "
      "role, cpu AS cpu_percent, replica_lag_in_milliseconds / 1000 AS lag_seconds, "
      "master_slave_latency_in_microseconds / 1e6 AS slave_latency_seconds, "
      "log_stream_speed_in_kib_per_second AS log_stream_speed, "
      "current_replay_latency_in_microseconds / 1e6 AS replay_latency_seconds "
      "FROM information_schema.replica_host_status");
  if (!rows) return {};  // Only Aurora has the table.
  constexpr std::array<std::pair<std::string_view, std::string_view>, 5> metrics = {
      {{"cpu_percent", "The CPU usage as a percentage."},
       {"slave_latency_seconds", "The source-replica latency in seconds."},
       {"lag_seconds", "The replica lag in seconds."},
       {"log_stream_speed", "The log stream speed in kilobytes per second."},
       {"replay_latency_seconds", "The current replay latency in seconds."}}};
  for (size_t row = 0; row < rows->size(); ++row)
    for (const auto& [name, help] : metrics)
      if (const auto value = rows->number(row, name))
        out.gauge(fmt::format("mysql_info_schema_replica_host_{}", name), help,
                  {{"server_id", rows->text(row, "server_id")}, {"role", rows->text(row, "role")}},
                  *value);
  return {};
}

Result<> collect_tables(sql::Connection& connection, const ExporterArguments& arguments,
                        Metrics& out) {
  std::string condition =
      "table_schema NOT IN ('mysql', 'performance_schema', 'information_schema', 'sys')";
  if (arguments.tables.databases != "*") {
    std::vector<std::string> names;
    for (const std::string_view name : split(arguments.tables.databases, ','))
      names.emplace_back(trim(name));
    condition =
        fmt::format("table_schema IN ({})", sql::extend_list("", names, sql::mysql_literal));
  }
  TRY(const sql::Rows rows,
      connection.query(
          "SELECT table_schema AS `schema`, table_name AS `table`, table_type AS type, "
          "coalesce(engine, 'NONE') AS engine, coalesce(version, 0) AS version, "
          "coalesce(row_format, 'NONE') AS row_format, coalesce(table_rows, 0) AS table_rows, "
          "coalesce(data_length, 0) AS data_length, coalesce(index_length, 0) AS index_length, "
          "coalesce(data_free, 0) AS data_free, coalesce(create_options, 'NONE') AS "
          "create_options "
          "FROM information_schema.tables WHERE " +
          condition));
  for (size_t row = 0; row < rows.size(); ++row) {
    const LabelView schema = {"schema", rows.text(row, "schema")};
    const LabelView table = {"table", rows.text(row, "table")};
    out.gauge("mysql_info_schema_table_version", "The version number of the table's .frm file",
              {schema,
               table,
               {"type", rows.text(row, "type")},
               {"engine", rows.text(row, "engine")},
               {"row_format", rows.text(row, "row_format")},
               {"create_options", rows.text(row, "create_options")}},
              rows.number(row, "version").value_or(0));
    out.gauge("mysql_info_schema_table_rows",
              "The estimated number of rows in the table from information_schema.tables",
              {schema, table}, rows.number(row, "table_rows").value_or(0));
    for (const std::string_view component : {"data_length", "index_length", "data_free"})
      out.gauge("mysql_info_schema_table_size",
                "The size of the table components from information_schema.tables",
                {schema, table, {"component", component}}, rows.number(row, component).value_or(0));
  }
  return {};
}

Result<> collect_users(sql::Connection& connection, const ExporterArguments& arguments,
                       Metrics& out) {
  constexpr auto privileges = std::to_array<std::string_view>({"Alter_priv",
                                                               "Alter_routine_priv",
                                                               "Create_priv",
                                                               "Create_routine_priv",
                                                               "Create_tablespace_priv",
                                                               "Create_tmp_table_priv",
                                                               "Create_user_priv",
                                                               "Create_view_priv",
                                                               "Delete_priv",
                                                               "Drop_priv",
                                                               "Event_priv",
                                                               "Execute_priv",
                                                               "File_priv",
                                                               "Grant_priv",
                                                               "Index_priv",
                                                               "Insert_priv",
                                                               "Lock_tables_priv",
                                                               "Process_priv",
                                                               "References_priv",
                                                               "Reload_priv",
                                                               "Repl_client_priv",
                                                               "Repl_slave_priv",
                                                               "Select_priv",
                                                               "Show_db_priv",
                                                               "Show_view_priv",
                                                               "Shutdown_priv",
                                                               "Super_priv",
                                                               "Trigger_priv",
                                                               "Update_priv"});
  TRY(const sql::Rows rows, connection.query("SELECT * FROM mysql.user"));
  for (size_t row = 0; row < rows.size(); ++row) {
    const Metrics::Pairs labels = {{"mysql_user", rows.text(row, "User")},
                                   {"hostmask", rows.text(row, "Host")}};
    for (const std::string_view limit :
         {"max_questions", "max_updates", "max_connections", "max_user_connections"})
      if (const auto value = rows.number(row, limit))
        out.gauge(fmt::format("mysql_mysql_{}", limit),
                  fmt::format("The number of {} by user.", limit), labels, *value);
    if (!arguments.user.privileges) continue;
    for (const std::string_view privilege : privileges)
      if (rows.find(privilege))
        out.gauge(fmt::format("mysql_mysql_{}", to_lower(privilege)),
                  fmt::format("{} by user.", privilege), labels,
                  rows.text(row, privilege) == "Y" ? 1 : 0);
  }
  return {};
}

Result<> collect_statements(sql::Connection& connection, const ExporterArguments& arguments,
                            Metrics& out) {
  struct Counter {
    std::string_view column;
    std::string_view name;
    std::string_view help;
    double divisor = 1;
  };
  constexpr auto counters = std::to_array<Counter>({
      {"COUNT_STAR", "total", "The total count of events statements by digest."},
      {"SUM_TIMER_WAIT", "seconds_total", "The total time of events statements by digest.",
       picoseconds},
      {"SUM_LOCK_TIME", "lock_time_seconds_total",
       "The total lock time of events statements by digest.", picoseconds},
      {"SUM_CPU_TIME", "cpu_time_seconds_total",
       "The total cpu time of events statements by digest.", picoseconds},
      {"SUM_ERRORS", "errors_total", "The errors of events statements by digest."},
      {"SUM_WARNINGS", "warnings_total", "The warnings of events statements by digest."},
      {"SUM_ROWS_AFFECTED", "rows_affected_total",
       "The total rows affected of events statements by digest."},
      {"SUM_ROWS_SENT", "rows_sent_total", "The total rows sent of events statements by digest."},
      {"SUM_ROWS_EXAMINED", "rows_examined_total",
       "The total rows examined of events statements by digest."},
      {"SUM_CREATED_TMP_TABLES", "tmp_tables_total",
       "The total tmp tables of events statements by digest."},
      {"SUM_CREATED_TMP_DISK_TABLES", "tmp_disk_tables_total",
       "The total tmp disk tables of events statements by digest."},
      {"SUM_SORT_MERGE_PASSES", "sort_merge_passes_total",
       "The total number of merge passes by the sort algorithm performed by digest."},
      {"SUM_SORT_ROWS", "sort_rows_total", "The total number of sorted rows by digest."},
      {"SUM_NO_INDEX_USED", "no_index_used_total",
       "The total number of statements that used full table scans by digest."},
  });
  std::vector<std::string> excluded = arguments.statements.exclude_schemas;
  excluded.insert(excluded.end(), {"mysql", "performance_schema", "information_schema"});
  TRY(const sql::Rows rows,
      connection.query(fmt::format(
          "SELECT s.*, left(digest_text, {}) AS shown_text "
          "FROM performance_schema.events_statements_summary_by_digest s WHERE schema_name "
          "NOT IN ({}) AND last_seen > date_sub(now(), INTERVAL {} SECOND) "
          "ORDER BY sum_timer_wait DESC LIMIT {}",
          std::max(arguments.statements.text_limit, 0),
          sql::extend_list("", excluded, sql::mysql_literal), arguments.statements.time_limit,
          arguments.statements.limit)));
  for (size_t row = 0; row < rows.size(); ++row) {
    const LabelView labels[] = {{"schema", rows.text(row, "SCHEMA_NAME")},
                                {"digest", rows.text(row, "DIGEST")},
                                {"digest_text", rows.text(row, "shown_text")}};
    for (const Counter& known : counters)
      out.add(counter, fmt::format("mysql_perf_schema_events_statements_{}", known.name),
              known.help, labels, rows.number(row, known.column).value_or(0) / known.divisor);
    const auto seconds = [&](std::string_view column) {
      return rows.number(row, column).value_or(0) / picoseconds;
    };
    out.summary("mysql_perf_schema_events_statements_latency",
                "A summary of statement latency by digest", labels,
                {{95, seconds("QUANTILE_95")},
                 {99, seconds("QUANTILE_99")},
                 {999, seconds("QUANTILE_999")}},
                seconds("SUM_TIMER_WAIT"),
                static_cast<uint64_t>(rows.number(row, "COUNT_STAR").value_or(0)));
  }
  return {};
}

// Each column of the table is a kind of lock: COUNT_READ_NORMAL, SUM_TIMER_WRITE_EXTERNAL.
Result<> collect_locks(sql::Connection& connection, const ExporterArguments&, Metrics& out) {
  TRY(const sql::Rows rows,
      connection.query("SELECT * FROM performance_schema.table_lock_waits_summary_by_table "
                       "WHERE object_schema NOT IN ('mysql', 'performance_schema', "
                       "'information_schema')"));
  for (size_t row = 0; row < rows.size(); ++row) {
    for (size_t i = 0; i < rows.columns().size(); ++i) {
      const std::string column = to_lower(rows.columns()[i]);
      const bool is_time = column.starts_with("sum_timer_");
      if (!is_time && !column.starts_with("count_")) continue;
      std::string_view operation = std::string_view(column).substr(is_time ? 10 : 6);
      // Other columns, such as COUNT_STAR, are totals.
      if (!operation.starts_with("read_") && !operation.starts_with("write_")) continue;
      if (operation == "write_delayed") continue;  // Current servers don't support delayed writes.
      const bool is_external = operation.ends_with("_external");
      if (is_external) operation.remove_suffix(9);
      const auto value = sql::read_number(rows.text(row, i));
      if (!value) continue;
      out.counter(fmt::format("mysql_perf_schema_{}_lock_waits{}", is_external ? "external" : "sql",
                              is_time ? "_seconds_total" : "_total"),
                  fmt::format("The total {} {} lock wait events for each table and operation.",
                              is_time ? "time of" : "number of", is_external ? "external" : "SQL"),
                  {{"schema", rows.text(row, "OBJECT_SCHEMA")},
                   {"name", rows.text(row, "OBJECT_NAME")},
                   {"operation", operation}},
                  is_time ? *value / picoseconds : *value);
    }
  }
  return {};
}

}  // namespace alloy::mysql
