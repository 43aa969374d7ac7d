// The server's settings, statements and tables.
#include <fmt/format.h>

#include "base/contains.h"
#include "base/text.h"
#include "components/database_observability/postgres/collectors.h"
#include "components/database_observability/shared/statement_text.h"
#include "components/database_observability/shared/table_spec.h"
#include "components/shared/sql/quoting.h"

namespace alloy::database_observability::postgres {
namespace {

constexpr Duration repeat_interval = 30min;

std::string truth(bool value) { return value ? "true" : "false"; }

class HealthCheck final : public Collector {
 public:
  explicit HealthCheck(std::string program_version)
      : program_version_(std::move(program_version)) {}

  Result<> collect(Round& round) override {
    round.tell_health("AlloyVersion", true, program_version_);
    TRY(const sql::Rows settings,
        round.connection.query(
            "SELECT EXISTS (SELECT 1 FROM pg_extension WHERE extname = 'pg_stat_statements') AS "
            "statements, pg_size_bytes(current_setting('track_activity_query_size')) AS size, "
            "current_setting('compute_query_id', true) AS id, "
            "pg_has_role('pg_monitor', 'member') AS monitor, "
            "pg_has_role('pg_read_all_stats', 'member') AS reader"));
    if (settings.empty()) return fail("the server doesn't tell its settings");
    const bool has_statements = settings.number(0, "statements").value_or(0) != 0;
    round.tell_health("PgStatStatementsEnabled", has_statements, "");
    round.tell_health("TrackActivityQuerySize", settings.number(0, "size").value_or(0) >= 4096,
                      settings.text(0, "size"));
    const std::string_view id = settings.text(0, "id");
    round.tell_health("ComputeQueryIdEnabled", id == "on" || id == "auto", id);

    const auto rows = round.connection.query(
        "SELECT count(*) AS rows, count(*) FILTER (WHERE query = '<insufficient privilege>') AS "
        "hidden FROM pg_stat_statements");
    const bool has_monitor = settings.number(0, "monitor").value_or(0) != 0;
    const bool has_reader = settings.number(0, "reader").value_or(0) != 0;
    const bool sees_hidden = rows && rows->number(0, "hidden").value_or(0) > 0;
    round.tell_health(
        "MonitoringUserPrivileges", rows.has_value() && has_reader && !sees_hidden,
        fmt::format("can_select_view={},has_pg_monitor_role={},has_pg_read_all_stats_role={},"
                    "sees_insufficient_privilege={}",
                    truth(rows.has_value()), truth(has_monitor), truth(has_reader),
                    truth(sees_hidden)));
    round.tell_health("PgStatStatementsHasRows", rows && rows->number(0, "rows").value_or(0) > 0,
                      "");
    return {};
  }

 private:
  const std::string program_version_;
};

class QueryDetails final : public Collector {
 public:
  explicit QueryDetails(const Arguments& arguments) : arguments_(arguments) {}

  Result<> collect(Round& round) override {
    TRY(const sql::Rows rows,
        round.connection.query(fmt::format(
            "SELECT s.queryid, s.query, d.datname FROM pg_stat_statements s "
            "JOIN pg_database d ON d.oid = s.dbid WHERE s.queryid IS NOT NULL AND s.query IS NOT "
            "NULL {} ORDER BY s.total_exec_time DESC LIMIT {}",
            exclusions(arguments_, "d.datname", "pg_get_userbyid(s.userid)"),
            arguments_.query_details.statements_limit)));
    std::map<std::string, std::vector<std::string>, std::less<>> known;
    for (size_t row = 0; row < rows.size(); ++row) {
      const std::string query(rows.text(row, "query"));
      const std::string_view database = rows.text(row, "datname");
      Entry entry("query_association");
      entry.add("queryid", rows.text(row, "queryid"));
      if (arguments_.logs.enable_error_logs_processing)
        entry.add("query_fingerprint", fingerprint_of(query));
      round.out.push_back(entry.add_escaped("querytext", remove_comments(query, Dialect::postgres))
                              .add_escaped("datname", database));
      if (!known.contains(database)) known.emplace(database, tables_in(round, database));
      for (const std::string& table : tables_of(query, Dialect::postgres))
        round.out.push_back(
            Entry("query_parsed_table_name")
                .add("queryid", rows.text(row, "queryid"))
                .add("datname", database)
                .add("table", table)
                .add("validated", truth(contains(known.find(database)->second, table))));
    }
    return {};
  }

 private:
  // The tables of a database, with and without their schema.
  static std::vector<std::string> tables_in(Round& round, std::string_view database) {
    std::vector<std::string> tables;
    const auto connection = round.connect(std::string(database));
    if (!connection) return tables;
    const auto rows = (*connection)
                          ->query(
                              "SELECT schemaname, tablename FROM pg_tables WHERE schemaname NOT "
                              "IN ('pg_catalog', 'information_schema')");
    for (size_t row = 0; rows && row < rows->size(); ++row) {
      tables.emplace_back(rows->text(row, 1));
      tables.push_back(fmt::format("{}.{}", rows->text(row, 0), rows->text(row, 1)));
    }
    return tables;
  }

  const Arguments arguments_;
};

class SchemaDetails final : public Collector {
 public:
  explicit SchemaDetails(const Arguments& arguments) : arguments_(arguments) {}

  Result<> collect(Round& round) override {
    TRY(const auto databases, list_databases(round.connection, arguments_));
    Result<> result;
    const SteadyTime end = real_clock().steady() + telling_time_max;
    for (const std::string& database : databases) {
      const auto connection = round.connect(database);
      const auto done = connection ? read(database, **connection, round, end)
                                   : Result<>(std::unexpected(connection.error()));
      if (!done) result = fail(database + ": " + done.error().message());
    }
    return result;
  }

 private:
  Result<> read(const std::string& database, sql::Connection& connection, Round& round,
                SteadyTime end) {
    TRY(const sql::Rows rows,
        connection.query("SELECT n.nspname, c.relname, c.oid FROM pg_class c "
                         "JOIN pg_namespace n ON n.oid = c.relnamespace "
                         "WHERE c.relkind IN ('r', 'p', 'v', 'm', 'f') AND n.nspname NOT IN "
                         "('pg_catalog', 'information_schema') AND n.nspname NOT LIKE 'pg_toast%' "
                         "AND NOT EXISTS (SELECT 1 FROM pg_depend WHERE objid = c.oid AND "
                         "deptype = 'e') ORDER BY 1, 2"));
    for (size_t row = 0; row < rows.size(); ++row) {
      const auto entry = [&](std::string op) {
        return Entry(std::move(op))
            .add("datname", database)
            .add("schema", rows.text(row, 0))
            .add("table", rows.text(row, 1));
      };
      round.out.push_back(entry("table_detection"));
      const std::string oid(rows.text(row, 2));
      if (real_clock().steady() >= end || !repeats_.admits(database + " " + oid)) continue;
      TRY(const TableSpec spec, read_table(connection, oid));
      round.out.push_back(entry("create_statement").add("table_spec", spec.encoded()));
    }
    return {};
  }

  static Result<TableSpec> read_table(sql::Connection& connection, const std::string& oid);

  const Arguments arguments_;
  RepeatFilter repeats_{repeat_interval};
};

// Parses a PostgreSQL array such as {a,b}.
std::vector<std::string> read_array(std::string_view text) {
  std::vector<std::string> items;
  for (const std::string_view item : split(trim(text, "{}"), ','))
    if (!item.empty() && item != "NULL") items.emplace_back(trim(item, "\""));
  return items;
}

Result<TableSpec> SchemaDetails::read_table(sql::Connection& connection, const std::string& oid) {
  TableSpec spec;
  TRY(const sql::Rows columns,
      connection.query(fmt::format(
          "SELECT a.attname, format_type(a.atttypid, NULL) AS type, a.attnotnull, "
          "a.attidentity <> '' OR coalesce(pg_get_expr(d.adbin, d.adrelid), '') LIKE 'nextval(%' "
          "AS automatic, EXISTS (SELECT 1 FROM pg_index i WHERE i.indrelid = a.attrelid AND "
          "i.indisprimary AND a.attnum = ANY (i.indkey)) AS main, "
          "pg_get_expr(d.adbin, d.adrelid) AS usual FROM pg_attribute a LEFT JOIN pg_attrdef d "
          "ON d.adrelid = a.attrelid AND d.adnum = a.attnum WHERE a.attrelid = {} AND a.attnum > 0 "
          "AND NOT a.attisdropped ORDER BY a.attnum",
          oid)));
  for (size_t row = 0; row < columns.size(); ++row)
    spec.columns.push_back({.name = std::string(columns.text(row, "attname")),
                            .type = std::string(columns.text(row, "type")),
                            .is_not_null = columns.number(row, "attnotnull") == 1.0,
                            .is_automatic = columns.number(row, "automatic") == 1.0,
                            .is_primary = columns.number(row, "main") == 1.0,
                            .default_value = std::string(columns.text(row, "usual"))});
  TRY(const sql::Rows indexes,
      connection.query(fmt::format(
          "SELECT c.relname, am.amname, i.indisunique, array_agg(a.attname ORDER BY p.n) AS names, "
          "bool_or(NOT a.attnotnull) AS nullable, pg_get_expr(i.indexprs, i.indrelid) AS extra "
          "FROM pg_index i JOIN pg_class c ON c.oid = i.indexrelid JOIN pg_am am ON am.oid = "
          "c.relam CROSS JOIN LATERAL unnest(i.indkey) WITH ORDINALITY AS p(number, n) LEFT JOIN "
          "pg_attribute a ON a.attrelid = i.indrelid AND a.attnum = p.number WHERE i.indrelid = {} "
          "GROUP BY c.relname, am.amname, i.indisunique, i.indexprs, i.indrelid ORDER BY c.relname",
          oid)));
  for (size_t row = 0; row < indexes.size(); ++row) {
    IndexSpec index{.name = std::string(indexes.text(row, "relname")),
                    .type = std::string(indexes.text(row, "amname")),
                    .columns = read_array(indexes.text(row, "names")),
                    .is_unique = indexes.number(row, "indisunique") == 1.0,
                    .is_nullable = indexes.number(row, "nullable") == 1.0};
    if (const std::string_view extra = indexes.text(row, "extra"); !extra.empty())
      index.expressions.emplace_back(extra);
    spec.indexes.push_back(std::move(index));
  }
  TRY(const sql::Rows keys,
      connection.query(fmt::format(
          "SELECT k.conname, a.attname AS own, c.relname, b.attname AS theirs FROM pg_constraint k "
          "JOIN pg_class c ON c.oid = k.confrelid CROSS JOIN LATERAL "
          "unnest(k.conkey, k.confkey) AS p(own, theirs) JOIN pg_attribute a ON a.attrelid = "
          "k.conrelid AND a.attnum = p.own JOIN pg_attribute b ON b.attrelid = k.confrelid AND "
          "b.attnum = p.theirs WHERE k.contype = 'f' AND k.conrelid = {} ORDER BY k.conname",
          oid)));
  for (size_t row = 0; row < keys.size(); ++row)
    spec.foreign_keys.push_back({.name = std::string(keys.text(row, "conname")),
                                 .column = std::string(keys.text(row, "own")),
                                 .referenced_table = std::string(keys.text(row, "relname")),
                                 .referenced_column = std::string(keys.text(row, "theirs"))});
  return spec;
}

}  // namespace

std::string quoted_list(const std::vector<std::string>& names) {
  return sql::extend_list("''", names, sql::literal);
}

std::string exclusions(const Arguments& arguments, std::string_view database,
                       std::string_view user) {
  std::string text = fmt::format("AND {} NOT IN ({}) AND {} NOT IN ({})", database,
                                 quoted_list(arguments.exclude_databases), user,
                                 quoted_list(arguments.exclude_users));
  if (arguments.exclude_current_user) text += fmt::format(" AND {} <> current_user", user);
  return text;
}

Result<std::vector<std::string>> list_databases(sql::Connection& connection,
                                                const Arguments& arguments) {
  TRY(const sql::Rows rows,
      connection.query(fmt::format("SELECT datname FROM pg_database WHERE datallowconn AND NOT "
                                   "datistemplate AND has_database_privilege(datname, 'CONNECT') "
                                   "AND datname NOT IN ({}) ORDER BY 1",
                                   quoted_list(arguments.exclude_databases))));
  std::vector<std::string> names;
  for (size_t row = 0; row < rows.size(); ++row) names.emplace_back(rows.text(row, 0));
  return names;
}

std::unique_ptr<Collector> make_health_check(std::string program_version) {
  return std::make_unique<HealthCheck>(std::move(program_version));
}
std::unique_ptr<Collector> make_query_details(const Arguments& arguments) {
  return std::make_unique<QueryDetails>(arguments);
}
std::unique_ptr<Collector> make_schema_details(const Arguments& arguments) {
  return std::make_unique<SchemaDetails>(arguments);
}

}  // namespace alloy::database_observability::postgres
