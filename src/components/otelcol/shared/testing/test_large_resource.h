// For tests of exporters that repeat the resource with each item.
#pragma once

#include <string>

#include "base/protobuf.h"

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

}  // namespace alloy::otelcol
