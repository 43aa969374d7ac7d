// database_observability.sql_server tells what happens in a Microsoft SQL Server: statements and
// tables, as log entries, and how often and how long statements run.
#include <fmt/format.h>

#include "components/database_observability/shared/observer.h"
#include "components/database_observability/sql_server/collectors.h"
#include "components/shared/mssql/connection.h"
#include "text/digest.h"

namespace alloy::database_observability::sql_server {
namespace {

Result<Server> identify_server(sql::Connection& connection) {
  TRY(const sql::Rows rows,
      connection.query("SELECT CAST(SERVERPROPERTY('ServerName') AS nvarchar(256)) AS name, "
                       "CAST(SERVERPROPERTY('ProductVersion') AS nvarchar(128)) AS version"));
  if (rows.empty()) return fail("the server doesn't say who it is");
  return Server{.id = sha256_hex(rows.text(0, "name")),
                .version = std::string(rows.text(0, "version"))};
}

class SqlServer final : public ComponentWith<Arguments, ExporterExports> {
 public:
  explicit SqlServer(Options options)
      : ComponentWith(std::move(options)), observer_(this->options(), [this](TargetList targets) {
          set_exports({.targets = std::move(targets)});
        }) {}

  Result<> update(Arguments arguments) override;
  Task<> run(StopToken stop) override { return observer_.run(std::move(stop)); }

 private:
  Observer observer_;
};

std::vector<PlannedCollector> plan(const Arguments& arguments) {
  const Choice choice{arguments.enable_collectors, arguments.disable_collectors};
  std::vector<PlannedCollector> collectors;
  const auto add = [&](std::string name, Duration interval, std::unique_ptr<Collector> collector) {
    if (choice.has(name, true))
      collectors.push_back({std::move(name), interval, std::move(collector)});
  };
  add("schema_details", arguments.schema_details.collect_interval, make_schema_details(arguments));
  add("query_metrics", arguments.query_metrics.collect_interval, make_query_metrics(arguments));
  add("query_details", arguments.query_details.collect_interval, make_query_details(arguments));
  return collectors;
}

Result<> SqlServer::update(Arguments arguments) {
  TRY(const auto source, mssql::DataSource::parse(arguments.data_source_name.value));
  mssql::warn_if_unverified(source, logger());
  TRY(CloudPlace place, find_cloud_place(arguments.cloud_provider));
  observer_.receivers()->set_receivers(arguments.forward_to);
  Engine engine{.name = "sqlserver",
                .instance = source.address,
                .connect =
                    [source](const std::string& database, sql::Limits limits) {
                      auto place = source;
                      if (!database.empty()) place.database = database;
                      return mssql::connect(place, std::move(limits));
                    },
                .identify = identify_server,
                .plan = [arguments] { return plan(arguments); }};
  const auto monitor = std::make_shared<Monitor>(std::move(engine), std::move(place),
                                                 observer_.receivers(), nullptr, options());
  return observer_.update({{.label = "", .monitor = monitor}}, arguments.targets);
}

}  // namespace
}  // namespace alloy::database_observability::sql_server

namespace alloy {

extern constexpr ComponentType database_observability_sql_server = {
    .name = "database_observability.sql_server",
    .doc = "Observes the statements and tables of a Microsoft SQL Server.",
    .stability = Stability::experimental,
    .arguments = &schema_of<database_observability::sql_server::Arguments>,
    .exports = &schema_of<ExporterExports>,
    .create = create<database_observability::sql_server::SqlServer>};

}  // namespace alloy
