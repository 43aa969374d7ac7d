// Hashes that identify a resource or the stream of a metric's data points. They are the same as in
// Grafana Alloy's pdatautil and identity packages.
#pragma once

#include <string>

#include "signals/otlp/messages.h"

namespace alloy::otelcol {

// 16 bytes, whatever the order of the attributes is.
std::string hash_of(const otlp::Attributes& attributes);
// "resource/1f2e…"
std::string resource_identity(const otlp::Resource& resource);
// "stream/1f2e…"; `metric` is the one that has the point.
std::string stream_identity(const otlp::Resource& resource, const otlp::Scope& scope,
                            const otlp::Metric& metric, const otlp::Attributes& point);

}  // namespace alloy::otelcol
