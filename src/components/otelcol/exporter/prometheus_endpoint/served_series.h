// The newest point of each series that has had one lately.
#pragma once

#include <map>
#include <optional>

#include "base/clock.h"
#include "base/memory/memory_budget.h"
#include "base/mutex.h"
#include "components/otelcol/exporter/prometheus_endpoint/point_reader.h"
#include "components/otelcol/shared/exporting/output_budget.h"

namespace alloy::otelcol::exporter_prometheus_endpoint {

// The class is thread-safe.
class ServedSeries {
 public:
  // `memory` may be null.
  ServedSeries(Clock& clock, const OutputLimits& limits, MemoryBudget* memory)
      : clock_(clock), limits_(limits), memory_(memory) {}

  // These count the points that are left out.
  struct Dropped {
    size_t type_conflict = 0;  // Points whose name is in use with another metric type.
    size_t too_large = 0;
    size_t page_full = 0;
  };

  void set_expiration(Duration expiration);
  void add(ReadMetric metric, Dropped& dropped);
  void clear();
  // Frees what has expired. While memory is short, no input comes that would do that.
  void sweep();
  // Removes expired series, and returns the size in bytes of the largest metric family.
  size_t prepare_scrape();
  // Returns the family whose name comes next, if there is one. So a scrape never copies them all.
  std::optional<ServedFamily> family_after(std::string_view name);

 private:
  struct Family {
    MetricType type = MetricType::gauge;
    std::string help;
    // Each key points to the labels in its value.
    std::map<std::string_view, std::shared_ptr<const LabelledPoint>> points = {};
  };

  bool lacks_memory() const REQUIRES(mutex_);
  void tidy(SteadyTime now) REQUIRES(mutex_);
  void remove_expired(SteadyTime now) REQUIRES(mutex_);

  Clock& clock_;
  const OutputLimits limits_;
  MemoryBudget* const memory_;
  Mutex mutex_;
  Duration expiration_ GUARDED_BY(mutex_){};
  std::map<std::string, Family, std::less<>> families_ GUARDED_BY(mutex_);
  size_t page_bytes_ GUARDED_BY(mutex_) = 0;
  SteadyTime tidied_at_ GUARDED_BY(mutex_);
};

}  // namespace alloy::otelcol::exporter_prometheus_endpoint
