// Settings whose meaning depends on something outside their component: a feature gate, the
// pipelines, or the program's log.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "convert/diagnostics.h"
#include "text/yaml.h"

namespace alloy::convert::otelcol {

struct FeatureGate {
  std::string_view id;
  bool is_on = false;  // The gate's default in the Collector 0.158.
  std::string_view description;
};

// Returns the Collector's feature gates that have an effect here.
std::span<const FeatureGate> feature_gates();

// Rewrites the settings in a tree as it was read. `flags` are the values of --feature-gates.
void apply_feature_gates(YamlNode& root, std::span<const std::string> flags,
                         Diagnostics& diagnostics);

// Rewrites the settings in a checked tree, and warns of components that can never work.
void fit_to_service(YamlNode& root, Diagnostics& diagnostics);

}  // namespace alloy::convert::otelcol
