// For tests of exporters that repeat a text with each item or bucket.
#pragma once

#include <string>

#include <fmt/format.h>

#include "base/protobuf.h"
#include "wire/otlp_json.h"

namespace alloy::otelcol {

// Returns a LogsData message whose log records have a short body and share a resource of this size.
inline std::string records_of_large_resource(size_t resource_bytes, size_t records) {
  ProtobufWriter value;
  value.text(1, std::string(resource_bytes, 'x'));
  ProtobufWriter attribute;
  attribute.text(1, "service.name");
  attribute.message(2, value);
  ProtobufWriter resource;
  resource.message(1, attribute);
  ProtobufWriter body;
  body.text(1, "kind=event event_name=e");
  ProtobufWriter record;
  record.message(5, body);
  ProtobufWriter scope;
  for (size_t i = 0; i < records; ++i) scope.message(2, record);
  ProtobufWriter resource_logs;
  resource_logs.message(1, resource);
  resource_logs.message(2, scope);
  ProtobufWriter logs;
  logs.message(1, resource_logs);
  return logs.bytes();
}

// Returns a MetricsData message with one cumulative point, whose bounds are 0, 1, 2 and so on.
inline std::string histogram_with_long_label(size_t label_bytes, size_t bounds,
                                             std::string_view name = "h") {
  std::string counts = "1";
  std::string limits;
  for (size_t i = 0; i < bounds; ++i) {
    counts += ",0";
    limits += fmt::format("{}{}", i == 0 ? "" : ",", i);
  }
  return wire::otlp_from_json(
             otlp::Signal::metrics,
             fmt::format(R"({{"resourceMetrics":[{{"scopeMetrics":[{{"metrics":[{{"name":"{}",)"
                         R"("histogram":{{"aggregationTemporality":2,)"
                         R"("dataPoints":[{{"count":1,"timeUnixNano":"1000000",)"
                         R"("attributes":[{{"key":"k","value":{{"stringValue":"{}"}}}}],)"
                         R"("bucketCounts":[{}],"explicitBounds":[{}]}}]}}}}]}}]}}]}})",
                         name, std::string(label_bytes, 'x'), counts, limits))
      .value();
}

}  // namespace alloy::otelcol
