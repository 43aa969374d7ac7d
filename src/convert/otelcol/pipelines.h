// Reads the pipelines of an OpenTelemetry Collector. Those with the same name ("metrics/a" and
// "logs/a") form a group. Each group has its own components, except for receivers.
#pragma once

#include <array>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "text/yaml.h"

namespace alloy::convert::otelcol {

inline constexpr std::array<std::string_view, 3> signal_names = {"metrics", "logs", "traces"};

// Decides which pipelines share their components.
enum class Wiring : unsigned char {
  by_name,       // Each group of pipelines has its own processors, exporters and connectors.
  as_collector,  // Each pipeline is a group with its own processors, and all else exists once.
};

// The ids of its components, as in "otlp/vendor".
struct Pipeline {
  std::string id;
  std::vector<std::string> receivers;
  std::vector<std::string> processors;
  std::vector<std::string> exporters;

  // Returns the components after this one, if it passes something on in this pipeline.
  std::span<const std::string> next(std::string_view id) const;
  bool is_processor(std::string_view id) const;
};

struct PipelineGroup {
  std::string name;  // The group's name, which may be empty.
  std::array<Pipeline, signal_names.size()> pipelines;

  using Ids = std::vector<std::string> Pipeline::*;
  // Returns the ids of all pipelines without duplicates.
  std::vector<std::string> all(Ids ids) const;
};

// Returns the groups sorted by name. Fails for a signal that is unknown or can't be converted.
Result<std::vector<PipelineGroup>> read_pipelines(const YamlNode& pipelines, Wiring wiring);

// These split an id: "otlp/vendor" has the type "otlp" and the name "vendor".
std::string_view type_of(std::string_view id);
std::string_view name_of(std::string_view id);

}  // namespace alloy::convert::otelcol
