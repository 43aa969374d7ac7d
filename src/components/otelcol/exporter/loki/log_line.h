// Formats an OpenTelemetry log record as a line for Loki: JSON, logfmt, or only its body.
#pragma once

#include <string>
#include <string_view>

#include "components/otelcol/shared/exporting/output_budget.h"
#include "signals/otlp/messages.h"

namespace alloy::otelcol::exporter_loki {

enum class LineFormat : uint8_t { json, logfmt, raw };

struct LineParts {
  const otlp::LogRecord& record;
  // The record's attributes without those that became labels, and likewise for `resource`.
  const otlp::Attributes& attributes;
  const otlp::Attributes& resource;
  const otlp::Scope& scope;
};

// In logfmt, each member of a map repeats the keys above it. It returns false if the budget has no
// room for these.
bool append_line(const LineParts& parts, LineFormat format, std::string& out, OutputBudget& budget);

std::string hex_text(std::string_view bytes);

}  // namespace alloy::otelcol::exporter_loki
