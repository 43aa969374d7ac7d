// The core of prometheus.operator.*: watches the monitors of a cluster, makes jobs of them and
// scrapes their targets.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "components/prometheus/shared/operator/discovery_metrics.h"
#include "components/prometheus/shared/operator/job_builder.h"
#include "components/prometheus/shared/operator/scrape_pools.h"
#include "components/prometheus/shared/operator/target_sources.h"
#include "components/shared/kubernetes/object_watch.h"
#include "services/http/component_http.h"

namespace alloy::prometheus::operators {

// A kind of monitor.
struct MonitorKind {
  std::string_view name;        // For example, "podMonitor".
  std::string_view shown_name;  // For example, "pod monitor".
  const kubernetes::ObjectType* type;
  MadeJobs (*make_jobs)(const Monitor& monitor, const JobSettings& settings);
};
extern const MonitorKind pod_monitors;
extern const MonitorKind service_monitors;
extern const MonitorKind probes;
extern const MonitorKind scrape_configs;

// The state of a monitor for debug_info().
struct MonitorInfo {
  std::string name_space;
  std::string name;
  std::string last_reconcile;
  std::string reconcile_error;
  std::string scrape_configs_url;

  static constexpr auto schema() {
    using M = MonitorInfo;
    return fields(
        required<&M::name_space>("namespace", "The namespace of the resource."),
        required<&M::name>("name", "The name of the resource."),
        optional<&M::last_reconcile>("last_reconcile", "Time of the last update."),
        optional<&M::reconcile_error>("reconcile_error", "What is wrong with the resource."),
        optional<&M::scrape_configs_url>("scrape_configs_url",
                                         "URL that shows the jobs of the resource."));
  }
};
struct OperatorInfo {
  std::vector<MonitorInfo> monitors;
  std::vector<scrape::TargetInfo> targets;

  static constexpr auto schema() {
    using O = OperatorInfo;
    return fields(blocks<&O::monitors>("crds", "State of a resource."),
                  blocks<&O::targets>("targets", "State of a target."));
  }
};

class Operator {
 public:
  Operator(const MonitorKind& kind, const Options& options);

  // Both methods must be called on the component's strand.
  Result<> update(OperatorArguments arguments, bool allows_files);
  Task<> run(StopToken stop);
  // This method is thread-safe.
  OperatorInfo info() const;

 private:
  // The known state of a monitor.
  struct Known {
    std::shared_ptr<const Monitor> monitor;
    std::vector<ScrapeJob> jobs;
    bool waits_for_secrets = false;
    MonitorInfo info;
  };
  // The settings that follow from the arguments. They are replaced as a whole.
  struct Setup {
    OperatorArguments arguments;
    bool allows_files;
  };
  // The state of watching the cluster with one set of settings.
  struct Session;
  struct Shown;

  Task<> follow(std::shared_ptr<const Setup> setup, StopToken stop);
  Task<> tend(Session* session, StopToken stop);
  Task<> reconcile(Session* session, StopToken stop);
  void make_jobs(Session& session, Known& known);
  void distribute(Session& session, TargetSources::Wanted wanted);
  void show(const Session& session);
  net::Handler make_handler() const;

  const MonitorKind& kind_;
  const Options& options_;
  const Logger logger_;
  kubernetes::ApiHealth health_;
  ScrapePools pools_;
  DiscoveryMetrics discovery_metrics_;
  std::shared_ptr<const Setup> setup_;
  std::optional<kubernetes::Secrets> last_secrets_;  // The secrets of the previous session.
  Event changed_;
  Cluster::Subscription offer_;
  const std::shared_ptr<Shown> shown_;
};

}  // namespace alloy::prometheus::operators
