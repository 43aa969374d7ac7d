// The receiver that prometheus.remote_write exports: counts what comes and hands it to every
// outbox.
#pragma once

#include <functional>
#include <string>

#include "base/metrics.h"
#include "components/prometheus/remote_write/news_filter.h"
#include "components/prometheus/remote_write/outbox.h"
#include "components/prometheus/remote_write/series_tracker.h"
#include "components/shared/outgoing/storage/sample_route.h"
#include "components/shared/outgoing/writer_input.h"
#include "signals/metrics_receiver.h"

namespace alloy::prometheus::remote_write {

class WriterInput final : public outgoing::WriterInput<MetricBatch, Outbox>,
                          public outgoing::LeadsSamplesToDestinations,
                          public KnowsActiveSeries {
 public:
  // `program` is the registry of the metrics that all components share. It may be null.
  WriterInput(std::string name, SeriesStore& store, MetricRegistry& own, MetricRegistry* program);

  outgoing::OutputIdentity sample_destinations() const override { return destinations(); }
  bool is_active(const Series& series) override { return series_.is_active(series); }
  // The observer is called for every incoming batch. Set it before the first batch arrives.
  void set_observer(std::function<void(const MetricBatch&)> observer) {
    observer_ = std::move(observer);
  }
  SeriesTracker& series() { return series_; }
  // Forgets the series whose last sample is older than `oldest_ms`.
  void sweep(int64_t oldest_ms);

 private:
  Result<> take(const MetricBatch& batch) override;

  struct Counters {
    Counters(MetricRegistry& own, MetricRegistry* program);
    void add(const MetricBatch& batch);

    Counter& samples;
    Counter& exemplars;
    Counter& too_old;
    Gauge& newest_timestamp;
    // Counts the samples of the whole program.
    Counter* samples_in = nullptr;
    Counter* exemplars_in = nullptr;
    Counter* histograms_in = nullptr;
  };

  std::function<void(const MetricBatch&)> observer_;
  NewsFilter news_;
  Counters counters_;
  SeriesTracker series_;
};

}  // namespace alloy::prometheus::remote_write
