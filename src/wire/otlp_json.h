// OTLP in JSON (opentelemetry.io/docs/specs/otlp, "JSON Protobuf Encoding"): ids are hexadecimal,
// whole numbers of 64 bits are texts, enums are numbers.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "base/error.h"
#include "signals/otlp/batch.h"

namespace alloy::wire {

// The telemetry of a JSON text in protobuf. Fields that this program does not know are left out.
Result<std::string> otlp_from_json(otlp::Signal signal, std::string_view json);

// Appends telemetry as JSON, on one line.
void append_otlp_json(otlp::Signal signal, std::string_view encoded, std::string& out);
// Passes the same text on in pieces of less than a megabyte, and never holds all of it.
using TakePiece = std::function<void(std::string_view)>;
void write_otlp_json(otlp::Signal signal, std::string_view encoded, const TakePiece& take);

}  // namespace alloy::wire
