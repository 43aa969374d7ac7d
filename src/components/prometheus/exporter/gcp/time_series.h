// Time series of Google Cloud Monitoring as metrics of Prometheus.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "base/clock.h"
#include "base/mutex.h"
#include "components/shared/exporter/metrics.h"
#include "text/json_document.h"

namespace alloy::prometheus::exporter_gcp {

// The description of a metric, which Google returns before its values.
struct Descriptor {
  std::string type;  // Like "compute.googleapis.com/instance/cpu/utilization".
  std::string description;
  std::string unit;
  Duration ingest_delay{};

  static Descriptor read(JsonNode node);
};

// Returns a name like "stackdriver_gce_instance_compute_googleapis_com_instance_cpu_utilization".
std::string metric_name(std::string_view resource, std::string_view metric);

// Google counts some values from the start of each interval. Prometheus counters never restart, so
// the intervals are added up here. Thread-safe.
class DeltaSums {
 public:
  struct Sum {
    int64_t last_end = 0;  // The end of the last counted interval in milliseconds.
    double value = 0;
    Metrics::HistogramValues histogram;
  };

  // Adds a delta to the series' total unless its interval is already counted.
  double add(const std::string& series, int64_t end, double value, SteadyTime now);
  Metrics::HistogramValues add(const std::string& series, int64_t end,
                               const Metrics::HistogramValues& values, SteadyTime now);
  // Forgets series that no longer come.
  void sweep(SteadyTime now);

 private:
  struct Entry {
    Sum sum;
    SteadyTime seen;
  };
  Mutex mutex_;
  std::map<std::string, Entry> entries_ GUARDED_BY(mutex_);
};

// Adds the newest point of a series.
void add_series(JsonNode series, const Descriptor& descriptor, DeltaSums& sums, SteadyTime now,
                Metrics& out);

}  // namespace alloy::prometheus::exporter_gcp
