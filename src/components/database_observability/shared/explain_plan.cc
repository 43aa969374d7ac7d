#include "components/database_observability/shared/explain_plan.h"

#include <algorithm>
#include <cmath>

#include <fmt/chrono.h>
#include <fmt/format.h>

#include "components/database_observability/shared/statement_text.h"
#include "text/base64.h"
#include "text/json/json_builder.h"
#include "text/number_text.h"

namespace alloy::database_observability {
namespace {

// Two decimals, as costs are reported.
double rounded(double value) { return std::round(value * 100) / 100; }

std::string json_number(double value) {
  std::string json;
  append_json_number(value, json);
  return json;
}

JsonObject object_of(const PlanNode& node) {
  JsonObject details;
  details.raw("estimatedRows", json_number(node.rows));
  if (node.cost) details.raw("estimatedCost", json_number(rounded(*node.cost)));
  details.optional_text("alias", node.alias)
      .optional_text("accessType", node.access_type)
      .optional_text("keyUsed", node.key)
      .optional_text("joinType", node.join_type)
      .optional_text("joinAlgorithm", node.join_algorithm)
      .optional_text("condition", node.condition);
  if (!node.group_keys.empty()) details.texts("groupByKeys", node.group_keys);
  if (!node.sort_keys.empty()) details.texts("sortKeys", node.sort_keys);
  JsonList children;
  for (const PlanNode& child : node.children) children.raw(object_of(child).json());
  JsonObject out;
  out.text("operation", node.operation).object("details", details);
  if (!children.empty()) out.list("children", children);
  return out;
}

}  // namespace

Result<sql::Connection*> SchemaConnection::to(const std::string& schema, const Round& round) {
  if (!connection_ || schema_ != schema) {
    connection_.reset();
    TRY(connection_, round.connect(schema));
    schema_ = schema;
  }
  return connection_.get();
}

void PlanTeller::add(std::vector<Statement> statements) {
  for (Statement& statement : statements)
    if (repeats_.admits(statement.schema + " " + statement.digest))
      due_.push_back(std::move(statement));
  // Statements are grouped by schema, so that one connection at a time is enough.
  std::ranges::sort(due_, {}, &Statement::schema);
  batch_ = static_cast<size_t>(
      std::ceil(static_cast<double>(due_.size()) * std::clamp(part_, 0.0, 1.0)));
}

void PlanTeller::tell(Round& round, const std::string& version,
                      const std::function<Result<PlanNode>(const Statement&)>& explain) {
  const SteadyTime end = real_clock().steady() + telling_time_max;
  for (size_t i = 0; i < batch_ && !due_.empty() && real_clock().steady() < end; ++i) {
    const Statement statement = std::move(due_.back());
    due_.pop_back();
    const auto skip = [&](std::string_view reason) {
      ++missing_[reason];
      round.out.push_back(entry(statement, version, reason, {}));
    };
    if (statement.text.ends_with("...")) {
      skip("query is truncated");
    } else if (has_reserved_word(statement.text, engine_.dialect)) {
      skip("query contains reserved word");
    } else if (const auto plan = explain(statement)) {
      round.out.push_back(entry(statement, version, "", *plan));
    } else if (std::ranges::any_of(engine_.lasting_problems, [&](std::string_view problem) {
                 return plan.error().message().contains(problem);
               })) {
      skip("query denylisted");
    } else {
      ++missing_[plan.error().kind() == ErrorKind::timeout ? "timeout" : "query failed"];
    }
  }
}

void PlanTeller::add_metrics(Metrics& out) const {
  for (const auto& [reason, count] : missing_)
    out.counter("database_observability_explain_plans_missing_total",
                "Number of statements whose plan could not be told, by reason.",
                {{"reason", reason}}, static_cast<double>(count));
}

Entry PlanTeller::entry(const Statement& statement, const std::string& version,
                        std::string_view reason, const PlanNode& plan) const {
  const auto now = std::chrono::floor<std::chrono::seconds>(real_clock().wall());
  JsonObject metadata;
  metadata.text("databaseEngine", engine_.name)
      .text("databaseVersion", version)
      .text("queryIdentifier", statement.digest)
      .text("generatedAt", fmt::format("{:%Y-%m-%dT%H:%M:%SZ}", now))
      .text("processingResult", reason.empty() ? "success" : "skipped")
      .text("processingResultReason", reason);
  const std::string json =
      JsonObject().object("metadata", metadata).object("plan", object_of(plan)).json();
  Entry entry("explain_plan_output");
  entry.add("schema", statement.schema)
      .add("digest", statement.digest)
      .add("explain_plan_output", encode_base64(json, Base64Alphabet::standard));
  return entry;
}

}  // namespace alloy::database_observability
