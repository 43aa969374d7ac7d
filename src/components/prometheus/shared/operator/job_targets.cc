#include "components/prometheus/shared/operator/job_targets.h"

namespace alloy::prometheus::operators {

RelabelRulesPointer compile_rules(const std::vector<JobRule>& rules) {
  if (rules.empty()) return nullptr;
  std::vector<RelabelRule> plain;
  for (const JobRule& rule : rules) plain.push_back(rule.rule);
  return std::make_shared<const RelabelRules>(std::move(plain));
}

scrape::TargetDefaults target_defaults_of(const ScrapeJob& job) {
  return {.job = job.name,
          .interval = job.interval,
          .timeout = job.timeout,
          .metrics_path = job.metrics_path,
          .scheme = job.scheme,
          .params = job.params,
          .relabel_rules = compile_rules(job.rules)};
}

size_t bytes_of_static_targets(std::span<const ScrapeJob> jobs) {
  size_t bytes = 0;
  for (const ScrapeJob& job : jobs)
    for (const StaticTargets& group : job.statics)
      for (const auto& [name, value] : group.labels)
        bytes += group.addresses.size() * (sizeof(uint64_t) + name.size() + value.size());
  return bytes;
}

JobTargets::JobTargets(const ScrapeJob& job) : defaults_(target_defaults_of(job)) {
  for (const StaticTargets& group : job.statics) {
    for (const std::string& address : group.addresses) {
      std::vector<Label> labels = {{"__address__", address}};
      for (const auto& [name, value] : group.labels)
        if (name != "__address__") labels.push_back({name, value});
      statics_.emplace_back(std::move(labels));
    }
  }
}

bool JobTargets::put(size_t source, const std::string& group, std::span<const Target> targets) {
  std::vector<Target> kept;
  for (const Target& target : targets) {
    // A wrong target is kept, so that the scraper reports it.
    const auto made = scrape::make_scrape_target(target, defaults_);
    if (!made || !made->is_dropped) kept.push_back(target);
  }
  if (kept.empty()) return kept_.erase({source, group}) > 0;
  std::vector<Target>& known = kept_[{source, group}];
  if (known == kept) return false;
  known = std::move(kept);
  return true;
}

std::vector<Target> JobTargets::list() const {
  std::vector<Target> all = statics_;
  for (const auto& [group, targets] : kept_) all.insert(all.end(), targets.begin(), targets.end());
  return all;
}

}  // namespace alloy::prometheus::operators
