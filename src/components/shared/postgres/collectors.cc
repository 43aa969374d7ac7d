#include "components/shared/postgres/collectors.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <map>

#include <fmt/format.h>

#include "base/contains.h"
#include "components/shared/postgres/queries.h"
#include "components/shared/sql/quoting.h"
#include "text/number_text.h"

namespace alloy::postgres {
namespace {

using enum MetricKind;

struct Collector {
  std::string_view name;
  bool is_usual = false;
};

constexpr auto collectors = std::to_array<Collector>({{"buffercache_summary"},
                                                      {"database", true},
                                                      {"database_wraparound"},
                                                      {"locks", true},
                                                      {"long_running_transactions"},
                                                      {"postmaster"},
                                                      {"process_idle"},
                                                      {"replication", true},
                                                      {"replication_slot", true},
                                                      {"roles", true},
                                                      {"stat_activity_autovacuum"},
                                                      {"stat_bgwriter", true},
                                                      {"stat_checkpointer"},
                                                      {"stat_database", true},
                                                      {"stat_progress_vacuum", true},
                                                      {"stat_statements"},
                                                      {"stat_user_tables", true},
                                                      {"stat_wal_receiver"},
                                                      {"statio_user_indexes"},
                                                      {"statio_user_tables", true},
                                                      {"wal", true},
                                                      {"xlog_location"}});

constexpr auto statement_metrics = std::to_array<sql::ColumnMetric>({
    {"calls_total", counter, "Number of times executed"},
    {"seconds_total", counter, "Total time spent in the statement, in seconds"},
    {"rows_total", counter, "Total number of rows retrieved or affected by the statement"},
    {"block_read_seconds_total", counter,
     "Total time the statement spent reading blocks, in seconds"},
    {"block_write_seconds_total", counter,
     "Total time the statement spent writing blocks, in seconds"},
});

constexpr auto query_metrics =
    std::to_array<sql::ColumnMetric>({{"value", counter, "SQL Query to queryid mapping"}});

// Returns a condition such as " AND d.datname NOT IN ('a', 'b')", or nothing for an empty list.
std::string leave_out(std::string_view column, const std::vector<std::string>& names) {
  if (names.empty()) return "";
  return fmt::format(" AND {} NOT IN ({})", column, sql::extend_list("", names, sql::literal));
}

// Collects the slowest 90% of statements, up to the limit. Rows are summed, since a statement has
// one per nesting level. Without permission, the statements of other users have no query id.
Result<> collect_statements(sql::Connection& connection, const Server& server,
                            const StatementArguments& arguments, Metrics& out) {
  const std::string_view time = server.version >= 130000 ? "total_exec_time" : "total_time";
  const std::string_view block = server.version >= 170000 ? "shared_blk" : "blk";
  const std::string chosen = fmt::format(
      "FROM pg_stat_statements s JOIN pg_database d ON d.oid = "
      "s.dbid WHERE s.{0} > (SELECT percentile_cont(0.1) WITHIN GROUP (ORDER BY {0}) "
      "FROM pg_stat_statements){1}{2}",
      time, leave_out("d.datname", arguments.exclude_databases),
      leave_out("pg_get_userbyid(s.userid)", arguments.exclude_users));
  const std::string numbers = fmt::format(
      "SELECT pg_get_userbyid(s.userid) AS user, d.datname, coalesce(s.queryid::text, 'unknown') "
      "AS queryid, "
      "sum(s.calls) AS calls_total, sum(s.{0}) / 1000 AS seconds_total, sum(s.rows) AS rows_total, "
      "sum(s.{1}_read_time) / 1000 AS block_read_seconds_total, sum(s.{1}_write_time) / 1000 AS "
      "block_write_seconds_total {2} GROUP BY 1, 2, 3 ORDER BY seconds_total DESC LIMIT {3}",
      time, block, chosen, arguments.limit);
  TRY(sql::ask(connection,
               {"stat_statements", numbers, 3, "pg_stat_statements_", statement_metrics}, {}, out));
  if (!arguments.include_query) return {};
  const std::string texts = fmt::format(
      "SELECT s.queryid::text AS queryid, max(left(s.query, {})) AS query, 1 AS value {} AND "
      "s.queryid IS NOT NULL GROUP BY 1 ORDER BY max(s.{}) DESC LIMIT {}",
      arguments.query_length, chosen, time, arguments.limit);
  return sql::ask(connection,
                  {"stat_statements", texts, 2, "pg_stat_statements_query_id", query_metrics}, {},
                  out);
}

Result<> collect_process_idle(sql::Connection& connection, Metrics& out) {
  TRY(const sql::Rows rows,
      connection.query("SELECT state, application_name, extract(epoch FROM clock_timestamp() - "
                       "state_change) AS seconds FROM pg_stat_activity WHERE state LIKE 'idle%'"));
  std::map<std::pair<std::string_view, std::string_view>, Metrics::HistogramValues> groups;
  for (size_t row = 0; row < rows.size(); ++row) {
    const double seconds = std::max(rows.number(row, "seconds").value_or(0), 0.0);
    auto& group = groups[{rows.text(row, "state"), rows.text(row, "application_name")}];
    for (const double bound : {1, 2, 5, 15, 30, 60, 90, 120, 300})
      group.buckets[bound] += seconds <= bound ? 1 : 0;
    group.sum += seconds;
    ++group.count;
  }
  for (const auto& [key, values] : groups) {
    const LabelView labels[] = {{"state", key.first}, {"application_name", key.second}};
    out.histogram("pg_process_idle_seconds", "Idle time of server processes", labels, values);
  }
  return {};
}

// The meaning of a setting's unit.
struct Unit {
  std::string_view name;
  double factor = 1;
};

// Parses the unit of a setting: "8kB" is 8192 bytes, and "min" is 60 seconds.
std::optional<Unit> read_unit(std::string_view text) {
  size_t digits = 0;
  while (digits < text.size() && std::isdigit(static_cast<unsigned char>(text[digits])) != 0)
    ++digits;
  const double count = digits == 0 ? 1 : parse_double(text.substr(0, digits)).value_or(1);
  static constexpr std::array<std::pair<std::string_view, Unit>, 10> units = {
      {{"B", {"bytes", 1}},
       {"kB", {"bytes", 1024}},
       {"MB", {"bytes", 1024.0 * 1024}},
       {"GB", {"bytes", 1024.0 * 1024 * 1024}},
       {"TB", {"bytes", 1024.0 * 1024 * 1024 * 1024}},
       {"ms", {"seconds", 0.001}},
       {"s", {"seconds", 1}},
       {"min", {"seconds", 60}},
       {"h", {"seconds", 3600}},
       {"d", {"seconds", 86400}}}};
  for (const auto& [name, unit] : units)
    if (name == text.substr(digits)) return Unit{unit.name, unit.factor * count};
  return std::nullopt;
}

}  // namespace

Result<Server> identify(sql::Connection& connection) {
  TRY(const sql::Rows rows, connection.query("SELECT version() AS text, "
                                             "current_setting('server_version_num') AS number"));
  if (rows.empty()) return fail("the server doesn't say its version");
  return Server{.version = static_cast<int>(rows.number(0, "number").value_or(0)),
                .version_text = std::string(rows.text(0, "text"))};
}

Result<std::vector<std::string_view>> choose_collectors(const std::vector<std::string>& names) {
  std::vector<std::string_view> chosen;
  for (const std::string& name : names) {
    if (!contains(collectors, name, &Collector::name))
      return fail("requested to enable an unknown collector: " + name, ErrorKind::invalid);
  }
  for (const Collector& collector : collectors) {
    if (names.empty() ? collector.is_usual : contains(names, collector.name))
      chosen.push_back(collector.name);
  }
  return chosen;
}

Result<> collect(std::string_view collector, sql::Connection& connection, const Server& server,
                 const ExporterArguments& arguments, Metrics& out) {
  if (collector == "stat_statements")
    return collect_statements(connection, server, arguments.stat_statements, out);
  if (collector == "process_idle") return collect_process_idle(connection, out);
  // Queries that the server's version doesn't support are skipped.
  for (const auto& queries : {server_queries(), table_queries()}) {
    for (const sql::Query& metric_query : queries) {
      if (metric_query.collector != collector || server.version < metric_query.version_min ||
          server.version > metric_query.version_max)
        continue;
      sql::Query asked = metric_query;
      std::string query(metric_query.query);
      if (collector == "database")
        query += leave_out("datname", arguments.autodiscovery.database_denylist);
      asked.query = query;
      TRY(sql::ask(connection, asked, {}, out));
    }
  }
  return {};
}

Result<> collect_settings(sql::Connection& connection, LabelViews labels, Metrics& out) {
  TRY(const sql::Rows rows,
      // statement_timeout is read from reset_val, because this query overrides the setting.
      connection.query("SELECT name, CASE name WHEN 'statement_timeout' THEN reset_val "
                       "ELSE setting END AS setting, coalesce(unit, '') AS unit, vartype "
                       "FROM pg_settings WHERE vartype IN ('bool', 'integer', 'real') "
                       "AND name NOT IN ('sync_commit_cancel_wait', "
                       "'google_dataplex.max_messages')"));
  for (size_t row = 0; row < rows.size(); ++row) {
    auto value = rows.number(row, "setting");
    if (!value) continue;
    std::string name = "pg_settings_";
    for (const char c : rows.text(row, "name"))
      name += std::isalnum(static_cast<unsigned char>(c)) != 0 ? c : '_';
    std::string help = fmt::format("Server Parameter: {}", rows.text(row, "name"));
    if (const auto unit = read_unit(rows.text(row, "unit"))) {
      name += fmt::format("_{}", unit->name);
      help += fmt::format(" [Units converted to {}.]", unit->name);
      if (*value != -1) *value *= unit->factor;  // The value -1 means "disabled" and isn't scaled.
    }
    out.add(gauge, name, help, labels, *value);
  }
  return {};
}

}  // namespace alloy::postgres
