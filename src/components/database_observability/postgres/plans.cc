// Plans of the statements that ran.
#include <algorithm>

#include <fmt/format.h>

#include "components/database_observability/postgres/collectors.h"
#include "components/database_observability/shared/explain_plan.h"
#include "components/database_observability/shared/statement_text.h"
#include "text/json_document.h"

namespace alloy::database_observability::postgres {
namespace {

std::string operation_of(JsonNode plan) {
  std::string name;
  if (const std::string_view mode = plan["Partial Mode"].text(); !mode.empty())
    name += fmt::format("{} ", mode);
  if (const std::string_view strategy = plan["Strategy"].text(); strategy == "Sorted") {
    name += "Group ";
  } else if (!strategy.empty() && strategy != "Plain") {
    name += fmt::format("{} ", strategy);
  }
  if (plan["Parallel Aware"].boolean()) name += "Parallel ";
  return name + std::string(plan["Node Type"].text());
}

PlanNode read_plan(JsonNode plan) {
  PlanNode node{.operation = operation_of(plan), .rows = plan["Plan Rows"].number()};
  double cost = plan["Total Cost"].number();
  for (const JsonNode& child : plan["Plans"].elements()) {
    cost -= child["Total Cost"].number();
    node.children.push_back(read_plan(child));
  }
  node.cost = std::max(cost, 0.0);
  node.join_type = plan["Join Type"].text();
  if (plan["Node Type"].text() == "Hash Join") node.join_algorithm = "hash";
  node.alias = plan["Alias"].text();
  node.key = plan["Index Name"].text();
  node.condition = redact(plan["Filter"].text(), Dialect::postgres);
  for (const std::string_view key : plan["Group Key"].texts()) node.group_keys.emplace_back(key);
  for (const std::string_view key : plan["Sort Key"].texts()) node.sort_keys.emplace_back(key);
  return node;
}

// Formats a version with the patch level 0: both "15.18" and "15.18.7" become "15.18.0".
std::string version_of(std::string_view text) {
  const size_t dot = text.find('.');
  if (dot == text.npos) return fmt::format("{}.0.0", text);
  return fmt::format("{}.0", text.substr(0, text.find('.', dot + 1)));
}

// Returns the number of values that a statement in pg_stat_statements lacks: the highest n of its
// $n.
size_t parameter_count(std::string_view statement) {
  size_t count = 0;
  for (const Token& token : read_tokens(statement, Dialect::postgres)) {
    if (!token.source.starts_with('$')) continue;
    const auto number = sql::read_number(token.source.substr(1));
    if (number && *number < 1000) count = std::max(count, static_cast<size_t>(*number));
  }
  return count;
}

class ExplainPlans final : public Collector {
 public:
  explicit ExplainPlans(const Arguments& arguments)
      : arguments_(arguments),
        plans_({.name = "PostgreSQL",
                .lasting_problems = {"permission denied", "pg_hba.conf rejects connection",
                                     "syntax error", "cannot insert multiple commands"},
                .dialect = Dialect::postgres},
               arguments_.explain_plans.per_collect_ratio) {}

  Result<> collect(Round& round) override {
    if (plans_.is_done()) {
      TRY(find(round));
    }
    SchemaConnection connection;
    plans_.tell(round, version_of(round.server.version),
                [&](const PlanTeller::Statement& statement) -> Result<PlanNode> {
                  TRY(sql::Connection* const open, connection.to(statement.schema, round));
                  return explain(*open, statement.text);
                });
    return {};
  }
  void add_metrics(Metrics& out) const override { plans_.add_metrics(out); }

 private:
  Result<> find(Round& round) {
    TRY(const sql::Rows rows,
        round.connection.query(fmt::format(
            "SELECT d.datname, s.queryid, s.query, s.calls FROM pg_stat_statements s "
            "JOIN pg_database d ON d.oid = s.dbid AND d.datallowconn AND NOT d.datistemplate "
            "WHERE s.queryid IS NOT NULL AND s.query IS NOT NULL {}",
            exclusions(arguments_, "d.datname", "pg_get_userbyid(s.userid)"))));
    std::vector<PlanTeller::Statement> statements;
    std::map<std::string, std::string> calls;
    for (size_t row = 0; row < rows.size(); ++row) {
      PlanTeller::Statement statement{.schema = std::string(rows.text(row, "datname")),
                                      .digest = std::string(rows.text(row, "queryid")),
                                      .text = std::string(rows.text(row, "query"))};
      const std::string key = statement.schema + " " + statement.digest;
      const std::string count(rows.text(row, "calls"));
      const auto known = calls_.find(key);
      if (known == calls_.end() || known->second != count)
        statements.push_back(std::move(statement));
      calls.emplace(key, count);
    }
    calls_ = std::move(calls);
    plans_.add(std::move(statements));
    return {};
  }
  static Result<PlanNode> explain(sql::Connection& connection, const std::string& query);

  const Arguments arguments_;
  // Call counts by database and statement; a change means that it ran again.
  std::map<std::string, std::string> calls_;
  PlanTeller plans_;
};

// Any user of the database has written the statement, and planning it may call that user's
// functions. So it is sent as a single statement, in a transaction that can't write.
Result<PlanNode> ExplainPlans::explain(sql::Connection& connection, const std::string& query) {
  std::string nulls;
  for (size_t left = parameter_count(query); left > 0; --left)
    nulls += nulls.empty() ? "(NULL" : ", NULL";
  if (!nulls.empty()) nulls += ')';
  // A generic plan is forced, so that the server doesn't take the NULLs for real values.
  TRY(connection.query("BEGIN READ ONLY; SET LOCAL plan_cache_mode = force_generic_plan"));
  auto rows = connection.query_one("PREPARE alloy_explained AS " + query);
  const bool is_prepared = rows.has_value();
  if (is_prepared)
    rows = connection.query_one("EXPLAIN (FORMAT JSON) EXECUTE alloy_explained" + nulls);
  Result<sql::Rows> ended = connection.query_one("ROLLBACK");
  if (ended && is_prepared) ended = connection.query_one("DEALLOCATE alloy_explained");
  if (!rows) return std::unexpected(rows.error());
  if (!ended) return std::unexpected(ended.error());
  if (rows->empty()) return fail("the server gives no plan");
  TRY(const JsonDocument document, JsonDocument::parse(rows->text(0, size_t{0})));
  const auto plans = document.root().elements();
  if (plans.empty()) return fail("the server gives no plan");
  return read_plan(plans.front()["Plan"]);
}

}  // namespace

std::unique_ptr<Collector> make_explain_plans(const Arguments& arguments) {
  return std::make_unique<ExplainPlans>(arguments);
}

}  // namespace alloy::database_observability::postgres
