// The metrics of the whole program: what is counted once (build, process, machine), and what
// everybody else adds.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "base/mutex.h"
#include "services/self_metrics.h"

namespace alloy {

// Labels of alloy_build_info.
struct BuildLabels {
  std::string branch;
  std::string goarch;
  std::string goos;
  std::string goversion;
  std::string revision;
  std::string tags;
  std::string version;
};

class ProgramMetrics final : public SelfMetrics {
 public:
  explicit ProgramMetrics(const BuildLabels& build);

  // Returns the registry for metrics that belong to no component.
  MetricRegistry& registry() { return registry_; }
  // `collect` adds its families whenever the metrics are read; it must be thread-safe.
  void add_source(std::function<void(MetricSink&)> collect);

  MetricFamilies collect() const override;
  MetricFamilies collect_of_process() const override;
  void write(MetricSink& sink) const override;

 private:
  MetricRegistry registry_;
  mutable Mutex mutex_;
  std::vector<std::function<void(MetricSink&)>> sources_ GUARDED_BY(mutex_);
};

}  // namespace alloy
