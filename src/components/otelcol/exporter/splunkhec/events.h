// Telemetry as the events that Splunk's HTTP event collector takes
// (docs.splunk.com/Documentation/Splunk/latest/Data/FormateventsforHTTPEventCollector).
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "components/otelcol/shared/exporting/output_budget.h"
#include "signals/otlp/batch.h"

namespace alloy::otelcol::exporter_splunkhec {

struct EventSettings {
  // The defaults for events without these attributes. Empty means that Splunk decides.
  std::string source;
  std::string source_type;
  std::string index;
  // The names of the attributes that override an event's source, type, index and host.
  std::string source_key = "com.splunk.source";
  std::string source_type_key = "com.splunk.sourcetype";
  std::string index_key = "com.splunk.index";
  std::string host_key = "host.name";
  // Fields for the severity of log records.
  std::string severity_text_field = "otel.log.severity.text";
  std::string severity_number_field = "otel.log.severity.number";
  bool is_raw = false;         // Only the text of log records, a line each.
  bool joins_metrics = false;  // Values with the same dimensions become one event.
  bool has_logs = true;
  bool has_profiles = true;
};

struct HecEvent {
  std::string json;
  std::string token;  // A token in the telemetry, which replaces the exporter's. Usually empty.
  bool is_profile = false;  // Splunk wants profiles in requests of their own.
  size_t items = 0;         // The number of spans, points or records in the event.

  size_t bytes() const { return json.size() + token.size(); }
};

struct HecEvents {
  std::vector<HecEvent> events;
  size_t refused = 0;   // Items that Splunk takes in no form: log records without a body.
  size_t disabled = 0;  // Items that the settings leave out.
};

HecEvents make_events(otlp::Signal signal, std::string_view encoded, const EventSettings& settings,
                      OutputBudget& budget);

}  // namespace alloy::otelcol::exporter_splunkhec
