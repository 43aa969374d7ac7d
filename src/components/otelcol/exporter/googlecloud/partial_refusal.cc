#include "components/otelcol/exporter/googlecloud/partial_refusal.h"

#include <algorithm>

#include "base/protobuf.h"

namespace alloy::otelcol::exporter_googlecloud {

size_t refused_items(const net::grpc::Status& status, size_t items) {
  size_t refused = items;
  for (const net::grpc::StatusDetail& detail : status.details) {
    if (detail.type_url.ends_with("/google.monitoring.v3.CreateTimeSeriesSummary")) {
      for (ProtobufReader summary(detail.value); summary.next();) {
        if (summary.field() == 2) refused = items - std::min<size_t>(items, summary.number());
      }
    } else if (detail.type_url.ends_with("/google.logging.v2.WriteLogEntriesPartialErrors")) {
      refused = 0;  // A map with the error of each entry that was refused.
      for (ProtobufReader errors(detail.value); errors.next();) refused += errors.field() == 1;
    }
  }
  // An error counts as at least one refused item, whatever its details say.
  return std::clamp<size_t>(refused, std::min<size_t>(items, 1), items);
}

}  // namespace alloy::otelcol::exporter_googlecloud
