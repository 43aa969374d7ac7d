// The newest data point of a series, in the terms of Prometheus' exposition formats.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/metrics.h"
#include "signals/metrics/native_histogram.h"

namespace alloy::otelcol::exporter_prometheus_endpoint {

// These are labels in one piece of memory: the repeated field 1 of protobuf, whose messages have
// the name in field 1 and the value in field 2.
using PackedLabels = std::string;

struct ServedExemplar {
  PackedLabels labels;
  double value = 0;
  uint64_t time_ns = 0;
};

// This is a bucket of a histogram with the count up to its bound, or a quantile with its value.
struct ServedStep {
  double bound = 0;
  double value = 0;
  std::unique_ptr<ServedExemplar> exemplar = nullptr;
};

struct ServedPoint {
  uint64_t start_ns = 0;
  uint64_t time_ns = 0;
  SteadyTime arrival;
  double value = 0;  // For histograms and summaries, this is the sum.
  uint64_t count = 0;
  std::vector<ServedStep> steps;             // Ascending. A histogram's last bucket is +Inf.
  std::unique_ptr<ServedExemplar> exemplar;  // Only set for a counter.
  std::unique_ptr<NativeHistogram> native;
  PackedLabels description;  // Labels that may change without starting a new series.
};

// A point is immutable, because scrapes share it with the table of series.
struct LabelledPoint {
  PackedLabels labels;
  ServedPoint point;
  size_t page_bytes = 0;  // The approximate size of the point's lines on the page.
};

struct ServedFamily {
  std::string name;
  MetricType type = MetricType::gauge;
  std::string help;
  std::vector<std::shared_ptr<const LabelledPoint>> points = {};
};

}  // namespace alloy::otelcol::exporter_prometheus_endpoint
