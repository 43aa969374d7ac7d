#include "components/otelcol/receiver/postgresql/statistics.h"

#include <algorithm>
#include <span>

#include "base/contains.h"
#include "text/number_text.h"

namespace alloy::otelcol::receiver_postgresql {
namespace {

// Maps a column of a query's result to a metric and an attribute.
struct Column {
  std::string_view name;
  std::string_view metric;
  std::string_view attribute = {};
  std::string_view value = {};
};

struct Query {
  std::string_view topic;  // The prefix of error messages.
  std::string_view statement;
  std::span<const Column> columns;
};

constexpr Column table_columns[] = {
    {"n_live_tup", "postgresql.rows", "state", "live"},
    {"n_dead_tup", "postgresql.rows", "state", "dead"},
    {"n_tup_ins", "postgresql.operations", "operation", "ins"},
    {"n_tup_upd", "postgresql.operations", "operation", "upd"},
    {"n_tup_del", "postgresql.operations", "operation", "del"},
    {"n_tup_hot_upd", "postgresql.operations", "operation", "hot_upd"},
    {"seq_scan", "postgresql.sequential_scans"},
    {"vacuum_count", "postgresql.table.vacuum.count"},
    {"size", "postgresql.table.size"},
    {"heap_blks_read", "postgresql.blocks_read", "source", "heap_read"},
    {"heap_blks_hit", "postgresql.blocks_read", "source", "heap_hit"},
    {"idx_read", "postgresql.blocks_read", "source", "idx_read"},
    {"idx_hit", "postgresql.blocks_read", "source", "idx_hit"},
    {"toast_read", "postgresql.blocks_read", "source", "toast_read"},
    {"toast_hit", "postgresql.blocks_read", "source", "toast_hit"},
    {"tidx_read", "postgresql.blocks_read", "source", "tidx_read"},
    {"tidx_hit", "postgresql.blocks_read", "source", "tidx_hit"}};
constexpr Query tables = {"tables", R"(
    SELECT t.schemaname || '.' || t.relname AS name, n_live_tup, n_dead_tup, n_tup_ins, n_tup_upd,
      n_tup_del, n_tup_hot_upd, seq_scan, vacuum_count, pg_relation_size(relid) AS size,
      heap_blks_read, heap_blks_hit,
      coalesce(idx_blks_read, 0) AS idx_read, coalesce(idx_blks_hit, 0) AS idx_hit,
      coalesce(toast_blks_read, 0) AS toast_read, coalesce(toast_blks_hit, 0) AS toast_hit,
      coalesce(tidx_blks_read, 0) AS tidx_read, coalesce(tidx_blks_hit, 0) AS tidx_hit
    FROM pg_stat_user_tables t LEFT JOIN pg_statio_user_tables USING (relid))",
                          table_columns};

constexpr Column index_columns[] = {{"idx_scan", "postgresql.index.scans"},
                                    {"size", "postgresql.index.size"}};
constexpr Query indexes = {"indexes", R"(
    SELECT relname, indexrelname, idx_scan, pg_relation_size(indexrelid) AS size
    FROM pg_stat_user_indexes)",
                           index_columns};

constexpr Column activity_columns[] = {
    {"numbackends", "postgresql.backends"},      {"xact_commit", "postgresql.commits"},
    {"xact_rollback", "postgresql.rollbacks"},   {"deadlocks", "postgresql.deadlocks"},
    {"temp_files", "postgresql.temp_files"},     {"temp_bytes", "postgresql.temp.io"},
    {"tup_deleted", "postgresql.tup_deleted"},   {"tup_fetched", "postgresql.tup_fetched"},
    {"tup_inserted", "postgresql.tup_inserted"}, {"tup_returned", "postgresql.tup_returned"},
    {"tup_updated", "postgresql.tup_updated"},   {"blks_hit", "postgresql.blks_hit"},
    {"blks_read", "postgresql.blks_read"}};
constexpr Column size_columns[] = {{"size", "postgresql.db_size"}};
constexpr Column table_count_columns[] = {{"count", "postgresql.table.count"}};
constexpr std::string_view conflict_type = "postgresql.conflict.type";
constexpr Column conflict_columns[] = {
    {"confl_tablespace", "postgresql.query.conflicts", conflict_type, "tablespace"},
    {"confl_lock", "postgresql.query.conflicts", conflict_type, "lock"},
    {"confl_snapshot", "postgresql.query.conflicts", conflict_type, "snapshot"},
    {"confl_bufferpin", "postgresql.query.conflicts", conflict_type, "bufferpin"},
    {"confl_deadlock", "postgresql.query.conflicts", conflict_type, "deadlock"}};
// Each of these queries returns one row.
constexpr Query database_queries[] = {
    {"activity", "SELECT * FROM pg_stat_database WHERE datname = current_database()",
     activity_columns},
    {"size", "SELECT pg_database_size(current_database()) AS size", size_columns},
    {"tables", "SELECT count(*) FROM pg_stat_user_tables", table_count_columns},
    {"conflicts", "SELECT * FROM pg_stat_database_conflicts WHERE datname = current_database()",
     conflict_columns}};

// Functions of one name are told apart by the names of their arguments.
constexpr Column function_columns[] = {{"calls", "postgresql.function.calls"}};
constexpr Query functions = {"functions", R"(
    SELECT name, sum(calls) AS calls FROM (
      SELECT calls, concat_ws('_', funcname, CASE WHEN count(*) OVER (PARTITION BY funcname) > 1
        THEN array_to_string(proargnames, '_') END) AS name
      FROM pg_stat_user_functions JOIN pg_proc p ON p.oid = funcid) named
    GROUP BY name)",
                             function_columns};

constexpr Column statement_columns[] = {{"seconds", "postgresql.query.execution.time"}};
constexpr Query statements = {"pg_stat_statements", R"(
    SELECT datname, sum(total_exec_time) / 1000 AS seconds
    FROM pg_stat_statements(false) JOIN pg_database d ON d.oid = dbid GROUP BY datname)",
                              statement_columns};

// Version 17 has moved the checkpoints to a view of their own, and has dropped the backends.
constexpr Column writer_columns[] = {
    {"buffers_alloc", "postgresql.bgwriter.buffers.allocated"},
    {"maxwritten_clean", "postgresql.bgwriter.maxwritten"},
    {"buffers_clean", "postgresql.bgwriter.buffers.writes", "source", "bgwriter"},
    {"buffers_backend", "postgresql.bgwriter.buffers.writes", "source", "backend"},
    {"buffers_backend_fsync", "postgresql.bgwriter.buffers.writes", "source", "backend_fsync"},
    {"buffers_checkpoint", "postgresql.bgwriter.buffers.writes", "source", "checkpoints"},
    {"checkpoints_req", "postgresql.bgwriter.checkpoint.count", "type", "requested"},
    {"checkpoints_timed", "postgresql.bgwriter.checkpoint.count", "type", "scheduled"},
    {"checkpoint_sync_time", "postgresql.bgwriter.duration", "type", "sync"},
    {"checkpoint_write_time", "postgresql.bgwriter.duration", "type", "write"}};
constexpr Query writer = {"writer", "SELECT * FROM pg_stat_bgwriter", writer_columns};
constexpr Query writer_since_17 = {"writer", R"(
    SELECT w.*, c.buffers_written AS buffers_checkpoint, c.num_requested AS checkpoints_req,
      c.num_timed AS checkpoints_timed, c.sync_time AS checkpoint_sync_time,
      c.write_time AS checkpoint_write_time
    FROM pg_stat_bgwriter w, pg_stat_checkpointer c)",
                                   writer_columns};

constexpr Column limit_columns[] = {{"max_connections", "postgresql.connection.max"}};
constexpr Query limits = {"settings", "SHOW max_connections", limit_columns};

constexpr Column archive_columns[] = {{"age", "postgresql.wal.age"}};
constexpr Query archive = {
    "archive", "SELECT extract(epoch FROM now() - last_archived_time) AS age FROM pg_stat_archiver",
    archive_columns};

// A standby has no position of its own in the log. Of several replicas at one address, the slowest
// counts.
constexpr Column replica_columns[] = {
    {"bytes", "postgresql.replication.data_delay"},
    {"write", "postgresql.wal.delay", "operation", "write"},
    {"flush", "postgresql.wal.delay", "operation", "flush"},
    {"replay", "postgresql.wal.delay", "operation", "replay"},
    {"whole_write", "postgresql.wal.lag", "operation", "write"},
    {"whole_flush", "postgresql.wal.lag", "operation", "flush"},
    {"whole_replay", "postgresql.wal.lag", "operation", "replay"}};
constexpr Query replicas = {"replicas", R"(
    SELECT *, round(write) AS whole_write, round(flush) AS whole_flush,
      round(replay) AS whole_replay
    FROM (
      SELECT coalesce(client_addr::text, 'unix') AS client,
        max(pg_wal_lsn_diff(CASE WHEN pg_is_in_recovery() THEN pg_last_wal_receive_lsn()
          ELSE pg_current_wal_lsn() END, replay_lsn)) AS bytes,
        extract(epoch FROM max(write_lag)) AS write, extract(epoch FROM max(flush_lag)) AS flush,
        extract(epoch FROM max(replay_lag)) AS replay
      FROM pg_stat_replication GROUP BY 1) lags)",
                            replica_columns};

// Only the relations of the connection's database and the shared ones have a name here.
constexpr Column lock_columns[] = {{"count", "postgresql.database.locks"}};
constexpr Query locks = {"locks", R"(
    SELECT relname, mode, locktype, count(*) FROM pg_locks JOIN pg_class c ON c.oid = relation
    WHERE database IN (0, (SELECT oid FROM pg_database WHERE datname = current_database()))
    GROUP BY 1, 2, 3)",
                         lock_columns};

// Returns no rows if all metrics of the query are switched off, or after an error.
sql::Rows ask(sql::Connection& connection, const Query& query, const Report& report) {
  const auto is_wanted = [&](const Column& column) { return report.builder.wants(column.metric); };
  if (std::ranges::none_of(query.columns, is_wanted)) return {};
  auto rows = connection.query(std::string(query.statement));
  if (rows) return *std::move(rows);
  report.scraped.note(query.topic, std::unexpected(rows.error()));
  return {};
}

// Columns that are null or missing are left out. All points also get the attributes `shared`.
void add_row(const sql::Rows& rows, size_t row, const Query& query, SwitchedMetricsBuilder& builder,
             std::initializer_list<MetricsBuilder::Pair> shared = {}) {
  for (const Column& column : query.columns) {
    std::vector<MetricsBuilder::Pair> attributes(shared);
    if (!column.attribute.empty()) attributes.emplace_back(column.attribute, column.value);
    const std::string_view text = rows.text(row, column.name);
    if (const auto whole = parse_integer(text)) {
      builder.add(column.metric, otlp::NumberValue::of(*whole), attributes);
    } else if (const auto real = parse_double(text)) {
      builder.add(column.metric, otlp::NumberValue::of(*real), attributes);
    }
  }
}

void add_only_row(sql::Connection& connection, const Query& query, const Report& report) {
  const sql::Rows rows = ask(connection, query, report);
  if (!rows.empty()) add_row(rows, 0, query, report.builder);
}

void begin_resource(const Report& report, SwitchedMetricsBuilder::Attributes attributes) {
  report.builder.begin_resource(attributes);
  report.builder.add_to_resource("service.instance.id", report.instance);
  report.builder.add_to_resource("service.name", "unknown_service:postgresql");
  report.builder.add_to_resource("service.namespace", "");
}

}  // namespace

Result<std::vector<std::string>> list_databases(sql::Connection& connection) {
  TRY(const sql::Rows rows,
      connection.query("SELECT datname FROM pg_database "
                       "WHERE datallowconn AND NOT datistemplate ORDER BY 1"));
  std::vector<std::string> names;
  names.reserve(rows.size());
  for (size_t row = 0; row < rows.size(); ++row) names.emplace_back(rows.text(row, "datname"));
  return names;
}

void report_server(sql::Connection& connection, std::span<const std::string> databases,
                   const Report& report) {
  SwitchedMetricsBuilder& builder = report.builder;
  begin_resource(report, {});
  builder.add("postgresql.database.count", databases.size());
  const auto version = connection.query("SHOW server_version_num");
  const bool is_since_17 =
      version && !version->empty() && version->number(0, "server_version_num") >= 170'000;
  add_only_row(connection, is_since_17 ? writer_since_17 : writer, report);
  add_only_row(connection, limits, report);
  add_only_row(connection, archive, report);
  sql::Rows rows = ask(connection, replicas, report);
  for (size_t row = 0; row < rows.size(); ++row)
    add_row(rows, row, replicas, builder, {{"replication_client", rows.text(row, "client")}});
  rows = ask(connection, locks, report);
  for (size_t row = 0; row < rows.size(); ++row) {
    add_row(rows, row, locks, builder,
            {{"relation", rows.text(row, "relname")},
             {"mode", rows.text(row, "mode")},
             {"lock_type", rows.text(row, "locktype")}});
  }
  // The extension need only be in one database to know the statements of all.
  rows = ask(connection, statements, report);
  for (size_t row = 0; row < rows.size(); ++row) {
    if (!contains(databases, rows.text(row, "datname"))) continue;
    begin_resource(report, {{"postgresql.database.name", rows.text(row, "datname")}});
    add_row(rows, row, statements, builder);
  }
}

void report_database(sql::Connection& connection, const std::string& name, const Report& report) {
  const MetricsBuilder::Pair database("postgresql.database.name", name);
  begin_resource(report, {database});
  for (const Query& query : database_queries) add_only_row(connection, query, report);
  sql::Rows rows = ask(connection, functions, report);
  for (size_t row = 0; row < rows.size(); ++row)
    add_row(rows, row, functions, report.builder, {{"function", rows.text(row, "name")}});
  rows = ask(connection, tables, report);
  for (size_t row = 0; row < rows.size(); ++row) {
    begin_resource(report, {database, {"postgresql.table.name", rows.text(row, "name")}});
    add_row(rows, row, tables, report.builder);
  }
  // As in the Collector, the table of an index is named without its schema.
  rows = ask(connection, indexes, report);
  for (size_t row = 0; row < rows.size(); ++row) {
    begin_resource(report, {database,
                            {"postgresql.table.name", rows.text(row, "relname")},
                            {"postgresql.index.name", rows.text(row, "indexrelname")}});
    add_row(rows, row, indexes, report.builder);
  }
}

}  // namespace alloy::otelcol::receiver_postgresql
