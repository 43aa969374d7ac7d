// Makes values of OpenTelemetry from MessagePack.
#pragma once

#include "base/formats/message_pack.h"
#include "signals/otlp/any_value.h"
#include "signals/otlp/request_budget.h"

namespace alloy::otelcol {

// Reads a value of any type. Extensions and numbers beyond int64 become texts. The reader is broken
// afterwards if a key is a list or a map, or if the budget is exceeded.
otlp::AnyValue read_packed_value(MessagePackReader& reader, Scratch& scratch,
                                 otlp::RequestBudget& budget, int depth = 0);

}  // namespace alloy::otelcol
