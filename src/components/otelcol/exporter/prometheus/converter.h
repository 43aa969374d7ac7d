// Turns metrics of OpenTelemetry into samples of Prometheus.
#pragma once

#include <deque>
#include <map>
#include <span>
#include <string>
#include <vector>

#include "components/otelcol/exporter/prometheus/arguments.h"
#include "components/otelcol/exporter/prometheus/collector_labels.h"
#include "components/otelcol/exporter/prometheus/names.h"
#include "components/otelcol/exporter/prometheus/ordered_samples.h"
#include "signals/metrics/declared_types.h"
#include "signals/metrics/native_histogram.h"
#include "signals/otlp/messages.h"
#include "signals/otlp/request_budget.h"

namespace alloy::otelcol::exporter_prometheus {

// Builds one batch. The returned views live as long as the converter.
class Converter {
 public:
  // The tenant only counts with `tenant_from_context`, and is borrowed from the batch.
  Converter(SeriesStore& store, const Arguments& arguments, otlp::RequestBudget budget,
            std::string_view tenant = {})
      : store_(store), arguments_(arguments), budget_(budget), tenant_(tenant) {}

  // Fails if the samples would exceed the budget.
  Result<> add(const otlp::Telemetry<otlp::Metric>& metrics);
  std::span<const OfferedSample> samples() const { return samples_; }
  std::span<const Exemplar> exemplars() const { return exemplars_; }
  std::span<const SeriesMetadata> metadata() const { return described_; }
  // Types and start times are kept whatever the arguments say, for components that aggregate.
  DeclaredTypes& types() { return types_; }
  std::span<const CreatedTimestamp> starts() const { return starts_; }
  // Counts data points that Prometheus can't represent: deltas.
  size_t dropped() const { return dropped_; }

 private:
  using Labels = LabelTexts;

  void add_resource(const otlp::ResourceItems<otlp::Metric>& resource);
  void add_target_info(const otlp::Attributes& attributes);
  void add_collector_target_info(int64_t time_ms);
  void add_scope_info(const otlp::Scope& scope);
  void describe(const otlp::Metric& metric);
  void add_metric(const otlp::Metric& metric);
  void add_number(const otlp::NumberDataPoint& point);
  void add_histogram(const otlp::HistogramDataPoint& point);
  void add_custom_buckets(const otlp::HistogramDataPoint& point);
  void add_exponential(const otlp::ExponentialHistogramDataPoint& point);
  void add_summary(const otlp::SummaryDataPoint& point);
  void add_exemplar(const Series* series, const otlp::Exemplar& exemplar);

  // Adds attributes as labels. A later attribute overrides earlier ones and existing labels.
  void add_labels(const otlp::Attributes& attributes, Labels& labels);
  Labels labels_of(const otlp::Attributes& attributes);
  void add_info(const Labels& labels, int64_t time_ms = OfferedSample::now);
  // Returns the series, or null once the memory budget is exceeded.
  const Series* series(std::string_view suffix, const Labels& labels,
                       std::string_view extra_name = {}, std::string_view extra_value = {});
  // Adds a sample. counting() also adds a zero at the counter's start time, if configured.
  template <class Point>
  const Series* sample(const Series* series, const Point& point, double value);
  template <class Point>
  const Series* counting(const Series* series, const Point& point, double value);
  template <class Point>
  void native(const Point& point, NativeHistogram histogram);
  int64_t start_of(uint64_t start_unix_nano) const;

  SeriesStore& store_;
  const Arguments& arguments_;
  otlp::RequestBudget budget_;
  std::string_view tenant_;  // The batch owns the text.
  const otlp::Attributes* resource_attributes_ = nullptr;
  const otlp::Scope* scope_ = nullptr;
  Labels identity_;   // The labels job and instance of the current resource.
  std::string name_;  // The name of the current metric.
  FamilyMetadata metadata_;
  bool is_counter_ = false;
  size_t dropped_ = 0;

  std::vector<SeriesRef> held_;
  std::deque<std::string> texts_;
  std::deque<std::vector<Label>> exemplar_labels_;
  std::deque<NativeHistogram> natives_;
  std::vector<OfferedSample> samples_;
  std::vector<Exemplar> exemplars_;
  std::vector<SeriesMetadata> described_;
  DeclaredTypes types_;
  std::vector<CreatedTimestamp> starts_;
};

}  // namespace alloy::otelcol::exporter_prometheus
