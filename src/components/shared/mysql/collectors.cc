#include "components/shared/mysql/collectors.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <map>

#include <fmt/format.h>

#include "base/contains.h"
#include "base/text.h"
#include "components/shared/mysql/queries.h"
#include "components/shared/mysql/server_values.h"
#include "components/shared/mysql/table_collectors.h"

namespace alloy::mysql {
namespace {

using enum MetricKind;

struct Collector {
  std::string_view name;
  // If this is null, the collector consists of queries from queries.h.
  Result<> (*run)(sql::Connection&, const ExporterArguments&, Metrics&) = nullptr;
  bool is_usual = false;
};

// Tries the statements in order and returns the result of the first that succeeds.
Result<sql::Rows> ask_first(sql::Connection& connection,
                            std::initializer_list<const char*> statements) {
  Result<sql::Rows> rows = fail("nothing to ask");
  for (const char* statement : statements) {
    rows = connection.query(statement);
    if (rows) break;
  }
  return rows;
}

bool is_on(sql::Connection& connection, std::string_view variable) {
  const auto rows = connection.query(fmt::format("SELECT @@{} AS value", variable));
  return rows && !rows->empty() && rows->number(0, "value").value_or(0) != 0;
}

Result<> collect_status(sql::Connection& connection, const ExporterArguments&, Metrics& out) {
  TRY(const sql::Rows rows, connection.query("SHOW GLOBAL STATUS"));
  add_status(rows, out);
  return {};
}

Result<> collect_variables(sql::Connection& connection, const ExporterArguments&, Metrics& out) {
  TRY(const sql::Rows rows, connection.query("SHOW GLOBAL VARIABLES"));
  add_variables(rows, out);
  return {};
}

Result<> collect_replica_status(sql::Connection& connection, const ExporterArguments&,
                                Metrics& out) {
  TRY(const sql::Rows rows, ask_first(connection, {"SHOW ALL SLAVES STATUS", "SHOW SLAVE STATUS",
                                                   "SHOW REPLICA STATUS"}));
  add_replica_status(rows, out);
  return {};
}

Result<> collect_innodb_metrics(sql::Connection& connection, const ExporterArguments&,
                                Metrics& out) {
  // MariaDB marks enabled counters in the column `enabled` instead of `status`.
  TRY(const sql::Rows rows,
      ask_first(connection,
                {"SELECT name AS name, subsystem AS subsystem, type AS type, comment AS "
                 "comment, count AS count FROM information_schema.innodb_metrics "
                 "WHERE status = 'enabled'",
                 "SELECT name AS name, subsystem AS subsystem, type AS type, comment AS "
                 "comment, count AS count FROM information_schema.innodb_metrics "
                 "WHERE enabled = 1"}));
  add_innodb_metrics(rows, out);
  return {};
}

Result<> collect_binlog(sql::Connection& connection, const ExporterArguments&, Metrics& out) {
  if (!is_on(connection, "log_bin")) return {};
  TRY(const sql::Rows rows, connection.query("SHOW BINARY LOGS"));
  double bytes = 0;
  for (size_t row = 0; row < rows.size(); ++row) bytes += rows.number(row, "File_size").value_or(0);
  const std::string_view last = rows.empty() ? "" : rows.text(rows.size() - 1, "Log_name");
  out.gauge("mysql_binlog_size_bytes", "Combined size of all registered binlog files.", {}, bytes);
  out.gauge("mysql_binlog_files", "Number of registered binlog files.", {},
            static_cast<double>(rows.size()));
  const auto parts = split(last, '.');  // File names look like "binlog.000012".
  out.gauge("mysql_binlog_file_number", "The last binlog file number.", {},
            parts.size() < 2 ? 0 : sql::read_number(parts[1]).value_or(0));
  return {};
}

// Parses lines such as "0 queries inside InnoDB, 0 queries in queue" in InnoDB's status report.
Result<> collect_innodb_status(sql::Connection& connection, const ExporterArguments&,
                               Metrics& out) {
  TRY(const sql::Rows rows, connection.query("SHOW ENGINE INNODB STATUS"));
  const std::string_view status = rows.empty() ? "" : rows.text(0, "Status");
  for (const std::string_view line : split(status, '\n')) {
    for (std::string_view part : split(line, ',')) {
      part = trim(part);
      const size_t blank = part.find(' ');
      const auto number = sql::read_number(part.substr(0, blank));
      if (!number || blank == part.npos) continue;
      const std::string_view what = part.substr(blank + 1);
      if (what == "queries inside InnoDB")
        out.gauge("mysql_engine_innodb_queries_inside_innodb", "Queries inside InnoDB.", {},
                  *number);
      if (what == "queries in queue")
        out.gauge("mysql_engine_innodb_queries_in_queue", "Queries in queue.", {}, *number);
      if (what == "read views open inside InnoDB")
        out.gauge("mysql_engine_innodb_read_views_open_inside_innodb",
                  "Read views open inside InnoDB.", {}, *number);
    }
  }
  return {};
}

Result<> collect_tokudb_status(sql::Connection& connection, const ExporterArguments&,
                               Metrics& out) {
  TRY(const sql::Rows rows, connection.query("SHOW ENGINE TOKUDB STATUS"));
  for (size_t row = 0; row < rows.size(); ++row) {
    const auto value = read_status(rows.text(row, "Status"));
    if (!value) continue;
    std::string name = "mysql_engine_tokudb_";
    for (const char c : rows.text(row, "Name"))
      name += std::isalnum(static_cast<unsigned char>(c)) != 0
                  ? static_cast<char>(std::tolower(static_cast<unsigned char>(c)))
                  : '_';
    out.untyped(name, "Generic metric from SHOW ENGINE TOKUDB STATUS.", {}, *value);
  }
  return {};
}

Result<> collect_replicas(sql::Connection& connection, const ExporterArguments&, Metrics& out) {
  TRY(const sql::Rows rows, ask_first(connection, {"SHOW SLAVE HOSTS", "SHOW REPLICAS"}));
  for (size_t row = 0; row < rows.size(); ++row) {
    const auto either = [&](std::string_view now, std::string_view before) {
      const std::string_view text = rows.text(row, now);
      return text.empty() ? rows.text(row, before) : text;
    };
    out.gauge("mysql_heartbeat_mysql_slave_hosts_info", "Information about running slaves",
              {{"server_id", either("Server_Id", "Server_id")},
               {"slave_host", rows.text(row, "Host")},
               {"port", rows.text(row, "Port")},
               {"master_id", either("Source_Id", "Master_id")},
               {"slave_uuid", either("Replica_UUID", "Slave_UUID")}},
              1);
  }
  return {};
}

Result<> collect_group_members(sql::Connection& connection, const ExporterArguments&,
                               Metrics& out) {
  TRY(const sql::Rows rows,
      connection.query("SELECT * FROM performance_schema.replication_group_members"));
  std::vector<std::string> names = rows.columns();
  for (std::string& name : names)
    for (char& c : name) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  for (size_t row = 0; row < rows.size(); ++row) {
    std::vector<LabelView> labels;
    for (size_t i = 0; i < names.size(); ++i) labels.emplace_back(names[i], rows.text(row, i));
    out.add(gauge, "mysql_perf_schema_replication_group_member_info",
            "Information about the replication group member: channel_name, member_id, member_host, "
            "member_port, member_state. (member_role and member_version where available)",
            labels, 1);
  }
  return {};
}

constexpr auto collectors = std::to_array<Collector>({
    {"auto_increment.columns"},
    {"binlog_size", collect_binlog},
    {"engine_innodb_status", collect_innodb_status},
    {"engine_tokudb_status", collect_tokudb_status},
    {"global_status", collect_status, true},
    {"global_variables", collect_variables, true},
    {"heartbeat", collect_heartbeat},
    {"info_schema.clientstats", collect_client_statistics},
    {"info_schema.innodb_cmp", nullptr, true},
    {"info_schema.innodb_cmpmem", nullptr, true},
    {"info_schema.innodb_metrics", collect_innodb_metrics},
    {"info_schema.innodb_tablespaces", collect_tablespaces},
    {"info_schema.processlist", collect_processes},
    {"info_schema.query_response_time", collect_response_times, true},
    {"info_schema.replica_host", collect_replica_hosts},
    {"info_schema.schemastats"},
    {"info_schema.tables", collect_tables},
    {"info_schema.tablestats"},
    {"info_schema.userstats", collect_user_statistics},
    {"mysql.user", collect_users},
    {"perf_schema.eventsstatements", collect_statements},
    {"perf_schema.eventsstatementssum"},
    {"perf_schema.eventswaits"},
    {"perf_schema.file_events"},
    {"perf_schema.file_instances", collect_file_instances},
    {"perf_schema.indexiowaits"},
    {"perf_schema.memory_events", collect_memory_events},
    {"perf_schema.replication_applier_status_by_worker"},
    {"perf_schema.replication_group_member_stats"},
    {"perf_schema.replication_group_members", collect_group_members},
    {"perf_schema.tableiowaits"},
    {"perf_schema.tablelocks", collect_locks},
    {"slave_hosts", collect_replicas},
    {"slave_status", collect_replica_status, true},
    {"sys.user_summary"},
});

}  // namespace

std::vector<std::string_view> choose_collectors(const ExporterArguments& arguments,
                                                std::vector<std::string>& unknown) {
  for (const auto* names :
       {&arguments.set_collectors, &arguments.enable_collectors, &arguments.disable_collectors})
    for (const std::string& name : *names)
      if (!contains(collectors, name, &Collector::name)) unknown.push_back(name);
  std::vector<std::string_view> chosen;
  for (const Collector& collector : collectors) {
    bool is_wanted = arguments.set_collectors.empty()
                         ? collector.is_usual
                         : contains(arguments.set_collectors, collector.name);
    if (contains(arguments.disable_collectors, collector.name)) is_wanted = false;
    if (contains(arguments.enable_collectors, collector.name)) is_wanted = true;
    if (is_wanted) chosen.push_back(collector.name);
  }
  return chosen;
}

Result<> collect(std::string_view name, sql::Connection& connection,
                 const ExporterArguments& arguments, Metrics& out) {
  const auto collector = std::ranges::find(collectors, name, &Collector::name);
  ASSERT(collector != collectors.end());
  if (collector->run != nullptr) return collector->run(connection, arguments, out);
  // These two collectors have no data unless the server has `userstat` enabled.
  if ((name == "info_schema.schemastats" || name == "info_schema.tablestats") &&
      !is_on(connection, "userstat"))
    return {};
  for (const auto& queries : {schema_queries(), performance_queries()}) {
    for (const sql::Query& query : queries) {
      if (query.collector != name) continue;
      const auto done = sql::ask(connection, query, {}, out);
      // Errors of these two default collectors are ignored, since many users may not read their
      // tables.
      if (name == "info_schema.innodb_cmp" || name == "info_schema.innodb_cmpmem") continue;
      TRY(done);
    }
  }
  return {};
}

}  // namespace alloy::mysql
