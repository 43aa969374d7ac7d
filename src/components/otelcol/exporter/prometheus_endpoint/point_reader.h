// Turns the data points of a request into the points that a Collector would serve for them.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "components/otelcol/exporter/prometheus_endpoint/served_names.h"
#include "components/otelcol/exporter/prometheus_endpoint/served_point.h"
#include "signals/otlp/batch.h"
#include "signals/otlp/request_budget.h"

namespace alloy::otelcol::exporter_prometheus_endpoint {

// These settings decide about the names and labels of series.
struct Labelling {
  Naming naming;
  std::map<std::string, std::string> const_labels;
  bool has_scope_labels = true;
  bool has_resource_labels = false;
  bool excludes_service_attributes = false;

  bool operator==(const Labelling&) const = default;
};

struct ReadMetric {
  struct Point {
    PackedLabels labels;
    ServedPoint point;
    bool is_gone = false;  // The series has ended.
  };
  std::string name;
  std::string help;
  MetricType type = MetricType::gauge;
  std::vector<Point> points;
};

struct ReadRequest {
  ReadMetric target_info;
  // These count the data points that are left out.
  size_t deltas = 0;
  size_t invalid = 0;
};

// Each point repeats the labels of its resource and scope, so `keep` gets a metric in pieces. Fails
// if that is too much work; the pieces before it may then come again, which changes no series.
Result<ReadRequest> read_points(const otlp::Batch& batch, const Labelling& labelling,
                                otlp::RequestBudget budget,
                                const std::function<void(ReadMetric)>& keep);

}  // namespace alloy::otelcol::exporter_prometheus_endpoint
