#include "components/otelcol/receiver/k8s_events/event_records.h"

#include "base/ascii.h"
#include "base/time/time_text.h"
#include "text/json_document.h"

namespace alloy::otelcol::receiver_k8s_events {
namespace {

using otlp::AnyValue;

// Returns the number that OpenTelemetry has for the severity, or 0.
uint32_t severity_of(std::string_view type) {
  constexpr std::pair<std::string_view, uint32_t> severities[] = {
      {"normal", 9}, {"warning", 13}, {"error", 17}, {"critical", 21}};
  for (const auto& [name, number] : severities)
    if (ascii::lower(type) == name) return number;
  return 0;
}

uint64_t time_of(JsonNode event) {
  for (const std::string_view name : {"eventTime", "lastTimestamp", "firstTimestamp"})
    if (const auto time = parse_rfc3339(event[name].text()); time > WallTime())
      return static_cast<uint64_t>(time->time_since_epoch().count());
  return 0;
}

// The Collector has Go's default form: "2030-01-01 08:00:00 +0000 UTC".
std::string as_go_time(JsonNode time) {
  std::string text = format_rfc3339(parse_rfc3339(time.text()).value_or(WallTime()));
  text[text.find('T')] = ' ';
  text.pop_back();
  return text + " +0000 UTC";
}

}  // namespace

Result<> add_event(std::string_view json, std::string_view version,
                   TelemetryBuilder<otlp::LogRecord>& logs) {
  TRY(const auto document, JsonDocument::parse(json));
  const JsonNode event = document.root();
  if (!event.is_object()) return fail("it is not a JSON object", ErrorKind::invalid);
  Scratch& scratch = logs.scratch();
  const auto set = [&](otlp::Attributes& attributes, std::string_view key, std::string_view text) {
    put(scratch, attributes, key, AnyValue::text(scratch.keep(text)));
  };
  const JsonNode about = event["involvedObject"];
  auto& resource = logs.add_resource();
  otlp::Attributes& origin = resource.resource.edit().attributes;
  set(origin, "k8s.node.name", event["source"]["host"].text());
  set(origin, "k8s.object.kind", about["kind"].text());
  set(origin, "k8s.object.name", about["name"].text());
  set(origin, "k8s.object.uid", about["uid"].text());
  set(origin, "k8s.object.fieldpath", about["fieldPath"].text());
  set(origin, "k8s.object.api_version", about["apiVersion"].text());
  set(origin, "k8s.object.resource_version", about["resourceVersion"].text());

  auto& scope = logs.add_scope(resource);
  scope.scope.edit().name =
      "github.com/open-telemetry/opentelemetry-collector-contrib/receiver/k8seventsreceiver";
  scope.scope.edit().version = version;

  otlp::LogRecord& record = logs.add(scope);
  record.time_unix_nano = time_of(event);
  record.body = AnyValue::text(scratch.keep(event["message"].text()));
  record.severity_number = severity_of(event["type"].text());
  if (record.severity_number != 0) record.severity_text = scratch.keep(event["type"].text());
  const JsonNode meta = event["metadata"];
  set(record.attributes, "k8s.event.reason", event["reason"].text());
  set(record.attributes, "k8s.event.action", event["action"].text());
  set(record.attributes, "k8s.event.start_time", as_go_time(meta["creationTimestamp"]));
  set(record.attributes, "k8s.event.name", meta["name"].text());
  set(record.attributes, "k8s.event.uid", meta["uid"].text());
  set(record.attributes, "k8s.namespace.name", about["namespace"].text());
  set(record.attributes, "k8s.event.reporting_controller", event["reportingComponent"].text());
  set(record.attributes, "k8s.event.reporting_instance", event["reportingInstance"].text());
  if (const int64_t count = event["count"].integer(); count != 0)
    put(scratch, record.attributes, "k8s.event.count", AnyValue::integer(count));
  return {};
}

}  // namespace alloy::otelcol::receiver_k8s_events
