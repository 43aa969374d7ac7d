// The targets that one job's relabel rules keep. A job sees all pods of its namespaces and usually
// keeps few, so each target group is only relabelled when it changes.
#pragma once

#include <map>
#include <span>
#include <string>
#include <vector>

#include "components/prometheus/scrape/scrape_target.h"
#include "components/prometheus/shared/operator/scrape_job.h"

namespace alloy::prometheus::operators {

// Returns null for no rules.
RelabelRulesPointer compile_rules(const std::vector<JobRule>& rules);
scrape::TargetDefaults target_defaults_of(const ScrapeJob& job);
size_t bytes_of_static_targets(std::span<const ScrapeJob> jobs);

class JobTargets {
 public:
  explicit JobTargets(const ScrapeJob& job);

  // Replaces the targets of a group from one of the job's sources. Returns whether the kept
  // targets have changed.
  bool put(size_t source, const std::string& group, std::span<const Target> targets);
  // The static targets come first.
  std::vector<Target> list() const;
  size_t static_count() const { return statics_.size(); }

 private:
  scrape::TargetDefaults defaults_;
  std::vector<Target> statics_;
  std::map<std::pair<size_t, std::string>, std::vector<Target>> kept_;
};

}  // namespace alloy::prometheus::operators
