// Telemetry as requests to Google Cloud's services.
#pragma once

#include <string>
#include <vector>

#include "components/otelcol/exporter/googlecloud/arguments.h"
#include "components/otelcol/exporter/googlecloud/monitored_resource.h"
#include "components/otelcol/exporter/googlecloud/start_times.h"
#include "components/otelcol/shared/exporting/output_budget.h"

namespace alloy::otelcol::exporter_googlecloud {

struct GoogleRequest {
  std::string method;
  std::string project;
  std::string message;
  size_t items = 0;
};

// The requests built from a batch, and the count of items that Google's API can't represent.
struct GoogleRequests {
  std::vector<GoogleRequest> requests;
  size_t refused = 0;
  std::string problem;  // Why the last refused item was dropped.
};

// Builds logging.v2.WriteLogEntries requests, each below Google's size limit.
GoogleRequests log_requests(std::string_view encoded, const LogArguments& arguments,
                            const ResourceLabels& labels, const std::string& project, WallTime now,
                            OutputBudget& budget);

// Builds cloudtrace.v2.BatchWriteSpans requests.
GoogleRequests span_requests(std::string_view encoded, const TraceArguments& arguments,
                             const std::string& project, OutputBudget& budget);

// Builds monitoring.v3.CreateTimeSeries requests.
GoogleRequests metric_requests(std::string_view encoded, const MetricArguments& arguments,
                               const ResourceLabels& labels, const std::string& project,
                               StartTimes& start_times, OutputBudget& budget);
// The description of a metric, which must be sent before its first value.
struct MetricDescriptor {
  std::string project;
  std::string type;
  std::string message;  // An encoded monitoring.v3.CreateMetricDescriptorRequest.
};
std::vector<MetricDescriptor> metric_descriptors(std::string_view encoded,
                                                 const MetricArguments& arguments,
                                                 const ResourceLabels& labels,
                                                 const std::string& project, OutputBudget& budget);

}  // namespace alloy::otelcol::exporter_googlecloud
