// The server's setup, statements and tables.
#include <algorithm>
#include <array>

#include <fmt/format.h>

#include "base/contains.h"
#include "components/database_observability/mysql/collectors.h"
#include "components/database_observability/shared/statement_text.h"
#include "components/database_observability/shared/table_spec.h"
#include "components/shared/sql/quoting.h"
#include "text/base64.h"
#include "text/go_strings.h"

namespace alloy::database_observability::mysql {
namespace {

constexpr Duration repeat_interval = 30min;

class HealthCheck final : public Collector {
 public:
  explicit HealthCheck(std::string program_version)
      : program_version_(std::move(program_version)) {}

  Result<> collect(Round& round) override {
    round.tell_health("AlloyVersion", true, program_version_);
    TRY(const sql::Rows grants, round.connection.query("SHOW GRANTS"));
    const std::string missing = missing_grants(grants);
    round.tell_health("RequiredGrantsPresent", missing.empty(),
                      missing.empty() ? "" : "missing grants: " + missing);
    const auto rows = round.connection.query(
        "SELECT 1 FROM performance_schema.events_statements_summary_by_digest LIMIT 1");
    round.tell_health("PerformanceSchemaHasRows", rows && !rows->empty(), "");
    return {};
  }

 private:
  static std::string missing_grants(const sql::Rows& grants) {
    std::string all;
    for (size_t row = 0; row < grants.size(); ++row)
      all += to_upper(grants.text(row, size_t{0})) + "\n";
    std::string missing;
    const auto need = [&](std::string_view name, bool is_there) {
      if (is_there || all.contains("ALL PRIVILEGES ON *.*")) return;
      missing += fmt::format("{}{}", missing.empty() ? "" : ", ", name);
    };
    need("PROCESS", all.contains("PROCESS"));
    need("REPLICATION CLIENT", all.contains("REPLICATION CLIENT"));
    need("SELECT on performance_schema.*",
         all.contains("SELECT") && (all.contains("ON *.*\n") ||
                                    all.contains("PERFORMANCE_SCHEMA") || all.contains("ON *.* ")));
    need("SHOW VIEW", all.contains("SHOW VIEW"));
    return missing;
  }

  const std::string program_version_;
};

class QueryDetails final : public Collector {
 public:
  explicit QueryDetails(const Arguments& arguments) : arguments_(arguments) {}

  Result<> collect(Round& round) override {
    TRY(const sql::Rows rows,
        round.connection.query(fmt::format(
            "SELECT digest AS digest, digest_text AS digest_text, schema_name AS schema_name FROM "
            "performance_schema.events_statements_summary_by_digest WHERE digest IS NOT NULL AND "
            "schema_name IS NOT NULL AND schema_name NOT IN ({}) "
            "ORDER BY sum_timer_wait DESC LIMIT {}",
            excluded_schemas(arguments_), arguments_.query_details.statements_limit)));
    for (size_t row = 0; row < rows.size(); ++row) {
      const std::string_view text = rows.text(row, "digest_text");
      // The server silently truncates long statements, which unbalanced parentheses reveal.
      const bool is_whole = std::ranges::count(text, '(') == std::ranges::count(text, ')');
      round.out.push_back(Entry("query_association")
                              .add("schema", rows.text(row, "schema_name"))
                              .add("parseable", is_whole ? "true" : "false")
                              .add("digest", rows.text(row, "digest"))
                              .add("digest_text", text));
      for (const std::string& table : tables_of(text, Dialect::mysql))
        round.out.push_back(Entry("query_parsed_table_name")
                                .add("schema", rows.text(row, "schema_name"))
                                .add("digest", rows.text(row, "digest"))
                                .add("table", table));
    }
    return {};
  }

 private:
  const Arguments arguments_;
};

class SchemaDetails final : public Collector {
 public:
  explicit SchemaDetails(const Arguments& arguments) : arguments_(arguments) {}

  Result<> collect(Round& round) override {
    TRY(const sql::Rows rows,
        round.connection.query(
            fmt::format("SELECT table_schema AS s, table_name AS t, table_type AS k FROM "
                        "information_schema.tables WHERE table_schema NOT IN ({}) ORDER BY 1, 2",
                        excluded_schemas(arguments_))));
    Result<> result;
    const SteadyTime end = real_clock().steady() + telling_time_max;
    for (size_t row = 0; row < rows.size(); ++row) {
      const std::string schema(rows.text(row, "s"));
      const std::string table(rows.text(row, "t"));
      round.out.push_back(Entry("table_detection").add("schema", schema).add("table", table));
      if (real_clock().steady() >= end || !repeats_.admits(schema + "." + table)) continue;
      const auto done = tell_table(round, schema, table);
      if (!done) result = fail(fmt::format("{}.{}: {}", schema, table, done.error().message()));
    }
    return result;
  }

 private:
  static Result<> tell_table(Round& round, const std::string& schema, const std::string& table);
  static Result<TableSpec> read_table(sql::Connection& connection, const std::string& place);

  const Arguments arguments_;
  RepeatFilter repeats_{repeat_interval};
};

Result<> SchemaDetails::tell_table(Round& round, const std::string& schema,
                                   const std::string& table) {
  TRY(const sql::Rows created,
      round.connection.query(fmt::format("SHOW CREATE TABLE {}.{}", sql::mysql_identifier(schema),
                                         sql::mysql_identifier(table))));
  TRY(const TableSpec spec,
      read_table(round.connection,
                 fmt::format("table_schema = {} AND table_name = {}", sql::mysql_literal(schema),
                             sql::mysql_literal(table))));
  round.out.push_back(
      Entry("create_statement")
          .add("schema", schema)
          .add("table", table)
          .add("create_statement", encode_base64(created.empty() ? "" : created.text(0, size_t{1}),
                                                 Base64Alphabet::standard))
          .add("table_spec", spec.encoded()));
  return {};
}

Result<TableSpec> SchemaDetails::read_table(sql::Connection& connection, const std::string& place) {
  TableSpec spec;
  TRY(const sql::Rows columns,
      connection.query("SELECT column_name AS n, column_type AS t, is_nullable AS nullable, "
                       "column_default AS d, extra AS e, column_key AS k FROM "
                       "information_schema.columns WHERE " +
                       place + " ORDER BY ordinal_position"));
  for (size_t row = 0; row < columns.size(); ++row)
    spec.columns.push_back({.name = std::string(columns.text(row, "n")),
                            .type = std::string(columns.text(row, "t")),
                            .is_not_null = columns.text(row, "nullable") == "NO",
                            .is_automatic = columns.text(row, "e").contains("auto_increment"),
                            .is_primary = columns.text(row, "k") == "PRI",
                            .default_value = std::string(columns.text(row, "d"))});
  TRY(const sql::Rows indexes,
      connection.query("SELECT index_name AS n, index_type AS t, non_unique AS u, column_name AS c,"
                       " nullable AS e FROM information_schema.statistics WHERE " +
                       place + " ORDER BY index_name, seq_in_index"));
  for (size_t row = 0; row < indexes.size(); ++row) {
    const std::string_view name = indexes.text(row, "n");
    if (spec.indexes.empty() || spec.indexes.back().name != name)
      spec.indexes.push_back({.name = std::string(name),
                              .type = std::string(indexes.text(row, "t")),
                              .is_unique = indexes.text(row, "u") == "0"});
    IndexSpec& index = spec.indexes.back();
    index.is_nullable |= indexes.text(row, "e") == "YES";
    if (const std::string_view column = indexes.text(row, "c"); !column.empty())
      index.columns.emplace_back(column);
  }
  TRY(const sql::Rows keys,
      connection.query("SELECT constraint_name AS n, column_name AS c, referenced_table_name AS t, "
                       "referenced_column_name AS r FROM information_schema.key_column_usage WHERE "
                       "referenced_table_name IS NOT NULL AND " +
                       place + " ORDER BY 1, ordinal_position"));
  for (size_t row = 0; row < keys.size(); ++row)
    spec.foreign_keys.push_back({.name = std::string(keys.text(row, "n")),
                                 .column = std::string(keys.text(row, "c")),
                                 .referenced_table = std::string(keys.text(row, "t")),
                                 .referenced_column = std::string(keys.text(row, "r"))});
  return spec;
}

class SetupConsumers final : public Collector {
 public:
  Result<> collect(Round& round) override {
    TRY(rows_, round.connection.query("SELECT name AS name, enabled AS enabled FROM "
                                      "performance_schema.setup_consumers"));
    return {};
  }
  void add_metrics(Metrics& out) const override {
    for (size_t row = 0; row < rows_.size(); ++row)
      out.gauge("database_observability_setup_consumers_enabled",
                "Whether each performance_schema consumer is enabled (1) or disabled (0)",
                {{"consumer_name", rows_.text(row, "name")}},
                rows_.text(row, "enabled") == "YES" ? 1 : 0);
  }

 private:
  sql::Rows rows_;
};

// Turns on what samples of statements and their waits need.
class ConsumerKeeper final : public Collector {
 public:
  Result<> collect(Round& round) override {
    TRY(round.connection.query(
        "UPDATE performance_schema.setup_consumers SET enabled = 'YES' WHERE enabled = 'NO' AND "
        "name IN ('events_statements_cpu', 'events_waits_current', 'events_waits_history')"));
    return {};
  }
};

// Keeps the component's own statements out of the server's records.
class SetupActors final : public Collector {
 public:
  explicit SetupActors(bool may_change) : may_change_(may_change) {}

  Result<> collect(Round& round) override {
    TRY(const sql::Rows own,
        round.connection.query("SELECT SUBSTRING_INDEX(CURRENT_USER(), '@', 1) AS user"));
    const std::string user = sql::mysql_literal(own.empty() ? "" : own.text(0, size_t{0}));
    TRY(const sql::Rows known,
        round.connection.query("SELECT enabled AS enabled, history AS history FROM "
                               "performance_schema.setup_actors WHERE user = " +
                               user));
    if (!may_change_) return {};
    if (known.empty()) {
      TRY(
          round.connection.query("INSERT INTO performance_schema.setup_actors (host, user, role, "
                                 "enabled, history) VALUES ('%', " +
                                 user + ", '%', 'NO', 'NO')"));
    } else if (known.text(0, "enabled") != "NO" || known.text(0, "history") != "NO") {
      TRY(
          round.connection.query("UPDATE performance_schema.setup_actors SET enabled = 'NO', "
                                 "history = 'NO' WHERE user = " +
                                 user));
    }
    return {};
  }

 private:
  const bool may_change_;
};

}  // namespace

std::string excluded_schemas(const Arguments& arguments) {
  return sql::extend_list("'mysql', 'performance_schema', 'sys', 'information_schema'",
                          arguments.exclude_schemas, sql::mysql_literal);
}

std::string milliseconds_text(double picoseconds) {
  return fmt::format("{:.6f}ms", picoseconds / 1e9);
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
std::unique_ptr<Collector> make_setup_consumers() { return std::make_unique<SetupConsumers>(); }
std::unique_ptr<Collector> make_consumer_keeper() { return std::make_unique<ConsumerKeeper>(); }
std::unique_ptr<Collector> make_setup_actors(const Arguments& arguments) {
  return std::make_unique<SetupActors>(arguments.allow_update_performance_schema_settings &&
                                       arguments.setup_actors.auto_update_setup_actors);
}

}  // namespace alloy::database_observability::mysql
