// database_observability.postgres tells what happens in a PostgreSQL server: statements, waits,
// plans, tables and errors, as log entries, and its metrics.
#include "components/database_observability/postgres/collectors.h"
#include "components/database_observability/postgres/server_log.h"
#include "components/database_observability/shared/observer.h"
#include "components/shared/postgres/collectors.h"
#include "components/shared/postgres/connection.h"
#include "components/shared/postgres/source.h"
#include "services/identity.h"
#include "text/digest.h"

namespace alloy::database_observability::postgres {
namespace {

constexpr Duration log_interval = 5s;

struct Exports {
  TargetList targets;
  LogsReceiverPointer logs_receiver;

  static constexpr auto schema() {
    return fields(required<&Exports::targets>("targets", "Targets with the database's metrics."),
                  optional<&Exports::logs_receiver>("logs_receiver",
                                                    "Receives the lines of the server's log."));
  }
};

// Passes on the entries from the server's log.
class LogErrors final : public Collector {
 public:
  explicit LogErrors(std::shared_ptr<ServerLog> log) : log_(std::move(log)) {}
  Result<> collect(Round& round) override {
    for (Entry& entry : log_->take()) round.out.push_back(std::move(entry));
    round.dropped_entries += log_->take_dropped_count();
    return {};
  }
  void add_metrics(Metrics& out) const override { log_->add_metrics(out); }

 private:
  const std::shared_ptr<ServerLog> log_;
};

Result<Server> identify_server(sql::Connection& connection, ServerLog& log) {
  TRY(const sql::Rows rows,
      connection.query("SELECT (pg_control_system()).system_identifier || ':' || "
                       "coalesce(host(inet_server_addr()), '') || ':' || "
                       "coalesce(inet_server_port()::text, '') AS id, "
                       "current_setting('server_version') AS version, "
                       "current_setting('log_timezone') AS log_timezone"));
  if (rows.empty()) return fail("the server doesn't say who it is");
  if (auto zone = TimeZone::load(rows.text(0, "log_timezone"))) log.set_time_zone(*std::move(zone));
  const std::string_view version = rows.text(0, "version");  // Such as "15.18 (Debian ...)".
  return Server{.id = sha256_hex(rows.text(0, "id")),
                .version = std::string(version.substr(0, version.find(' ')))};
}

class Postgres final : public ComponentWith<Arguments, Exports> {
 public:
  explicit Postgres(Options options)
      : ComponentWith(std::move(options)),
        log_(std::make_shared<ServerLog>(this->options().global_id() + ".logs_receiver",
                                         clock().wall())),
        observer_(this->options(), [this](TargetList targets) {
          set_exports({.targets = std::move(targets), .logs_receiver = log_});
        }) {}

  Result<> update(Arguments arguments) override;
  Task<> run(StopToken stop) override { return observer_.run(std::move(stop)); }

 private:
  std::vector<PlannedCollector> plan(const Arguments& arguments) const;

  const std::shared_ptr<ServerLog> log_;
  Observer observer_;
};

std::vector<PlannedCollector> Postgres::plan(const Arguments& arguments) const {
  const Choice choice{arguments.enable_collectors, arguments.disable_collectors};
  const auto* identity = options().services.find<Identity>();
  std::vector<PlannedCollector> collectors;
  const auto add = [&](std::string name, Duration interval, std::unique_ptr<Collector> collector) {
    if (choice.has(name, true))
      collectors.push_back({std::move(name), interval, std::move(collector)});
  };
  add("health_check", arguments.health_check.collect_interval,
      make_health_check(identity == nullptr ? "" : identity->version));
  add("query_details", arguments.query_details.collect_interval, make_query_details(arguments));
  add("schema_details", arguments.schema_details.collect_interval, make_schema_details(arguments));
  add("explain_plans", arguments.explain_plans.collect_interval, make_explain_plans(arguments));
  add("query_samples", arguments.query_samples.collect_interval, make_query_samples(arguments));
  collectors.push_back({"logs", log_interval, std::make_unique<LogErrors>(log_)});
  return collectors;
}

Result<> Postgres::update(Arguments arguments) {
  TRY(const auto source, alloy::postgres::DataSource::parse(arguments.data_source_name.value));
  TRY(CloudPlace place, find_cloud_place(arguments.cloud_provider));
  if (const auto parser = check_parser(); !parser)
    logger().warn("statements get no fingerprints", {{"err", parser.error()}});
  observer_.receivers()->set_receivers(arguments.forward_to);
  log_->configure(arguments.logs.enable_error_logs_processing);
  std::shared_ptr<MetricsSource> exporter;
  if (arguments.targets.empty()) {
    auto own = arguments.prometheus_exporter.value_or(alloy::postgres::ExporterArguments());
    if (own.data_source_names.empty()) own.data_source_names = {arguments.data_source_name};
    TRY(exporter, alloy::postgres::Source::create(std::move(own), logger()));
  }
  Engine engine{
      .name = "postgres",
      .instance = source.instance(),
      .connect =
          [source](const std::string& database, sql::Limits limits) {
            return alloy::postgres::connect(
                database.empty() ? source : source.with_database(database), std::move(limits));
          },
      .identify =
          [log = log_](sql::Connection& connection) { return identify_server(connection, *log); },
      .plan = [this, arguments] { return plan(arguments); }};
  const auto monitor = std::make_shared<Monitor>(
      std::move(engine), std::move(place), observer_.receivers(), std::move(exporter), options());
  return observer_.update({{.label = "", .monitor = monitor}}, arguments.targets);
}

}  // namespace
}  // namespace alloy::database_observability::postgres

namespace alloy {

extern constexpr ComponentType database_observability_postgres = {
    .name = "database_observability.postgres",
    .doc = "Observes the statements and tables of a PostgreSQL server.",
    .arguments = &schema_of<database_observability::postgres::Arguments>,
    .exports = &schema_of<database_observability::postgres::Exports>,
    .create = create<database_observability::postgres::Postgres>};

}  // namespace alloy
