#include "components/otelcol/exporter/splunkhec/events.h"

#include "components/otelcol/exporter/splunkhec/fields.h"
#include "signals/otlp/messages.h"
#include "text/hex.h"

namespace alloy::otelcol::exporter_splunkhec {
namespace {

constexpr std::string_view profiles_scope = "otel.profiling";

bool has_body(const otlp::LogRecord& record) {
  const otlp::AnyValue& body = record.body;
  return !body.is(otlp::AnyKind::none) && !(body.is(otlp::AnyKind::text) && body.as_text().empty());
}

HecEvent log_event(const otlp::Resource& resource, const otlp::LogRecord& record,
                   const EventSettings& settings, OutputBudget& budget) {
  Fields fields;
  if (!record.span_id.empty()) fields["span_id"] = json_text(to_hex(record.span_id));
  if (!record.trace_id.empty()) fields["trace_id"] = json_text(to_hex(record.trace_id));
  if (!record.severity_text.empty()) {
    fields[settings.severity_text_field] = json_text(record.severity_text);
  }
  if (record.severity_number != 0) {
    fields[settings.severity_number_field] = std::to_string(record.severity_number);
  }
  if (!record.event_name.empty()) fields["otel.log.name"] = json_text(record.event_name);
  Origin origin(settings, budget);
  origin.take(resource.attributes, Origin::Values::as_they_are, fields);
  origin.take(record.attributes, Origin::Values::as_they_are, fields);
  std::string body;
  if (settings.is_raw) {
    record.body.append_text(body);
    return {.json = std::move(body), .token = origin.token(), .items = 1};
  }
  body = json_of(record.body);
  const uint64_t time =
      record.time_unix_nano != 0 ? record.time_unix_nano : record.observed_time_unix_nano;
  return {.json = origin.event(time, body, fields), .token = origin.token(), .items = 1};
}

void add_log_events(std::string_view encoded, const EventSettings& settings,
                    OutputList<HecEvent>& events, HecEvents& out) {
  Scratch scratch;
  const otlp::Lazy<otlp::Telemetry<otlp::LogRecord>> logs(encoded, scratch);
  for (const auto& resource : logs.read().resources) {
    for (const auto& scope : resource.read().scopes) {
      const bool is_profile = scope.read().scope.read().name == profiles_scope;
      if (!(is_profile ? settings.has_profiles : settings.has_logs)) {
        out.disabled += scope.read().items.size();
        continue;
      }
      for (const auto& record : scope.read().items) {
        if (!settings.is_raw && !has_body(record.read())) {
          ++out.refused;
          continue;
        }
        HecEvent event =
            log_event(resource.read().resource.read(), record.read(), settings, events.budget());
        event.is_profile = is_profile;
        if (!events.add(std::move(event))) return;
      }
    }
  }
}

}  // namespace

HecEvents make_events(otlp::Signal signal, std::string_view encoded, const EventSettings& settings,
                      OutputBudget& budget) {
  HecEvents made;
  OutputList<HecEvent> events(budget);
  switch (signal) {
    case otlp::Signal::logs:
      add_log_events(encoded, settings, events, made);
      break;
    case otlp::Signal::metrics:
      add_metric_events(encoded, settings, events);
      break;
    case otlp::Signal::traces:
      add_span_events(encoded, settings, events);
      break;
  }
  made.events = events.take();
  return made;
}

}  // namespace alloy::otelcol::exporter_splunkhec
