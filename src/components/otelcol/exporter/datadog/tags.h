// Converts attributes to Datadog's host names and tags
// (docs.datadoghq.com/opentelemetry/mapping/semantic_mapping).
#pragma once

#include <string>
#include <vector>

#include "signals/otlp/any_value.h"

namespace alloy::otelcol::exporter_datadog {

std::string attribute_text(const otlp::Attributes& attributes, std::string_view name);
// Empty if the attributes name no host.
std::string host_of(const otlp::Attributes& resource);
// Returns the resource's tags, such as "env:prod" and "service:web".
std::vector<std::string> tags_of(const otlp::Attributes& resource);
// Returns the container tags, which traces carry separately.
std::vector<std::pair<std::string, std::string>> container_tags_of(
    const otlp::Attributes& resource);

}  // namespace alloy::otelcol::exporter_datadog
