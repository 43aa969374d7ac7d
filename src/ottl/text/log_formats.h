// Formats of log lines that appliances and web servers write.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/error.h"

namespace alloy::ottl {

using TextPairs = std::vector<std::pair<std::string, std::string>>;

// CEF and LEEF: a header, and behind it keys with values.
struct SecurityEvent {
  TextPairs header;  // Has keys such as "cef.version" or "leef.vendor".
  TextPairs attributes;
};
// The line may begin with a syslog header.
Result<SecurityEvent> parse_cef(std::string_view line);
Result<SecurityEvent> parse_leef(std::string_view line);

// The common log format of web servers, and the combined one with referrer and user agent.
struct AccessLine {
  std::string host, identity, user, timestamp, request, status, bytes, referer, user_agent;
};
enum class AccessFormat : unsigned char { common, combined };
Result<AccessLine> parse_access_line(std::string_view line, AccessFormat format);

// The extended log format of the W3C: directives, and entries by the fields that they name.
struct ExtendedLog {
  TextPairs directives;  // Known directives except #Fields, with keys such as "start_date".
  std::vector<std::string> fields;
  std::vector<TextPairs> entries;
};
Result<ExtendedLog> parse_extended_log(std::string_view text);

}  // namespace alloy::ottl
