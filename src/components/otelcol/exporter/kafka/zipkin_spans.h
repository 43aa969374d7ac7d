// Spans in the second version of Zipkin's model (zipkin.io/zipkin-api).
#pragma once

#include <string>
#include <string_view>

#include "base/error.h"
#include "components/otelcol/shared/exporting/output_budget.h"

namespace alloy::otelcol::exporter_kafka {

enum class ZipkinForm : unsigned char { proto, json };

// All spans of a TracesData in one list. Kind invalid if one has no ids.
Result<std::string> zipkin_spans_of(std::string_view traces, ZipkinForm form, OutputBudget& budget);

}  // namespace alloy::otelcol::exporter_kafka
