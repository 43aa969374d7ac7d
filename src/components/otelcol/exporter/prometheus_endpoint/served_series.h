// The newest value of each series that has had one lately.
#pragma once

#include <map>
#include <memory>
#include <span>
#include <string>
#include <unordered_map>

#include "base/clock.h"
#include "base/mutex.h"
#include "components/otelcol/exporter/prometheus/ordered_samples.h"
#include "services/self_metrics.h"

namespace alloy::otelcol::exporter_prometheus_endpoint {

// It is thread-safe.
class ServedSeries final : public SelfMetrics {
 public:
  struct Settings {
    Duration expiration{};
    std::string prefix = {};                         // It is put before each name.
    std::map<std::string, std::string> labels = {};  // They replace a series' own.
  };

  ServedSeries(SeriesStore& store, Clock& clock) : store_(store), clock_(clock) {}

  void configure(Settings settings);
  // Returns the number of native histograms, which it can't keep.
  size_t add(std::span<const exporter_prometheus::OfferedSample> samples,
             std::span<const SeriesMetadata> metadata);
  void clear();
  MetricFamilies collect() const override;

 private:
  struct Family {
    FamilyType type = FamilyType::unknown;
    std::string help;
  };
  struct Newest {
    SeriesRef series;
    std::shared_ptr<const Family> family;
    int64_t time_ms = 0;
    double value = 0;
    SteadyTime arrival;
  };

  void add_to_family(const Newest& newest, const Settings& settings,
                     MetricFamilies& families) const;

  SeriesStore& store_;
  Clock& clock_;
  mutable Mutex mutex_;
  Settings settings_ GUARDED_BY(mutex_);
  std::unordered_map<const Series*, Newest> newest_ GUARDED_BY(mutex_);
  SteadyTime last_tidied_ GUARDED_BY(mutex_);
};

}  // namespace alloy::otelcol::exporter_prometheus_endpoint
