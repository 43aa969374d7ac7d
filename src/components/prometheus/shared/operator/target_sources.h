// Provides the targets of jobs. Jobs with the same source share it: a namespace is watched once,
// however many monitors select from it.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "component/component.h"
#include "components/prometheus/shared/operator/job_targets.h"
#include "components/shared/kubernetes/api/api_client.h"
#include "components/shared/kubernetes/api/api_health.h"
#include "components/shared/target_groups.h"

namespace alloy::prometheus::operators {

// Names a source: the objects of a role in one namespace ("": all), or what a URL lists.
struct SourceKey {
  std::string role;
  std::string name_space;
  bool attaches_nodes = false;
  std::string listed_by;  // The job that lists the URL; empty for a Kubernetes source.
  auto operator<=>(const SourceKey&) const = default;
};
// Returns the sources that a job needs besides its static targets.
std::vector<SourceKey> sources_of(const ScrapeJob& job);

class TargetSources {
 public:
  TargetSources(const Options& options, std::shared_ptr<kubernetes::ApiClient> client,
                kubernetes::ApiHealth& health, std::function<void()> on_change);
  ~TargetSources();

  // Starts the sources that the jobs need, and ends the others. All methods run on one strand.
  void update(const std::vector<ScrapeJob>& jobs);
  struct JobNews {
    std::string job;
    size_t discovered = 0;  // The number of targets, including those that the job's rules drop.
    std::optional<std::vector<Target>> kept;  // Nullopt if the kept targets are unchanged.
  };
  enum class Wanted : unsigned char { changed, all };
  // Returns the target changes of each job whose sources have all been read.
  std::vector<JobNews> take_news(Wanted wanted);
  // Tells whether take_news() has left new jobs to its next call.
  bool has_waiting_jobs() const { return has_waiting_jobs_; }
  // Asks all sources to stop, and waits for them.
  Task<> close();

 private:
  struct Source;
  struct KnownJob {
    ScrapeJob job;
    std::vector<SourceKey> sources;
    JobTargets targets;
    bool has_seen_all = false;  // If set, the job only needs the target groups that change.
  };

  void start(const SourceKey& key, const ScrapeJob& job);
  Task<> watch(Source* source, SourceKey key);
  Task<> poll(Source* source, HttpTargets targets);
  Task<Result<std::vector<discovery::TargetGroup>>> ask(Source* source, const HttpTargets* targets);
  void drop_ended();
  void put_groups(Source& source, std::vector<discovery::TargetGroup> groups);
  std::optional<JobNews> news_of(KnownJob& known, Wanted wanted);

  const Options& options_;
  const std::shared_ptr<kubernetes::ApiClient> client_;
  kubernetes::ApiHealth& health_;
  const std::function<void()> on_change_;
  TaskGroup tasks_;
  std::map<SourceKey, std::unique_ptr<Source>> sources_;
  std::vector<std::unique_ptr<Source>> ending_;
  std::map<std::string, KnownJob> jobs_;
  bool has_waiting_jobs_ = false;
};

}  // namespace alloy::prometheus::operators
