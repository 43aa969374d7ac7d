// Makes metrics of all series, in batches of a limited size: a backend takes only so much at once,
// and one batch of all series would need more memory than they do.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "components/otelcol/connector/spanmetrics/arguments.h"
#include "components/otelcol/connector/spanmetrics/series.h"

namespace alloy::otelcol::spanmetrics {

class Report {
 public:
  struct Options {
    uint64_t time_unix_nano = 0;
    size_t points_max = 0;  // The most points per batch.
    bool is_last = false;   // This is the last report of its series.
  };
  // The arguments must outlive the report.
  Report(const Arguments& arguments, Options options) : arguments_(arguments), options_(options) {}

  // Makes the next batch and returns the number of its points; 0: the report is complete. Series
  // may come and go between two calls.
  size_t make_batch(Resources& resources);
  std::string_view batch() const { return batch_; }

 private:
  using Scope = otlp::Lazy<otlp::ScopeItems<otlp::Metric>>;
  enum class Stage : uint8_t { calls, durations, events, done };

  bool is_full() const;
  void add_metrics(ResourceMetrics& metrics, const Scope& scope);
  template <class Kind>
  void add_metric(std::string_view name, SeriesMap<Kind>& series, const Scope& scope);
  void add_point(CountSeries& series, const otlp::Lazy<otlp::Metric>& metric);
  void add_point(DurationSeries& series, const otlp::Lazy<otlp::Metric>& metric);
  otlp::Messages<otlp::Exemplar> take_exemplars(Series& series);
  otlp::Temporality temporality() const;

  const Arguments& arguments_;
  const Options options_;
  Scratch scratch_;
  std::string batch_;
  size_t points_ = 0;  // The points in the current batch.
  size_t bytes_ = 0;   // The size of the batch's point attributes.
  // The next batch begins at the first resource and series whose hashes aren't below these.
  otlp::Digest resource_;
  Stage stage_ = Stage::calls;
  otlp::Digest series_;
};

}  // namespace alloy::otelcol::spanmetrics
