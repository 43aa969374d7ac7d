#include <doctest/doctest.h>

#include "components/database_observability/mysql/collectors.h"
#include "components/database_observability/shared/explain_plan.h"
#include "components/shared/sql/quoting.h"
#include "components/shared/testing/exporter_harness.h"

namespace alloy {

extern const ComponentType database_observability_mysql;

namespace {

TEST_CASE("database_observability.mysql writes schemas into statements as texts") {
  using namespace database_observability::mysql;
  CHECK(sql::mysql_literal("it's \\ here") == "'it\\'s \\\\ here'");
  Arguments arguments;
  arguments.exclude_schemas = {"a'b"};
  CHECK(excluded_schemas(arguments).ends_with(", 'a\\'b'"));
  CHECK(milliseconds_text(157'675'000) == "0.157675ms");
}

// Answers questions by a word of them, and remembers what was asked last with each word.
class Server final : public sql::Connection {
 public:
  explicit Server(std::map<std::string, sql::Rows> answers) : answers_(std::move(answers)) {}
  Result<sql::Rows> query(const std::string& statement) override {
    for (const auto& [word, rows] : answers_) {
      if (!statement.contains(word)) continue;
      asked[word] = statement;
      return rows;
    }
    return sql::Rows();
  }
  void set_limits(sql::Limits) override {}

  std::map<std::string, std::string> asked;

 private:
  const std::map<std::string, sql::Rows> answers_;
};

TEST_CASE("database_observability.mysql knows to the picosecond which statement was the last") {
  using namespace database_observability;
  const auto asked_after = [](const std::string& timer_end) {
    Server server(
        {{"Uptime", {{"now", "uptime"}, {"1798000000.5", "9008"}}},
         {"SELECT s.*", {{"TIMER_START", "TIMER_END"}, {"9007000000000000", timer_end}}}});
    const auto samples = database_observability::mysql::make_query_samples({});
    std::vector<Entry> entries;
    const database_observability::Server identity;
    Round round{.connection = server, .server = identity, .connect = {}, .out = entries};
    REQUIRE(samples->collect(round));
    CHECK(entries.empty());  // From before the first look.
    REQUIRE(samples->collect(round));
    REQUIRE(entries.size() == 1);
    CHECK(entries[0].time() == WallTime(1797999999500ms));
    return server.asked["SELECT s.*"];
  };
  // 2^53 + 1 isn't a double.
  const std::string usual = asked_after("9007199254740993");
  CAPTURE(usual);
  CHECK(usual.contains("(s.timer_end > 9007199254740993 AND s.timer_end <= 9232379236109516800)"));
  // Soon the timer begins anew.
  const std::string late = asked_after("18446744073709551615");
  CAPTURE(late);
  CHECK(
      late.contains("(s.timer_end > 18446744073709551615 OR s.timer_end <= 9223372036854775806)"));
}

TEST_CASE("database_observability tells the plans of many schemas with one connection at a time") {
  using namespace database_observability;
  struct Counted final : sql::Connection {
    explicit Counted(int* open) : open(open) { ++*open; }
    ~Counted() override { --*open; }
    Result<sql::Rows> query(const std::string&) override { return sql::Rows(); }
    void set_limits(sql::Limits) override {}
    int* open;
  };
  int open = 0;
  int connects = 0;
  Server server({});
  std::vector<Entry> entries;
  const database_observability::Server identity;
  const Round round{.connection = server,
                    .server = identity,
                    .connect = [&](const std::string&) -> Result<std::unique_ptr<sql::Connection>> {
                      CHECK(open == 0);
                      ++connects;
                      return std::make_unique<Counted>(&open);
                    },
                    .out = entries};
  SchemaConnection connection;
  for (const char* schema : {"a", "a", "b", "c"}) REQUIRE(connection.to(schema, round));
  CHECK(connects == 3);
  CHECK(open == 1);
}

TEST_CASE("database_observability.mysql refuses a plan with countless joins") {
  using namespace database_observability;
  std::string plan = R"({"query_block":{"nested_loop":[)";
  for (int i = 0; i < 2000; ++i) plan += R"({"table":{"table_name":"t","access_type":"ALL"}},)";
  const std::map<std::string, sql::Rows> answers = {
      {"query_sample_text", {{"s", "d", "q", "seen"}, {"a", "1", "SELECT 1", "0"}}},
      {"EXPLAIN", {{"EXPLAIN"}, {plan + "{}]}}"}}}};
  Server server(answers);
  std::vector<Entry> entries;
  const database_observability::Server identity;
  const auto connect = [&](const std::string&) -> Result<std::unique_ptr<sql::Connection>> {
    return std::make_unique<Server>(answers);
  };
  Round round{.connection = server, .server = identity, .connect = connect, .out = entries};
  const auto plans = database_observability::mysql::make_explain_plans({});
  REQUIRE(plans->collect(round));
  Metrics metrics;
  plans->add_metrics(metrics);
  CHECK(metrics.write().contains("{reason=\"query denylisted\"} 1\n"));
}

TEST_CASE("database_observability counts statements without a plan by reason") {
  using namespace database_observability;
  PlanTeller plans({.name = "MySQL", .lasting_problems = {}}, 1);
  plans.add({{.schema = "a", .digest = "1", .text = "SELECT x FROM ..."},
             {.schema = "a", .digest = "2", .text = "SELECT 2"},
             {.schema = "a", .digest = "3", .text = "SELECT 3"},
             {.schema = "a", .digest = "4", .text = "SELECT 4"}});
  Server server({});
  std::vector<Entry> entries;
  const database_observability::Server identity;
  Round round{.connection = server, .server = identity, .connect = {}, .out = entries};
  plans.tell(round, "8", [](const PlanTeller::Statement& statement) -> Result<PlanNode> {
    if (statement.digest == "2") return PlanNode{.operation = "Table Scan"};
    return fail("no", statement.digest == "3" ? ErrorKind::timeout : ErrorKind::failed);
  });
  Metrics metrics;
  plans.add_metrics(metrics);
  const std::string text = metrics.write();
  const std::string name = "database_observability_explain_plans_missing_total";
  CHECK(text.contains(name + "{reason=\"query failed\"} 1\n"));
  CHECK(text.contains(name + "{reason=\"query is truncated\"} 1\n"));
  CHECK(text.contains(name + "{reason=\"timeout\"} 1\n"));
}

TEST_CASE("database_observability.mysql says what is wrong with the place of its server") {
  ExporterHarness observer(database_observability_mysql);
  CHECK(observer.update(R"(data_source_name = "user:secret@(db.example.com:3306)/"
                           forward_to = [])"));
  const auto updated = observer.update(R"x(data_source_name = "user:secret@(db.example.com:3306)"
                                          forward_to = [])x");
  REQUIRE_FALSE(updated);
  CHECK_FALSE(updated.error().message().contains("secret"));
}

}  // namespace
}  // namespace alloy
