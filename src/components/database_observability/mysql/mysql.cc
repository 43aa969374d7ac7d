// database_observability.mysql tells what happens in MySQL servers: statements, waits, plans and
// tables, as log entries, and their metrics.
#include <fmt/format.h>

#include "components/database_observability/mysql/collectors.h"
#include "components/database_observability/shared/observer.h"
#include "components/shared/mysql/connection.h"
#include "components/shared/mysql/source.h"
#include "services/cluster/shared_work.h"
#include "services/identity.h"
#include "text/digest.h"

namespace alloy::database_observability::mysql {
namespace {

Result<Server> identify_server(sql::Connection& connection) {
  TRY(const sql::Rows rows,
      connection.query(
          "SELECT CONCAT(@@server_uuid, ':', @@hostname) AS id, VERSION() AS version"));
  if (rows.empty()) return fail("the server doesn't say who it is");
  return Server{.id = sha256_hex(rows.text(0, "id")),
                .version = std::string(rows.text(0, "version"))};
}

class Mysql final : public ComponentWith<Arguments, ExporterExports> {
 public:
  explicit Mysql(Options options)
      : ComponentWith(std::move(options)), observer_(this->options(), [this](TargetList targets) {
          set_exports({.targets = std::move(targets)});
        }) {}

  Result<> update(Arguments arguments) override;
  Task<> run(StopToken stop) override { return observer_.run(std::move(stop)); }

 private:
  std::vector<PlannedCollector> plan(const Arguments& arguments) const;
  Result<Watched> watch(const Arguments& arguments, const InstanceArguments& instance) const;

  Observer observer_;
  Cluster::Subscription offer_;
};

std::vector<PlannedCollector> Mysql::plan(const Arguments& arguments) const {
  const Choice choice{arguments.enable_collectors, arguments.disable_collectors};
  const auto* identity = options().services.find<Identity>();
  std::vector<PlannedCollector> collectors;
  const auto add = [&](std::string name, Duration interval, std::unique_ptr<Collector> collector,
                       bool is_usual = true) {
    if (choice.has(name, is_usual))
      collectors.push_back({std::move(name), interval, std::move(collector)});
  };
  add("setup_consumers", arguments.setup_consumers.collect_interval, make_setup_consumers());
  add("setup_actors", arguments.setup_actors.collect_interval, make_setup_actors(arguments));
  add("health_check", arguments.health_check.collect_interval,
      make_health_check(identity == nullptr ? "" : identity->version));
  add("query_details", arguments.query_details.collect_interval, make_query_details(arguments));
  add("schema_details", arguments.schema_details.collect_interval, make_schema_details(arguments));
  add("explain_plans", arguments.explain_plans.collect_interval, make_explain_plans(arguments));
  add("locks", arguments.locks.collect_interval, make_locks(arguments), false);
  if (choice.has("query_samples", true) && arguments.allow_update_performance_schema_settings &&
      arguments.query_samples.auto_enable_setup_consumers)
    collectors.push_back({"query_samples_setup",
                          arguments.query_samples.setup_consumers_check_interval,
                          make_consumer_keeper()});
  add("query_samples", arguments.query_samples.collect_interval, make_query_samples(arguments));
  return collectors;
}

Result<Watched> Mysql::watch(const Arguments& arguments, const InstanceArguments& instance) const {
  TRY(const auto source, alloy::mysql::DataSource::parse(instance.data_source_name.value));
  TRY(CloudPlace place, find_cloud_place(instance.cloud_provider));
  std::shared_ptr<MetricsSource> exporter;
  if (arguments.targets.empty()) {
    auto own = arguments.prometheus_exporter.value_or(alloy::mysql::ExporterArguments());
    if (own.data_source_name.empty()) own.data_source_name = instance.data_source_name;
    TRY(exporter, alloy::mysql::Source::create(std::move(own), logger()));
  }
  Engine engine{.name = "mysql",
                .instance = source.instance(),
                .connect =
                    [source](const std::string& database, sql::Limits limits) {
                      auto place = source;
                      if (!database.empty()) place.database = database;
                      return alloy::mysql::connect(place, std::move(limits));
                    },
                .identify = identify_server,
                .plan = [this, arguments] { return plan(arguments); }};
  const auto* cluster = options().services.find<Cluster>();
  if (cluster != nullptr && arguments.clustering && arguments.clustering->enabled) {
    const uint64_t key = cluster::string_key(engine.instance);
    engine.is_ours = [cluster, key, id = cluster::string_key(options().global_id())] {
      return view_for(id, cluster->view())->owns(key);
    };
  }
  return Watched{
      .label = instance.label,
      .monitor = std::make_shared<Monitor>(std::move(engine), std::move(place),
                                           observer_.receivers(), std::move(exporter), options())};
}

Result<> Mysql::update(Arguments arguments) {
  offer_ = arguments.clustering && arguments.clustering->enabled
               ? offer_work(options(), "database_observability.mysql")
               : Cluster::Subscription();
  std::vector<InstanceArguments> instances = arguments.database_instance;
  if (instances.empty())
    instances.push_back({.label = "",
                         .data_source_name = arguments.data_source_name,
                         .cloud_provider = arguments.cloud_provider});
  std::vector<Watched> databases;
  for (const InstanceArguments& instance : instances) {
    TRY(Watched database, watch(arguments, instance));
    databases.push_back(std::move(database));
  }
  observer_.receivers()->set_receivers(arguments.forward_to);
  return observer_.update(std::move(databases), arguments.targets);
}

}  // namespace
}  // namespace alloy::database_observability::mysql

namespace alloy {

extern constexpr ComponentType database_observability_mysql = {
    .name = "database_observability.mysql",
    .doc = "Observes the statements and tables of MySQL servers.",
    .arguments = &schema_of<database_observability::mysql::Arguments>,
    .exports = &schema_of<ExporterExports>,
    .create = create<database_observability::mysql::Mysql>};

}  // namespace alloy
