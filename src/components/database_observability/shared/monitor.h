// Watches one database: connects, runs the collectors when they are due, and hands on what they
// find. While the database can't be reached it tries again and again.
#pragma once

#include <functional>

#include "base/mutex.h"
#include "component/component.h"
#include "components/database_observability/shared/cloud_provider.h"
#include "components/database_observability/shared/collector.h"
#include "components/shared/exporter/exporter.h"
#include "components/shared/exporter/problems.h"
#include "signals/logs_receiver.h"

namespace alloy::database_observability {

// The functions that differ between kinds of databases.
struct Engine {
  std::string name;  // For example "mysql".
  std::string instance;
  // An empty `database` means the database that the data source names.
  std::function<Result<std::unique_ptr<sql::Connection>>(const std::string& database, sql::Limits)>
      connect;
  std::function<Result<Server>(sql::Connection&)> identify;
  std::function<std::vector<PlannedCollector>()> plan;
  // Tells whether this node of the cluster monitors the database. Null means yes.
  std::function<bool()> is_ours = {};
};

// All functions run on the component's strand, except those that scrapes call.
class Monitor : public std::enable_shared_from_this<Monitor> {
 public:
  // Called when the server is known, and with null when it is lost.
  using OnServer = std::function<void(const Server* server, std::string problem)>;

  Monitor(Engine engine, CloudPlace place, std::shared_ptr<LogsFanout> receivers,
          std::shared_ptr<MetricsSource> exporter, const Options& options)
      : engine_(std::move(engine)),
        place_(std::move(place)),
        receivers_(std::move(receivers)),
        exporter_(std::move(exporter)),
        store_(options.services.get<SeriesStore>()),
        logger_(options.logger),
        dropped_(options.metrics.counter("database_observability_dropped_entries_total",
                                         "Log entries that the next components refused for too "
                                         "long, or lost.",
                                         flow::lost(flow::logs, "refused"))),
        problems_(options.logger) {}

  static Task<> run(std::shared_ptr<Monitor> self, OnServer on_server, StopToken stop);
  // Collects the metrics for the component's /metrics.
  Task<Result<>> collect(Scrape scrape, Metrics* out);

  const Engine& engine() const { return engine_; }
  const CloudPlace& place() const { return place_; }

 private:
  struct Findings {
    std::vector<Entry> entries;
    Metrics metrics;
    Result<> connection;  // An error means that the connection is lost.
  };

  bool is_ours() const { return !engine_.is_ours || engine_.is_ours(); }
  Task<> watch(OnServer on_server, StopToken stop);
  // Runs all collectors that are due. It is called on a separate thread.
  Findings run_due(sql::Connection& connection, const Server& server,
                   std::vector<PlannedCollector>& collectors, const sql::Limits& limits);
  Task<> hand_on(std::vector<Entry> entries, const Server* server, StopToken stop);

  const Engine engine_;
  const CloudPlace place_;
  const std::shared_ptr<LogsFanout> receivers_;
  const std::shared_ptr<MetricsSource> exporter_;  // Null if an external exporter is used.
  SeriesStore& store_;
  const Logger logger_;
  Counter& dropped_;
  Problems problems_;
  Mutex mutex_;
  std::optional<Metrics> metrics_ GUARDED_BY(mutex_);  // Unset while the database is unreachable.
};

}  // namespace alloy::database_observability
