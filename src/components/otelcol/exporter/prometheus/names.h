// Names of OpenTelemetry as Prometheus takes them
// (opentelemetry.io/docs/specs/otel/compatibility/prometheus_and_openmetrics).
#pragma once

#include <string>
#include <string_view>

namespace alloy::otelcol::exporter_prometheus {

enum class MetricKind : unsigned char { gauge, counter, other };

// `adds_suffixes` appends the unit and "_total": "io" in "By" becomes "io_bytes_total". The
// characters of `also` stay in the name besides letters and digits.
std::string metric_name(std::string_view name, std::string_view unit, MetricKind kind,
                        bool adds_suffixes, std::u32string_view also = {});

std::string label_name(std::string_view name);

}  // namespace alloy::otelcol::exporter_prometheus
