// The labels that the Collector's exporter prometheusremotewrite gives to the series of a resource.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "components/otelcol/exporter/prometheus/arguments.h"
#include "signals/otlp/messages.h"

namespace alloy::otelcol::exporter_prometheus {

using LabelTexts = std::map<std::string, std::string, std::less<>>;

// Tells whether the attribute of a resource is a part of `job` or `instance`.
bool is_identity(std::string_view key);

// The struct only borrows its members. The arguments must have `collector_rules`.
struct CollectorLabels {
  const Arguments& arguments;
  const otlp::Attributes& resource;
  const LabelTexts& identity;

  LabelTexts of_point(const otlp::Scope& scope, const otlp::Attributes& attributes) const;
  // Returns nothing if the series would say nothing, or couldn't be joined with others.
  std::optional<LabelTexts> of_target_info() const;
};

}  // namespace alloy::otelcol::exporter_prometheus
