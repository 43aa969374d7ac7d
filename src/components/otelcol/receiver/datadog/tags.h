// Datadog's names for what OpenTelemetry has names for too
// (docs.datadoghq.com/opentelemetry/schema_semantics/semantic_mapping).
#pragma once

#include <string>
#include <string_view>

#include "base/memory/scratch.h"
#include "signals/otlp/any_value.h"

namespace alloy::otelcol::receiver_datadog {

// OpenTelemetry's name; empty if it has none.
std::string_view known_name(std::string_view name);
// The same, or else the name itself.
std::string_view translate_name(std::string_view name, Scratch& scratch);

// Divides tags: "env:prod" describes the resource, and "team:a" the item itself.
struct TagAttributes {
  otlp::Attributes resource;
  otlp::Attributes item;

  void add(std::string_view tag, Scratch& scratch);
  void set_host(std::string_view host, Scratch& scratch);
};

// For looking up what has the same attributes.
void append_key(const otlp::Attributes& attributes, std::string& key);

}  // namespace alloy::otelcol::receiver_datadog
