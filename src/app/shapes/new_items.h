// For tests: small requests of OTLP whose long texts differ from those of every other request. A
// component that limits what it keeps by a count, and not by bytes, fills any memory with them.
#pragma once

#include <string>

#include <fmt/format.h>

#include "wire/otlp_json.h"

namespace alloy::app {

inline std::string request_with_new_items(otlp::Signal signal, size_t number, size_t text_bytes) {
  const std::string text = fmt::format("{}{}", number, std::string(text_bytes, 'x'));
  const auto attributes = [&](std::string_view key) {
    return fmt::format(R"("attributes":[{{"key":"{}","value":{{"stringValue":"{}"}}}}])", key,
                       text);
  };
  const auto request = [&](std::string_view plural, std::string_view list, std::string_view items) {
    return fmt::format(R"({{"resource{0}":[{{"resource":{{{1}}},"scope{0}":[{{"{2}":[{3}]}}]}}]}})",
                       plural, attributes("service.name"), list, items);
  };
  const std::string item = attributes("k");
  const auto sum = [&](int temporality) {
    return fmt::format(R"({{"name":"m{0}","sum":{{"aggregationTemporality":{0},"isMonotonic":true,)"
                       R"("dataPoints":[{{"timeUnixNano":"1","asInt":"1",{1}}}]}}}})",
                       temporality, item);
  };
  const std::string client_span = fmt::format(
      R"({{"traceId":"{0:032}","spanId":"{0:016}","name":"s","kind":3,{1}}})", number, item);
  const std::string json = signal == otlp::Signal::traces ? request("Spans", "spans", client_span)
                           : signal == otlp::Signal::metrics
                               ? request("Metrics", "metrics", sum(1) + "," + sum(2))
                               : request("Logs", "logRecords", "{" + item + "}");
  return wire::otlp_from_json(signal, json).value();
}

}  // namespace alloy::app
