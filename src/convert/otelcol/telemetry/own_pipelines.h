// Turns the parts of `service.telemetry` that push the Collector's own telemetry by OTLP into
// ordinary pipelines, whose receivers have the program's metrics, logs and spans.
#pragma once

#include "convert/diagnostics.h"
#include "convert/otelcol/substitutes.h"

namespace alloy::convert::otelcol {

// Warns of the members of a map in `service.telemetry` that the caller doesn't read.
void report_others(const YamlNode& map, std::initializer_list<std::string_view> known,
                   Diagnostics& diagnostics);

// Moves the parts that become pipelines out of `service.telemetry`. `root` must have pipelines.
void add_own_pipelines(YamlNode& root, Diagnostics& diagnostics);

// These functions build the receivers for the program's own telemetry.
void build_own_metrics(const Substitution& substitution);
void build_own_logs(const Substitution& substitution);
void build_own_traces(const Substitution& substitution);

// Passes the resource and a map from our ids to the Collector's to the components that report on
// the program.
void identify_own_telemetry(const YamlNode& root, const Value& ids, SourceReader& reader,
                            std::vector<Component>& components, Diagnostics& diagnostics);

}  // namespace alloy::convert::otelcol
