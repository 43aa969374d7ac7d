// Plans of the statements that ran.
#include <fmt/format.h>

#include "components/database_observability/mysql/collectors.h"
#include "components/database_observability/shared/explain_plan.h"
#include "components/database_observability/shared/statement_text.h"
#include "components/shared/sql/quoting.h"
#include "text/go_strings.h"
#include "text/json_document.h"
#include "text/number_text.h"

namespace alloy::database_observability::mysql {
namespace {

constexpr std::string_view unknown_plan = "unknown form of a plan";
// Each join makes the tree one level deeper. MySQL joins at most 61 tables in one block.
constexpr size_t joins_max = 1000;

Result<PlanNode> read_block(JsonNode block, size_t& joins);

PlanNode wrap(std::string operation, PlanNode inner) {
  PlanNode node{.operation = std::move(operation)};
  node.children.push_back(std::move(inner));
  return node;
}

Result<PlanNode> read_table(JsonNode table, size_t& joins) {
  if (!table["table_name"] || !table["access_type"]) return fail(std::string(unknown_plan));
  PlanNode node{.operation = "Table Scan",
                .rows = static_cast<double>(table["rows_produced_per_join"].integer()),
                .cost = parse_double(table["cost_info"]["prefix_cost"].text()),
                .alias = std::string(table["table_name"].text()),
                .access_type = to_lower(table["access_type"].text()),
                .key = std::string(table["key"].text()),
                .condition = normalize_condition(table["attached_condition"].text())};
  if (table["using_join_buffer"].text() == "hash join") node.join_algorithm = "hash";
  if (const JsonNode source = table["materialized_from_subquery"]) {
    if (!source["query_block"]) return fail(std::string(unknown_plan));
    TRY(PlanNode inner, read_block(source["query_block"], joins));
    node.children.push_back(wrap("Materialized Subquery", std::move(inner)));
  }
  for (const JsonNode& part : table["attached_subqueries"].elements())
    if (auto inner = read_block(part["query_block"], joins); inner && part["query_block"])
      node.children.push_back(wrap("Attached Subquery", *std::move(inner)));
  return node;
}

// Each join has what was joined before as its first child.
PlanNode read_joins(JsonNode tables, size_t& joins) {
  std::optional<PlanNode> joined;
  for (const JsonNode& part : tables.elements()) {
    if (!part["table"]) continue;
    auto table = read_table(part["table"], joins);
    if (!table) continue;
    if (!joined) {
      joined = *std::move(table);
      continue;
    }
    if (++joins > joins_max) break;
    const bool is_hash = !table->join_algorithm.empty();
    PlanNode join{.operation = is_hash ? "Hash Join" : "Nested Loop Join",
                  .join_algorithm = is_hash ? "hash" : "nested_loop"};
    table->join_algorithm.clear();
    join.children.push_back(*std::move(joined));
    join.children.push_back(*std::move(table));
    joined = std::move(join);
  }
  if (joined && joined->operation.ends_with("Join")) return *std::move(joined);
  PlanNode node{.operation = "Nested Loop Join", .join_algorithm = "nested_loop"};
  if (joined) node.children.push_back(*std::move(joined));
  return node;
}

Result<PlanNode> read_block(JsonNode block, size_t& joins) {
  if (const JsonNode table = block["table"]) return read_table(table, joins);
  if (const JsonNode tables = block["nested_loop"]) return read_joins(tables, joins);
  constexpr std::array<std::pair<std::string_view, std::string_view>, 3> operations = {
      {{"grouping_operation", "Grouping Operation"},
       {"ordering_operation", "Ordering Operation"},
       {"duplicates_removal", "Duplicates Removal"}}};
  for (const auto& [key, name] : operations) {
    if (!block[key]) continue;
    TRY(PlanNode inner, read_block(block[key], joins));
    return wrap(std::string(name), std::move(inner));
  }
  if (const JsonNode united = block["union_result"]) {
    PlanNode node{.operation = "Union"};
    for (const JsonNode& part : united["query_specifications"].elements())
      if (auto inner = read_block(part["query_block"], joins); inner && part["query_block"])
        node.children.push_back(*std::move(inner));
    return node;
  }
  return PlanNode{.operation = "Unknown"};
}

class ExplainPlans final : public Collector {
 public:
  explicit ExplainPlans(const Arguments& arguments)
      : arguments_(arguments),
        since_(fmt::format("NOW() - INTERVAL {} SECOND",
                           std::chrono::duration_cast<std::chrono::seconds>(
                               arguments_.explain_plans.initial_lookback)
                               .count())),
        plans_({.name = "MySQL", .lasting_problems = {"Error 1044", unknown_plan}},
               arguments_.explain_plans.per_collect_ratio) {}

  Result<> collect(Round& round) override {
    if (plans_.is_done()) {
      TRY(const sql::Rows rows,
          round.connection.query(fmt::format(
              "SELECT schema_name AS s, digest AS d, query_sample_text AS q, last_seen AS seen "
              "FROM performance_schema.events_statements_summary_by_digest WHERE digest IS NOT "
              "NULL AND query_sample_text IS NOT NULL AND schema_name NOT IN ({}) AND "
              "last_seen > {} ORDER BY last_seen",
              excluded_schemas(arguments_), since_)));
      std::vector<PlanTeller::Statement> statements;
      for (size_t row = 0; row < rows.size(); ++row)
        statements.push_back({.schema = std::string(rows.text(row, "s")),
                              .digest = std::string(rows.text(row, "d")),
                              .text = std::string(rows.text(row, "q"))});
      if (!rows.empty()) since_ = sql::mysql_literal(rows.text(rows.size() - 1, "seen"));
      plans_.add(std::move(statements));
    }
    SchemaConnection connection;
    plans_.tell(round, round.server.version,
                [&](const PlanTeller::Statement& statement) -> Result<PlanNode> {
                  TRY(sql::Connection* const open, connection.to(statement.schema, round));
                  return explain(*open, statement);
                });
    return {};
  }
  void add_metrics(Metrics& out) const override { plans_.add_metrics(out); }

 private:
  static Result<PlanNode> explain(sql::Connection& connection,
                                  const PlanTeller::Statement& statement) {
    // Since 8.3 there is a second format, which later became the default. Older servers refuse
    // the variable, which does no harm.
    std::ignore = connection.query("SET SESSION explain_json_format_version = 1");
    TRY(const sql::Rows rows, connection.query_one("EXPLAIN FORMAT=JSON " + statement.text));
    if (rows.empty()) return fail(std::string(unknown_plan));
    TRY(const JsonDocument document, JsonDocument::parse(rows.text(0, size_t{0})));
    const JsonNode block = document.root()["query_block"];
    if (!block) return fail(std::string(unknown_plan));
    if (block["message"].text().contains("no matching row in const table")) return fail("no row");
    size_t joins = 0;
    auto plan = read_block(block, joins);
    return joins > joins_max ? fail(std::string(unknown_plan)) : std::move(plan);
  }

  const Arguments arguments_;
  std::string since_;  // Statements that ran after this time are new.
  PlanTeller plans_;
};

}  // namespace

std::unique_ptr<Collector> make_explain_plans(const Arguments& arguments) {
  return std::make_unique<ExplainPlans>(arguments);
}

}  // namespace alloy::database_observability::mysql
