// Datadog's names for what OpenTelemetry has names for too
// (docs.datadoghq.com/opentelemetry/schema_semantics/semantic_mapping).
#pragma once

#include <string>
#include <string_view>

#include "base/memory/scratch.h"
#include "signals/otlp/any_value.h"

namespace alloy::otelcol::receiver_datadog {

// Returns OpenTelemetry's name for a Datadog name, or "" if there is none.
std::string_view known_name(std::string_view name);
// Returns OpenTelemetry's name, or else the name itself.
std::string_view translate_name(std::string_view name, Scratch& scratch);

// Divides tags: "env:prod" describes the resource, and "team:a" the item itself.
struct TagAttributes {
  otlp::Attributes resource;
  otlp::Attributes item;

  void add(std::string_view tag, Scratch& scratch);
  void set_host(std::string_view host, Scratch& scratch);
};

// Appends the attributes to a key, by which items with equal attributes are looked up.
void append_key(const otlp::Attributes& attributes, std::string& key);

}  // namespace alloy::otelcol::receiver_datadog
