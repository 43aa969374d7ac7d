// Encodes the objects for the bucket.
#pragma once

#include <string>

#include "base/error.h"
#include "components/otelcol/shared/exporting/output_budget.h"
#include "signals/otlp/batch.h"

namespace alloy::otelcol::exporter_awss3 {

enum class Marshaler : unsigned char { otlp_json, otlp_proto, sumo_ic, body };

// Fails with "unknown marshaler" if the name isn't known.
Result<Marshaler> parse_marshaler(std::string_view name);
// Returns the suffix of file names, such as ".json".
std::string_view suffix_of(Marshaler marshaler);
// Fails with ErrorKind::invalid if the marshaler can't encode the telemetry.
Result<std::string> marshal(Marshaler marshaler, otlp::Signal signal, std::string_view encoded,
                            OutputBudget& budget);

}  // namespace alloy::otelcol::exporter_awss3
