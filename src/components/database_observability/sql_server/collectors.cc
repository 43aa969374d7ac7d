#include "components/database_observability/sql_server/collectors.h"

#include <fmt/format.h>

#include "components/database_observability/shared/statement_text.h"
#include "components/database_observability/shared/table_spec.h"
#include "components/shared/sql/quoting.h"

namespace alloy::database_observability::sql_server {
namespace {

constexpr Duration repeat_interval = 30min;

std::string quoted_list(std::string list, const std::vector<std::string>& names) {
  return sql::extend_list(std::move(list), names,
                          [](std::string_view name) { return "N" + sql::literal(name); });
}

// Calls `read` for each database that isn't excluded. An error in one doesn't affect the others.
Result<> each_database(const Arguments& arguments, bool with_query_store, Round& round,
                       const std::function<Result<>(const std::string&, sql::Connection&)>& read) {
  TRY(const sql::Rows rows,
      round.connection.query(fmt::format(
          "SELECT name FROM sys.databases WHERE state = 0 AND HAS_DBACCESS(name) = 1 {} AND name "
          "NOT IN ({}) ORDER BY name",
          with_query_store ? "AND is_query_store_on = 1" : "",
          quoted_list("N'master', N'model', N'msdb', N'tempdb'", arguments.exclude_databases))));
  Result<> result;
  for (size_t row = 0; row < rows.size(); ++row) {
    const std::string name(rows.text(row, "name"));
    const auto connection = round.connect(name);
    const auto done =
        connection ? read(name, **connection) : Result<>(std::unexpected(connection.error()));
    if (!done) result = fail(name + ": " + done.error().message());
  }
  return result;
}

class SchemaDetails final : public Collector {
 public:
  explicit SchemaDetails(const Arguments& arguments) : arguments_(arguments) {}

  Result<> collect(Round& round) override {
    end_ = real_clock().steady() + telling_time_max;
    return each_database(arguments_, false, round,
                         [&](const std::string& database, sql::Connection& connection) {
                           return read(database, connection, round.out);
                         });
  }

 private:
  Result<> read(const std::string& database, sql::Connection& connection, std::vector<Entry>& out);
  static Result<TableSpec> read_table(sql::Connection& connection, const std::string& id);

  const Arguments arguments_;
  SteadyTime end_;  // The deadline for reading tables in this round.
  RepeatFilter repeats_{repeat_interval};
};

Result<> SchemaDetails::read(const std::string& database, sql::Connection& connection,
                             std::vector<Entry>& out) {
  TRY(const sql::Rows rows,
      connection.query(fmt::format(
          "SELECT s.name AS s, o.name AS t, o.object_id AS id FROM sys.objects o JOIN sys.schemas "
          "s ON s.schema_id = o.schema_id WHERE o.type IN ('U', 'V') AND o.is_ms_shipped = 0 AND "
          "s.name NOT IN ({}) ORDER BY 1, 2",
          quoted_list("N'sys', N'information_schema'", arguments_.exclude_schemas))));
  for (size_t row = 0; row < rows.size(); ++row) {
    const auto entry = [&](std::string op) {
      return Entry(std::move(op))
          .add("database", database)
          .add("schema", rows.text(row, "s"))
          .add("table", rows.text(row, "t"));
    };
    out.push_back(entry("table_detection"));
    const std::string id(rows.text(row, "id"));
    if (real_clock().steady() >= end_ || !repeats_.admits(database + " " + id)) continue;
    TRY(const TableSpec spec, read_table(connection, id));
    out.push_back(entry("create_statement").add("table_spec", spec.encoded()));
  }
  return {};
}

Result<TableSpec> SchemaDetails::read_table(sql::Connection& connection, const std::string& id) {
  TableSpec spec;
  TRY(const sql::Rows columns,
      connection.query(
          "SELECT c.name AS n, TYPE_NAME(c.user_type_id) AS t, c.is_nullable AS nullable, "
          "c.is_identity AS automatic, OBJECT_DEFINITION(c.default_object_id) AS d, "
          "CASE WHEN EXISTS (SELECT 1 FROM sys.index_columns k JOIN sys.indexes i ON i.object_id = "
          "k.object_id AND i.index_id = k.index_id WHERE i.is_primary_key = 1 AND k.object_id = "
          "c.object_id AND k.column_id = c.column_id) THEN 1 ELSE 0 END AS main "
          "FROM sys.columns c WHERE c.object_id = " +
          id + " ORDER BY c.column_id"));
  for (size_t row = 0; row < columns.size(); ++row)
    spec.columns.push_back({.name = std::string(columns.text(row, "n")),
                            .type = std::string(columns.text(row, "t")),
                            .is_not_null = columns.text(row, "nullable") == "0",
                            .is_automatic = columns.text(row, "automatic") == "1",
                            .is_primary = columns.text(row, "main") == "1",
                            .default_value = std::string(columns.text(row, "d"))});
  TRY(const sql::Rows indexes,
      connection.query(
          "SELECT i.name AS n, i.type_desc AS t, i.is_unique AS u, c.name AS c, c.is_nullable AS e "
          "FROM sys.indexes i JOIN sys.index_columns k ON k.object_id = i.object_id AND k.index_id "
          "= i.index_id JOIN sys.columns c ON c.object_id = k.object_id AND c.column_id = "
          "k.column_id WHERE i.name IS NOT NULL AND i.object_id = " +
          id + " ORDER BY i.name, k.key_ordinal"));
  for (size_t row = 0; row < indexes.size(); ++row) {
    const std::string_view name = indexes.text(row, "n");
    if (spec.indexes.empty() || spec.indexes.back().name != name)
      spec.indexes.push_back({.name = std::string(name),
                              .type = std::string(indexes.text(row, "t")),
                              .is_unique = indexes.text(row, "u") == "1"});
    spec.indexes.back().columns.emplace_back(indexes.text(row, "c"));
    spec.indexes.back().is_nullable |= indexes.text(row, "e") == "1";
  }
  TRY(const sql::Rows keys,
      connection.query(
          "SELECT f.name AS n, COL_NAME(k.parent_object_id, k.parent_column_id) AS c, "
          "OBJECT_NAME(k.referenced_object_id) AS t, COL_NAME(k.referenced_object_id, "
          "k.referenced_column_id) AS r FROM sys.foreign_keys f JOIN sys.foreign_key_columns k ON "
          "k.constraint_object_id = f.object_id WHERE f.parent_object_id = " +
          id + " ORDER BY f.name"));
  for (size_t row = 0; row < keys.size(); ++row)
    spec.foreign_keys.push_back({.name = std::string(keys.text(row, "n")),
                                 .column = std::string(keys.text(row, "c")),
                                 .referenced_table = std::string(keys.text(row, "t")),
                                 .referenced_column = std::string(keys.text(row, "r"))});
  return spec;
}

// The Query Store counts per interval and drops old data. Its totals are accumulated here, so that
// the counters only rise.
class QueryMetrics final : public Collector {
 public:
  explicit QueryMetrics(const Arguments& arguments) : arguments_(arguments) {}

  Result<> collect(Round& round) override {
    now_ = real_clock().steady();
    TRY(each_database(arguments_, true, round,
                      [&](const std::string& database, sql::Connection& connection) {
                        return read(database, connection);
                      }));
    // Queries that are made on the fly bring ever new hashes.
    const Duration lifetime = std::max<Duration>(arguments_.query_metrics.statements_lookback, 1h);
    std::erase_if(queries_,
                  [&](const auto& each) { return now_ - each.second.listed_at > lifetime; });
    return {};
  }
  void add_metrics(Metrics& out) const override {
    for (const auto& [key, query] : queries_) {
      const Sum& sum = query.sum;
      const LabelView labels[] = {{"database", key.first}, {"query_hash", key.second}};
      const auto add = [&](std::string_view name, std::string_view help, double value) {
        out.add(MetricKind::counter, fmt::format("database_observability_query_{}_total", name),
                help, labels, value);
      };
      add("executions", "The count of query executions by query_hash.", sum.executions);
      add("errors", "The count of failed query executions by query_hash.", sum.errors);
      add("duration_seconds", "The total query execution duration in seconds by query_hash.",
          sum.seconds);
    }
  }

 private:
  struct Sum {
    double executions = 0;
    double errors = 0;
    double seconds = 0;
  };
  struct Query {
    Sum seen;  // The totals that the server reported last.
    Sum sum;
    SteadyTime listed_at;
  };
  using Key = std::pair<std::string, std::string>;  // The database and the query's hash.

  Result<> read(const std::string& database, sql::Connection& connection) {
    const auto lookback = std::chrono::duration_cast<std::chrono::seconds>(
        arguments_.query_metrics.statements_lookback);
    TRY(const sql::Rows rows,
        connection.query(fmt::format(
            "SELECT TOP {} CONVERT(varchar(18), q.query_hash, 1) AS hash, "
            "SUM(s.count_executions) AS executions, SUM(CASE WHEN s.execution_type <> 0 THEN "
            "s.count_executions ELSE 0 END) AS errors, SUM(s.avg_duration * s.count_executions) / "
            "1e6 AS seconds FROM sys.query_store_runtime_stats s JOIN sys.query_store_plan p ON "
            "p.plan_id = s.plan_id JOIN sys.query_store_query q ON q.query_id = p.query_id "
            "GROUP BY q.query_hash HAVING MAX(s.last_execution_time) > DATEADD(second, -{}, "
            "SYSDATETIMEOFFSET()) ORDER BY 4 DESC",
            arguments_.query_metrics.statements_limit, lookback.count())));
    for (size_t row = 0; row < rows.size(); ++row) {
      const Key key = {database, std::string(rows.text(row, "hash"))};
      const Sum now = {.executions = rows.number(row, "executions").value_or(0),
                       .errors = rows.number(row, "errors").value_or(0),
                       .seconds = rows.number(row, "seconds").value_or(0)};
      Query& query = queries_[key];
      query.listed_at = now_;
      const Sum before = std::exchange(query.seen, now);
      Sum& sum = query.sum;
      // A lower count means that the Query Store has dropped data, which is treated as a counter
      // reset.
      const bool has_forgotten = now.executions < before.executions;
      sum.executions += now.executions - (has_forgotten ? 0 : before.executions);
      sum.errors += std::max(now.errors - (has_forgotten ? 0 : before.errors), 0.0);
      sum.seconds += std::max(now.seconds - (has_forgotten ? 0 : before.seconds), 0.0);
    }
    return {};
  }

  const Arguments arguments_;
  std::map<Key, Query> queries_;
  SteadyTime now_;  // The start time of the current collection.
};

class QueryDetails final : public Collector {
 public:
  explicit QueryDetails(const Arguments& arguments) : arguments_(arguments) {}

  Result<> collect(Round& round) override {
    return each_database(arguments_, true, round,
                         [&](const std::string& database, sql::Connection& connection) {
                           return read(database, connection, round.out);
                         });
  }

 private:
  Result<> read(const std::string& database, sql::Connection& connection, std::vector<Entry>& out) {
    TRY(const sql::Rows rows,
        connection.query(fmt::format(
            "SELECT TOP {} CONVERT(varchar(18), q.query_hash, 1) AS hash, MAX(t.query_sql_text) AS "
            "text FROM sys.query_store_query q JOIN sys.query_store_query_text t ON "
            "t.query_text_id = q.query_text_id GROUP BY q.query_hash "
            "ORDER BY MAX(q.last_execution_time) DESC",
            arguments_.query_metrics.statements_limit)));
    for (size_t row = 0; row < rows.size(); ++row) {
      const std::string hash(rows.text(row, "hash"));
      if (!repeats_.admits(database + " " + hash)) continue;
      const std::string text = redact(rows.text(row, "text"), Dialect::sql_server);
      out.push_back(Entry("query_association")
                        .add("database", database)
                        .add("query_hash", hash)
                        .add_escaped("querytext", text));
      for (const std::string& table : tables_of(text, Dialect::sql_server))
        out.push_back(Entry("query_parsed_table_name")
                          .add("database", database)
                          .add("query_hash", hash)
                          .add("table", table));
    }
    return {};
  }

  const Arguments arguments_;
  RepeatFilter repeats_{repeat_interval};
};

}  // namespace

std::unique_ptr<Collector> make_schema_details(const Arguments& arguments) {
  return std::make_unique<SchemaDetails>(arguments);
}
std::unique_ptr<Collector> make_query_metrics(const Arguments& arguments) {
  return std::make_unique<QueryMetrics>(arguments);
}
std::unique_ptr<Collector> make_query_details(const Arguments& arguments) {
  return std::make_unique<QueryDetails>(arguments);
}

}  // namespace alloy::database_observability::sql_server
