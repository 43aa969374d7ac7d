// prometheus.exporter.mongodb exposes what MongoDB servers say of themselves and their data.
#include <array>

#include "base/executor.h"
#include "components/prometheus/exporter/mongodb/collectors.h"
#include "components/shared/exporter/client_library.h"
#include "components/shared/exporter/exporter.h"
#include "components/shared/exporter/idle.h"
#include "components/shared/exporter/problems.h"

namespace alloy::prometheus::exporter_mongodb {
namespace {

struct Arguments {
  Secret mongodb_uri;
  bool compatible_mode = true;
  bool collect_all = true;
  bool direct_connect = false;
  bool discovering_mode = false;
  Duration currentop_slow_time = 1min;
  bool enable_db_stats = false;
  bool enable_db_stats_free_storage = false;
  bool enable_diagnostic_data = false;
  bool enable_replicaset_status = false;
  bool enable_replicaset_config = false;
  bool enable_currentop_metrics = false;
  bool enable_top_metrics = false;
  bool enable_index_stats = false;
  bool enable_coll_stats = false;
  bool enable_profile = false;
  bool enable_shards = false;
  bool enable_fcv = false;
  bool enable_pbm_metrics = false;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        required<&T::mongodb_uri>("mongodb_uri",
                                  "URI of the server: mongodb://user:password@host:27017/admin."),
        optional<&T::compatible_mode>(
            "compatible_mode", "Whether to add the metric names of the exporter's first version."),
        optional<&T::collect_all>("collect_all", "Whether to enable all collectors."),
        optional<&T::direct_connect>(
            "direct_connect", "Whether to connect only to this server instead of its replica set."),
        optional<&T::discovering_mode>("discovering_mode",
                                       "Whether to discover databases and collections.")
            .ignored("They are always discovered."),
        optional<&T::currentop_slow_time>("currentop_slow_time",
                                          "Minimum duration of the operations to export."),
        optional<&T::enable_db_stats>("enable_db_stats",
                                      "Whether to export the sizes of databases."),
        optional<&T::enable_db_stats_free_storage>(
            "enable_db_stats_free_storage", "Whether to include the free storage of databases."),
        optional<&T::enable_diagnostic_data>("enable_diagnostic_data",
                                             "Whether to export the server's diagnostic data."),
        optional<&T::enable_replicaset_status>("enable_replicaset_status",
                                               "Whether to export the state of the replica set."),
        optional<&T::enable_replicaset_config>(
            "enable_replicaset_config", "Whether to export the settings of the replica set."),
        optional<&T::enable_currentop_metrics>("enable_currentop_metrics",
                                               "Whether to export slow operations."),
        optional<&T::enable_top_metrics>("enable_top_metrics",
                                         "Whether to export the time spent per collection."),
        optional<&T::enable_index_stats>("enable_index_stats",
                                         "Whether to export the usage of indexes."),
        optional<&T::enable_coll_stats>(
            "enable_coll_stats", "Whether to export the sizes and latencies of collections."),
        optional<&T::enable_profile>("enable_profile",
                                     "Whether to export slow queries from the profiler.")
            .ignored("Grafana Alloy never runs this collector either."),
        optional<&T::enable_shards>("enable_shards",
                                    "Whether to export the number of chunks per shard."),
        optional<&T::enable_fcv>("enable_fcv",
                                 "Whether to export the feature compatibility version."),
        optional<&T::enable_pbm_metrics>("enable_pbm_metrics",
                                         "Whether to export Percona's backups."));
  }
};

struct Collector {
  std::string_view name;
  Collect* collect;
  bool Arguments::* enabled;
};

constexpr auto collectors = std::to_array<Collector>({
    {"collstats", collect_collections, &Arguments::enable_coll_stats},
    {"currentop", collect_operations, &Arguments::enable_currentop_metrics},
    {"dbstats", collect_databases, &Arguments::enable_db_stats},
    {"diagnostic_data", collect_diagnostics, &Arguments::enable_diagnostic_data},
    {"fcv", collect_feature_version, &Arguments::enable_fcv},
    {"indexstats", collect_indexes, &Arguments::enable_index_stats},
    {"pbm", collect_percona_backup, &Arguments::enable_pbm_metrics},
    {"replset_config", collect_configuration, &Arguments::enable_replicaset_config},
    {"replset_status", collect_replicas, &Arguments::enable_replicaset_status},
    {"shards", collect_shards, &Arguments::enable_shards},
    {"top", collect_top, &Arguments::enable_top_metrics},
    {"version", collect_version, &Arguments::compatible_mode},
});

class MongoDb final : public MetricsSource {
 public:
  MongoDb(Arguments arguments, Logger logger)
      : arguments_(std::move(arguments)), problems_(std::move(logger)) {}

  Task<Result<>> collect(Scrape scrape, Metrics* out) override {
    co_return co_await run_on_own_thread([this, &scrape, out] {
      read(scrape, *out);
      return Result<>();
    });
  }

 private:
  struct Connection {
    std::unique_ptr<Client> client;
    Server server;
  };

  void read(const Scrape& scrape, Metrics& out);
  void read_server(Connection connection, Metrics& out);
  Result<Connection> reach(const Scrape& scrape);

  const Arguments arguments_;
  Problems problems_;
  Idle<Client> idle_;
};

void add_time(std::string_view collector, SteadyTime start, Metrics& out) {
  const auto took =
      std::chrono::duration_cast<std::chrono::milliseconds>(real_clock().steady() - start);
  out.gauge("collector_scrape_time_ms", "Time taken for scrape by collector",
            {{"exporter", "mongodb"}, {"collector", collector}}, static_cast<double>(took.count()));
}

// The client of the last scrape is used again, unless it has lost its server or has a shorter
// timeout.
Result<MongoDb::Connection> MongoDb::reach(const Scrape& scrape) {
  std::unique_ptr<Client> client = idle_.take();
  if (client && client->set_limits(scrape.deadline, scrape.stop))
    if (auto server = identify(*client)) return Connection{std::move(client), *std::move(server)};
  TRY(client, connect({.uri = arguments_.mongodb_uri.value,
                       .is_direct = arguments_.direct_connect,
                       .deadline = scrape.deadline,
                       .stop = scrape.stop}));
  TRY(Server server, identify(*client));
  return Connection{std::move(client), std::move(server)};
}

void MongoDb::read_server(Connection connection, Metrics& out) {
  auto& [client, server] = connection;
  const CollectorOptions options{
      .slow_operation = arguments_.currentop_slow_time,
      .with_free_storage = arguments_.collect_all || arguments_.enable_db_stats_free_storage};
  Naming naming(server.labels, arguments_.compatible_mode, out);
  for (const Collector& collector : collectors) {
    const bool is_version = collector.collect == collect_version;
    if (!(arguments_.*collector.enabled) && (is_version || !arguments_.collect_all)) continue;
    if (collector.collect == collect_shards && server.role != Role::mongos) continue;
    const SteadyTime start = real_clock().steady();
    problems_.note(collector.name, collector.collect({*client, server, options, naming}));
    if (!is_version) add_time(collector.name, start, out);
  }
  idle_.keep(std::move(client));
}

void MongoDb::read(const Scrape& scrape, Metrics& out) {
  const SteadyTime start = real_clock().steady();
  auto connection = reach(scrape);
  problems_.note("the server",
                 connection ? Result<>() : Result<>(std::unexpected(connection.error())));
  std::string_view role;
  if (connection)
    role = connection->server.role == Role::mongos    ? "mongos"
           : connection->server.role == Role::arbiter ? "arbiter"
                                                      : "mongod";
  out.gauge("mongodb_up", "Whether MongoDB is up.", {{"cluster_role", role}}, connection ? 1 : 0);
  add_time("general", start, out);
  if (connection) read_server(*std::move(connection), out);
}

Result<Exporter> make(Arguments arguments, const Options& options) {
  report_client_library(check_library(), options);
  const std::string instance = hosts_of(arguments.mongodb_uri.value);
  return Exporter{.instance = instance,
                  .source = std::make_shared<MongoDb>(std::move(arguments), options.logger)};
}

}  // namespace
}  // namespace alloy::prometheus::exporter_mongodb

namespace alloy {

extern constexpr ComponentType prometheus_exporter_mongodb =
    exporter_type<prometheus::exporter_mongodb::Arguments, prometheus::exporter_mongodb::make>(
        "prometheus.exporter.mongodb", "Exports the statistics of a MongoDB server.");

}  // namespace alloy
