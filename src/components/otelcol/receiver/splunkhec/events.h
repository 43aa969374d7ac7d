// Events as Splunk's HTTP Event Collector takes them
// (docs.splunk.com/Documentation/Splunk/latest/Data/FormateventsforHTTPEventCollector).
#pragma once

#include <array>
#include <map>
#include <string>
#include <string_view>

#include "components/otelcol/receiver/splunkhec/arguments.h"
#include "components/otelcol/shared/telemetry_builder.h"

namespace alloy::otelcol::receiver_splunkhec {

inline constexpr std::string_view invalid_format = R"({"text":"Invalid data format","code":6})";

// Information that applies to all events of a request.
struct Context {
  const AttributeNames* names = nullptr;
  std::string_view access_token;  // If empty, events get no token attribute.
  bool takes_logs = true;
  bool takes_metrics = true;
};

// The origin of an event, in the order of AttributeNames.
struct Origin {
  std::string_view source;
  std::string_view sourcetype;
  std::string_view index;
  std::string_view host;
};

struct Telemetry {
  otlp::Part logs;
  otlp::Part metrics;
};

// An error's message is the body of the response with status 400.
Result<Telemetry> read_events(std::string_view body, const Context& context);
// Turns raw text into records. A `time_ns` of 0 means that the time is unknown.
Result<otlp::Part> read_raw(std::string_view body, Splitting splitting, const Origin& origin,
                            uint64_t time_ns, const Context& context);

}  // namespace alloy::otelcol::receiver_splunkhec
