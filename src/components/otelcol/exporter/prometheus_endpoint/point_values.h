// Converts the values of each kind of data point, but not the point's labels and times.
#pragma once

#include <optional>

#include "components/otelcol/exporter/prometheus_endpoint/served_point.h"
#include "signals/otlp/messages.h"

namespace alloy::otelcol::exporter_prometheus_endpoint {

// These functions return nothing for a point that Prometheus can't represent.
std::optional<ServedPoint> values_of(const otlp::NumberDataPoint& point);
std::optional<ServedPoint> values_of(const otlp::HistogramDataPoint& point);
std::optional<ServedPoint> values_of(const otlp::ExponentialHistogramDataPoint& point);
std::optional<ServedPoint> values_of(const otlp::SummaryDataPoint& point);

void append_label(PackedLabels& labels, std::string_view name, std::string_view value);

}  // namespace alloy::otelcol::exporter_prometheus_endpoint
