// Names of spans by OpenTelemetry's conventions, where Datadog's only say what kind of work it was.
#pragma once

#include "components/otelcol/receiver/datadog/span.h"

namespace alloy::otelcol::receiver_datadog {

// Sets the span's name and attributes by OpenTelemetry's semantic conventions.
void follow_conventions(const DatadogSpan& from, Scratch& scratch, otlp::Span& span);

}  // namespace alloy::otelcol::receiver_datadog
