// Spans in Datadog's model: an operation, the resource that it worked on, tags and numbers
// (docs.datadoghq.com/opentelemetry/mapping/semantic_mapping).
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "components/otelcol/exporter/datadog/arguments.h"
#include "components/otelcol/exporter/datadog/shared_tags.h"
#include "signals/otlp/messages.h"

namespace alloy::otelcol::exporter_datadog {

struct DatadogSpan {
  std::string service;
  std::string name;  // The operation, such as "http.server.request".
  std::string resource;
  std::string type;
  std::string kind;
  uint64_t trace_id = 0;
  uint64_t span_id = 0;
  uint64_t parent_id = 0;
  uint64_t start = 0;
  uint64_t duration = 0;
  bool is_error = false;
  bool is_top_level = false;  // The span is an entry point of its service.
  bool is_measured = false;
  SharedTags::Own meta;
  const SharedTags* of_resource = nullptr;  // The resource's tags, which `meta` overrides.
  std::map<std::string, double, std::less<>> metrics;

  std::string tag(std::string_view key) const {
    const auto found = meta.find(key);
    if (found != meta.end()) return found->second;
    const otlp::AnyValue* const shared = of_resource->find(key);
    return shared == nullptr ? std::string() : shared->to_text();
  }
  size_t bytes() const {
    size_t sum = sizeof *this + service.size() + name.size() + resource.size() + type.size();
    for (const auto& [key, value] : meta) sum += 2 * sizeof key + key.size() + value.size();
    for (const auto& [key, value] : metrics) sum += 2 * sizeof key + key.size();
    return sum + of_resource->bytes();
  }
  // Encodes the span as a datadog.trace.Span.
  std::string message() const;
};

// What spans take from their resource. It is prepared once, so that no span has to read all of it.
// The resource and the scratch space own the values.
struct SpanResource {
  SpanResource(const otlp::Attributes& resource, Scratch& scratch);

  const otlp::Attributes attributes;  // Values that spans use as names are truncated.
  std::map<std::string_view, const otlp::AnyValue*> by_key;
  const SharedTags tags;
};

// Spans are only marked as entry points if their kind requires it.
DatadogSpan datadog_span(const otlp::Span& span, const SpanResource& resource,
                         const otlp::Scope& scope, const TraceArguments& arguments);

// Normalizes a text as Datadog does for service names and tag values.
std::string normalized_tag(std::string_view text, size_t length_max = 200);

}  // namespace alloy::otelcol::exporter_datadog
