#include "components/database_observability/shared/explain_plan.h"

#include <algorithm>
#include <cmath>

#include <fmt/chrono.h>
#include <fmt/format.h>

#include "base/text.h"
#include "components/database_observability/shared/statement_text.h"
#include "text/base64.h"
#include "text/number_text.h"

namespace alloy::database_observability {
namespace {

// Two decimals, as costs are reported.
double rounded(double value) { return std::round(value * 100) / 100; }

class Writer {
 public:
  void write(const PlanNode& node) {
    out_ += R"({"operation":)";
    append_json_string(out_, node.operation);
    out_ += R"(,"details":{"estimatedRows":)";
    append_json_number(node.rows, out_);
    if (node.cost) {
      out_ += R"(,"estimatedCost":)";
      append_json_number(rounded(*node.cost), out_);
    }
    text("alias", node.alias);
    text("accessType", node.access_type);
    text("keyUsed", node.key);
    text("joinType", node.join_type);
    text("joinAlgorithm", node.join_algorithm);
    text("condition", node.condition);
    list("groupByKeys", node.group_keys);
    list("sortKeys", node.sort_keys);
    out_ += '}';
    if (!node.children.empty()) {
      out_ += R"(,"children":[)";
      for (const PlanNode& child : node.children) {
        if (&child != &node.children.front()) out_ += ',';
        write(child);
      }
      out_ += ']';
    }
    out_ += '}';
  }
  std::string take() { return std::move(out_); }

 private:
  void text(std::string_view name, std::string_view value) {
    if (value.empty()) return;
    out_ += fmt::format(",\"{}\":", name);
    append_json_string(out_, value);
  }
  void list(std::string_view name, const std::vector<std::string>& values) {
    if (values.empty()) return;
    out_ += fmt::format(",\"{}\":[", name);
    for (const std::string& value : values) {
      if (&value != &values.front()) out_ += ',';
      append_json_string(out_, value);
    }
    out_ += ']';
  }

  std::string out_;
};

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
  // Those of one schema follow each other, so one connection at a time is enough.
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
  std::string json = R"({"metadata":{"databaseEngine":)";
  append_json_string(json, engine_.name);
  json += R"(,"databaseVersion":)";
  append_json_string(json, version);
  json += R"(,"queryIdentifier":)";
  append_json_string(json, statement.digest);
  json += fmt::format(
      R"(,"generatedAt":"{:%Y-%m-%dT%H:%M:%SZ}","processingResult":"{}","processingResultReason":)",
      std::chrono::floor<std::chrono::seconds>(real_clock().wall()),
      reason.empty() ? "success" : "skipped");
  append_json_string(json, reason);
  Writer writer;
  writer.write(plan);
  json += R"(},"plan":)" + writer.take() + "}";
  Entry entry("explain_plan_output");
  entry.add("schema", statement.schema)
      .add("digest", statement.digest)
      .add("explain_plan_output", encode_base64(json, Base64Alphabet::standard));
  return entry;
}

}  // namespace alloy::database_observability
