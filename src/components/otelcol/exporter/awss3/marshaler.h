// Encodes the objects for the bucket.
#pragma once

#include <string>

#include "base/error.h"
#include "components/otelcol/shared/exporting/output_budget.h"
#include "signals/otlp/batch.h"

namespace alloy::otelcol::exporter_awss3 {

enum class Marshaler : unsigned char { otlp_json, otlp_proto, sumo_ic, body };

// "unknown marshaler" for any other name.
Result<Marshaler> parse_marshaler(std::string_view name);
// The suffix of files: ".json"
std::string_view suffix_of(Marshaler marshaler);
// Kind invalid for telemetry that has no such form.
Result<std::string> marshal(Marshaler marshaler, otlp::Signal signal, std::string_view encoded,
                            OutputBudget& budget);

}  // namespace alloy::otelcol::exporter_awss3
