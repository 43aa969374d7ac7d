// The metrics of prometheus.scrape, with the same names as in Grafana Alloy.
#pragma once

#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "base/duration.h"
#include "base/metrics.h"
#include "components/prometheus/scrape/ingest.h"
#include "components/shared/scraping/shed_scrapes.h"

namespace alloy::prometheus::scrape {

class ScrapeMetrics {
 public:
  explicit ScrapeMetrics(MetricRegistry& registry);

  // The job that the gauges of the pool are labelled with.
  void set_job(const std::string& job);
  void set_targets(size_t count, size_t limit);
  void count_sync(double seconds, size_t failed_targets);
  void count_reload();
  void count_target_limit();
  void count_moved(size_t targets);

  void count_scrape(double seconds, const IngestCounts& counts);
  void count_shed(ShedReason reason, size_t scrapes = 1);
  void count_body_limit();
  // Returns the histogram of the actual intervals of targets with this configured interval.
  Histogram& intervals(Duration configured);

 private:
  struct Numbers;
  struct Row;
  static std::span<const Row> rows();
  static void collect(const Numbers& numbers, MetricFamilies& out);

  MetricRegistry& registry_;
  // The registry reads these values on demand, since separate metrics would be most of the memory
  // of a component without targets. It may keep them alive longer than this object.
  std::shared_ptr<Numbers> numbers_;
  Histogram& duration_;
  Histogram* sync_length_ = nullptr;  // The current job's histogram, set before any target.
};

}  // namespace alloy::prometheus::scrape
