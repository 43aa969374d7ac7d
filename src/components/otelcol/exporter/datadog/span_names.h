// Chooses the name of a span in Datadog according to the conventions of its attributes.
#pragma once

#include <string>

#include "components/otelcol/exporter/datadog/arguments.h"
#include "signals/otlp/messages.h"

namespace alloy::otelcol::exporter_datadog {

struct SpanResource;

inline constexpr size_t resource_length_max = 5000;

// Looks up attributes in the span first, then in its resource.
class SpanLookup {
 public:
  SpanLookup(const otlp::Span& span, const SpanResource& resource)
      : span_(span), resource_(resource) {}

  // Returns the value of the first of these attributes that has one.
  std::string get(std::initializer_list<std::string_view> names) const;
  const otlp::Span& span() const { return span_; }

 private:
  const otlp::Span& span_;
  const SpanResource& resource_;
};

std::string_view kind_name(uint32_t kind);  // Returns a name such as "server".
std::string operation_name(const SpanLookup& lookup, const otlp::Scope& scope,
                           const TraceArguments& arguments);
std::string resource_name(const SpanLookup& lookup, const TraceArguments& arguments);
std::string span_type(const SpanLookup& lookup);

// Returns the SQL statement with "?" in place of its literals.
std::string without_literals(std::string_view sql);

}  // namespace alloy::otelcol::exporter_datadog
