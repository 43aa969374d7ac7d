// Checks the structure of a Collector's configuration: its sections, the types of its components,
// and the names in its pipelines.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "convert/diagnostics.h"
#include "convert/otelcol/kinds.h"
#include "convert/otelcol/pipelines.h"
#include "text/yaml.h"

namespace alloy::convert::otelcol {

struct StructureError {
  size_t line = 0;  // The YAML line; 0 if the error is about a missing part.
  std::string message;
  std::string advice = {};
};

// Returns false and reports it if the pipelines times the components are too many to translate.
// normalise_service() includes this check.
bool check_pairs(const YamlNode& root, Diagnostics& diagnostics);

// Brings `service` into the form that the checks below expect, without pipelines of profiles or
// the processor `spanmetrics`, and reports what has the wrong shape. Only a configuration with the
// Collector's wiring needs it.
void normalise_service(YamlNode& root, Diagnostics& diagnostics);

// Returns the sections that the Collector doesn't have, and the types that this program doesn't.
std::vector<StructureError> find_unknown_parts(const YamlNode& root, Wiring wiring);
// Returns the errors of find_unknown_parts() as text, each with a line break before it.
std::string find_unknown(const YamlNode& root, Wiring wiring);

// Returns the first thing that `service` lacks, or names although it isn't configured.
std::optional<StructureError> check_service(const YamlNode& root);

// Returns the pipelines of unknown signals, the components that don't pass on the signal of their
// pipeline, and the connectors with only one end. The checks above must have found nothing.
std::vector<StructureError> check_signals(const YamlNode& root);

// Warns of the exporters and connectors that don't take the signal of their pipeline, and removes
// them from it if others do. All checks must have passed.
void leave_out_wrong_exporters(YamlNode& root, Diagnostics& diagnostics);

// Tells whether `service` names the component.
bool is_in_service(const YamlNode& root, Section section, std::string_view id);

}  // namespace alloy::convert::otelcol
