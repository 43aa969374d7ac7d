// Spans in the model of Jaeger (model.proto of jaeger-idl).
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "components/otelcol/shared/exporting/output_budget.h"

namespace alloy::otelcol::exporter_kafka {

enum class JaegerForm : unsigned char { proto, json };

struct JaegerMessage {
  std::string trace_id;  // In hexadecimal.
  std::string span;

  size_t bytes() const { return trace_id.size() + span.size(); }
};

// Each span of a TracesData by itself, with the process that it is of.
std::vector<JaegerMessage> jaeger_spans_of(std::string_view traces, JaegerForm form,
                                           OutputBudget& budget);

}  // namespace alloy::otelcol::exporter_kafka
