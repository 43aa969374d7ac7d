// The plan of a statement in one form for all databases.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "components/database_observability/shared/collector.h"
#include "components/database_observability/shared/statement_text.h"

namespace alloy::database_observability {

struct PlanNode {
  std::string operation;
  double rows = 0;
  std::optional<double> cost;  // The cost of this step alone.
  std::vector<std::string> group_keys;
  std::vector<std::string> sort_keys;
  std::string join_type;
  std::string join_algorithm;
  std::string alias;
  std::string access_type;
  std::string key;  // The table index that the step uses.
  std::string condition;
  std::vector<PlanNode> children;
};

// A connection to one schema at a time: a server may have more of them than free connections.
class SchemaConnection {
 public:
  Result<sql::Connection*> to(const std::string& schema, const Round& round);

 private:
  std::string schema_;
  std::unique_ptr<sql::Connection> connection_;
};

// Reports the plans of statements as explain_plan_output entries, some of them in each round.
class PlanTeller {
 public:
  struct Statement {
    std::string schema;
    std::string digest;
    std::string text;
  };
  struct Engine {
    std::string_view name;  // For example "PostgreSQL".
    // After these errors, the entry reports the statement as not explained. Others may be
    // temporary.
    std::vector<std::string_view> lasting_problems;
    Dialect dialect = Dialect::mysql;
  };

  // part: the share of the statements that is explained in a round.
  PlanTeller(Engine engine, double part) : engine_(std::move(engine)), part_(part) {}

  bool is_done() const { return due_.empty(); }
  // Queues the statements, except those whose plans were reported recently.
  void add(std::vector<Statement> statements);
  void tell(Round& round, const std::string& version,
            const std::function<Result<PlanNode>(const Statement&)>& explain);
  // Adds how many statements have no plan, by reason.
  void add_metrics(Metrics& out) const;

 private:
  Entry entry(const Statement& statement, const std::string& version, std::string_view reason,
              const PlanNode& plan) const;

  const Engine engine_;
  const double part_;
  std::vector<Statement> due_;
  size_t batch_ = 0;
  RepeatFilter repeats_{30min};
  std::map<std::string_view, uint64_t> missing_;  // The key is the reason.
};

}  // namespace alloy::database_observability
