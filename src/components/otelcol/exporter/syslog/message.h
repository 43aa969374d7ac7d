// Log records as syslog messages, made of their attributes: what the receivers of syslog put there.
#pragma once

#include <string>

#include "schema/fields.h"
#include "signals/otlp/messages.h"

namespace alloy::otelcol::exporter_syslog {

enum class Protocol : uint8_t { rfc5424, rfc3164 };
constexpr auto enum_names(Protocol) {
  return std::array{EnumName{Protocol::rfc5424, "rfc5424"}, EnumName{Protocol::rfc3164, "rfc3164"}};
}

// Returns the message, including its line end.
std::string format_message(Protocol protocol, const otlp::LogRecord& record);

}  // namespace alloy::otelcol::exporter_syslog
