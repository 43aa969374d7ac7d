// Converts configuration values to OTLP attribute values.
#pragma once

#include "signals/otlp/any_value.h"
#include "values/value.h"

namespace alloy::otlp {

// Says what becomes of capsules with fields, such as targets.
enum class Capsules : uint8_t { empty, maps };

// All texts are kept in the scratch memory. What telemetry has no kind for becomes an empty value.
AnyValue copy_configured_value(const Value& value, Scratch& scratch,
                               Capsules capsules = Capsules::empty);

}  // namespace alloy::otlp
