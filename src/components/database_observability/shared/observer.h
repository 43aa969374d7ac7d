// The common part of the components in this family. They monitor databases, pass on their findings
// as logs and metrics, and export targets for the metrics.
#pragma once

#include "components/database_observability/shared/monitor.h"
#include "services/http/component_http.h"

namespace alloy::database_observability {

// One monitored database, as the component's arguments define it.
struct Watched {
  std::string label;  // The label of its block; empty if the component has only one database.
  std::shared_ptr<Monitor> monitor;
};

// This class must be used on the component's strand.
class Observer {
 public:
  using SetExports = std::function<void(TargetList)>;

  Observer(const Options& options, SetExports set_exports);

  const std::shared_ptr<LogsFanout>& receivers() const { return receivers_; }
  // Replaces the monitored databases. Each database is exported as a target, and so is each of
  // `targets`, with that database's labels added.
  Result<> update(std::vector<Watched> databases, TargetList targets);
  Task<> run(StopToken stop);

 private:
  struct Route;

  void learn(uint64_t generation, size_t database, const Server* server, std::string problem);
  void publish();

  const Options& options_;
  const SetExports set_exports_;
  const std::shared_ptr<LogsFanout> receivers_ = std::make_shared<LogsFanout>();
  const std::shared_ptr<Route> route_;
  ComponentHttp::Registration registration_;
  uint64_t generation_ = 0;  // Increases when the databases change.
  std::vector<Watched> databases_;
  // The server of each database, or nothing if it can't be reached.
  std::vector<std::optional<Server>> servers_;
  std::string problem_;
  TargetList targets_;
  std::unique_ptr<StopSource> round_;  // Stops monitoring the previous set of databases.
  Event changed_;
};

}  // namespace alloy::database_observability
