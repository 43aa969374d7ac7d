// The metrics that events have made: counters, gauges, histograms and summaries, each series with
// its own time to live.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "base/clock.h"
#include "base/metrics.h"
#include "base/mutex.h"
#include "components/prometheus/exporter/statsd/mapping_cache.h"
#include "components/prometheus/exporter/statsd/self_metrics.h"
#include "components/shared/page_room.h"

namespace alloy::prometheus::exporter_statsd {

struct CacheOptions {
  CacheKind kind = CacheKind::lru;
  size_t size_max = 0;  // 0 disables the cache.
};

class MetricStore {
 public:
  // Series are limited, since anybody who reaches the port can create them, and they may never
  // expire.
  static constexpr size_t series_default_max = 1'000'000;

  MetricStore(MappingConfig config, CacheOptions cache, SelfCounters& counters, Clock& clock,
              PageRoom room, size_t series_max = series_default_max);

  // May be called from any thread.
  void handle(Event& event);
  void remove_stale();
  // Samples take several times the memory of their text. So whenever `out` has many, it is passed
  // to `take_part` and then emptied.
  void collect(MetricFamilies& out,
               const std::function<void(const MetricFamilies&)>& take_part = nullptr);

 private:
  struct HistogramState {
    std::vector<double> bounds;
    std::vector<double> counts;  // One count per bound, and one above all bounds.
    double sum = 0;
  };
  struct SummaryState {
    QuantileWindow window;
    double count = 0;
    double sum = 0;
  };
  struct Series {
    SteadyTime last_seen;
    Duration ttl{};
    PageRoom::Share share;
    std::variant<double, HistogramState, SummaryState> state = 0.0;
  };
  struct Family {
    MetricType type = MetricType::counter;
    std::string help;
    std::map<MetricLabels, Series> series;
    // Series counts per set of label names.
    std::map<std::vector<std::string>, size_t> label_names;
  };

  // Applies the mapping rules to the event's name.
  MappedName map(const Event& event) REQUIRES(mutex_);
  bool has_other_type(const std::string& name, MetricType type) const REQUIRES(mutex_);
  bool conflicts(const std::string& name, MetricType type) const REQUIRES(mutex_);
  // Returns the series, or null if it can't be created. Such failures are counted.
  Series* find_or_add(const std::string& name, const Event& event, const Mapping& mapping)
      REQUIRES(mutex_);
  void record(Series& series, EventType type, const Measurement& measurement);
  void remove_stale(Family& family) REQUIRES(mutex_);
  void collect_series(const std::string& name, const MetricLabels& labels, Series& series,
                      std::vector<MetricSample>& out);

  SelfCounters& counters_;
  Clock& clock_;
  const size_t series_max_;

  Mutex mutex_;
  PageRoom room_ GUARDED_BY(mutex_);
  Mapper mapper_ GUARDED_BY(mutex_);
  std::optional<MappingCache> cache_ GUARDED_BY(mutex_);
  std::map<std::string, Family> families_ GUARDED_BY(mutex_);
  size_t series_ GUARDED_BY(mutex_) = 0;  // The number of series in all families.
};

}  // namespace alloy::prometheus::exporter_statsd
