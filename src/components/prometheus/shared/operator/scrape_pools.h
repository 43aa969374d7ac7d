// The jobs that are scraped, each with its targets.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/mutex.h"
#include "component/component.h"
#include "components/prometheus/scrape/target_info.h"
#include "components/prometheus/scrape/target_set.h"
#include "components/prometheus/shared/operator/arguments.h"
#include "components/prometheus/shared/operator/scrape_job.h"
#include "services/cluster/cluster.h"

namespace alloy::prometheus::operators {

class ScrapePools {
 public:
  explicit ScrapePools(const Options& options);
  ~ScrapePools();

  void set_receivers(std::vector<MetricsReceiverPointer> receivers);
  // Sets the jobs. Unless noted otherwise, functions must be called on the component's strand.
  void update(const std::vector<ScrapeJob>& jobs, const ScrapeArguments& arguments);
  // Sets the targets of one job. With a view of the cluster, only this node's share is scraped.
  void set_targets(const std::string& job, const std::vector<Target>& targets,
                   const ClusterView* view);
  // Frees the pools of removed jobs once they have finished.
  void drop_ended();
  // Stops everything, and waits.
  Task<> close();

  // The following methods are thread-safe.
  std::vector<scrape::TargetInfo> infos() const;
  void add_costs(const ClusterView& view, std::vector<cluster::TargetCost>& costs) const;

 private:
  struct Pool;
  // HTTP clients are cached by their arguments, because most jobs use the same ones.
  struct CachedClient {
    HttpClientArguments arguments;
    std::weak_ptr<net::HttpClient> client;
  };

  Result<std::shared_ptr<net::HttpClient>> client_for(const HttpClientArguments& arguments);
  Result<> configure(Pool& pool, const ScrapeJob& job, const ScrapeArguments& arguments);
  void count_targets();
  Task<> run(Pool* pool);

  const Options& options_;
  SeriesStore& store_;
  MetricsFanout fanout_;
  scrape::ScrapeMetrics metrics_;
  const int64_t started_ms_;
  TaskGroup tasks_;
  std::vector<CachedClient> clients_;
  std::vector<std::unique_ptr<Pool>> ending_;

  mutable Mutex mutex_;
  std::map<std::string, std::unique_ptr<Pool>> pools_ GUARDED_BY(mutex_);
};

// Returns the key by which a cluster assigns a target. It depends only on the target's address.
uint64_t operator_cluster_key(const Target& target);

}  // namespace alloy::prometheus::operators
