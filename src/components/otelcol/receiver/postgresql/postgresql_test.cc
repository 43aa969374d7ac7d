#include "components/otelcol/receiver/postgresql/catalog.h"
#include "components/otelcol/receiver/postgresql/statistics.h"
#include "components/otelcol/shared/testing/test_points.h"
#include "components/otelcol/shared/testing/test_receiver.h"

namespace alloy {

extern const ComponentType otelcol_receiver_postgresql;

namespace {

// It has a replica, and refuses to show its settings.
class PostgresOfVersion17 final : public sql::Connection {
 public:
  Result<sql::Rows> query(const std::string& statement) override {
    if (statement.contains("server_version_num"))
      return sql::Rows({"server_version_num"}, {"170002"});
    if (statement.contains("pg_stat_checkpointer"))
      return sql::Rows({"buffers_checkpoint", "checkpoint_sync_time"}, {"7", "12"});
    if (statement.contains("pg_stat_archiver")) return sql::Rows({"age"}, {std::nullopt});
    if (statement.contains("pg_stat_replication"))
      return sql::Rows({"client", "bytes", "whole_write", "whole_flush"},
                       {"10.0.0.2/32", "4096", "2", std::nullopt});
    return fail("permission denied");
  }
  void set_limits(sql::Limits) override {}
};

}  // namespace

TEST_CASE("otelcol.receiver.postgresql asks only what is wanted, and goes on after an error") {
  const otelcol::Switches switches;
  otelcol::SwitchedMetricsBuilder builder(otelcol::receiver_postgresql::catalog, switches, {});
  otelcol::Scraped scraped;
  PostgresOfVersion17 server;
  otelcol::receiver_postgresql::report_server(server, {}, {"db:5432", builder, scraped});
  CHECK(scraped.problem == "settings: permission denied");
  CHECK(scraped.failures == 1);
  const otelcol::TestPoints points(builder.build());
  CHECK(points.resources() == std::vector<std::string>{"{service.instance.id=db:5432}"});
  CHECK(points.at("postgresql.bgwriter.buffers.writes{source=checkpoints}") == "7");
  CHECK(points.at("postgresql.bgwriter.duration{type=sync}") == "12.0");
  CHECK(points.at("postgresql.replication.data_delay{replication_client=10.0.0.2/32}") == "4096");
  CHECK(points.at("postgresql.wal.lag{operation=write,replication_client=10.0.0.2/32}") == "2");
  CHECK(points.size() == 5);
}

TEST_CASE("otelcol.receiver.postgresql refuses what it can't do") {
  ComponentHarness harness(otelcol_receiver_postgresql);
  const auto problem = [&](const std::string& text) {
    const auto updated = harness.update("username = \"a\"\npassword = \"b\"\noutput { }\n" + text);
    return updated ? "" : updated.error().message();
  };
  CHECK(problem(R"(events = {"db.server.top_query" = {enabled = false}})").empty());
  CHECK(
      problem(R"(events = {"db.server.top_query" = {enabled = true}})").contains("not supported"));
  CHECK(problem(R"(tls { server_name = "db" })").contains("tls can only have"));
  CHECK(problem(R"(endpoint = "db")").contains("host:port"));
  CHECK(problem(R"(metrics = {"postgresql.vector.insert.rows" = {}})").contains("has no metric"));
}

}  // namespace alloy
