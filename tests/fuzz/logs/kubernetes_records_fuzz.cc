// Whatever an API server sends as an object, it is refused or becomes valid log records, and
// reading it as a description of the server's groups ends too.
#include <cstddef>
#include <cstdint>

#include "components/otelcol/receiver/k8s_events/event_records.h"
#include "components/otelcol/receiver/k8sobjects/object_records.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace alloy;
  const std::string_view json(reinterpret_cast<const char*>(data), size);
  (void)kubernetes::parse_api_versions(json);
  (void)kubernetes::parse_api_resources(json);
  const auto document = JsonDocument::parse(json);
  if (!document) return 0;
  const kubernetes::WholeObject object = kubernetes::decode_whole_object(document->root());
  const kubernetes::ApiResource resource = {"v1", "events", "Event", true};
  otelcol::receiver_k8sobjects::ObjectRecords objects(resource, "", WallTime());
  for (const std::string_view type : {"", "ADDED"}) (void)objects.add(object, type);
  otelcol::TelemetryBuilder<otlp::LogRecord> events;
  (void)otelcol::receiver_k8s_events::add_event(object.json, "", events);
  for (const otlp::Part& logs : {objects.build(), events.build()})
    ASSERT(otlp::check_and_count(otlp::Signal::logs, logs.encoded).has_value());
  return 0;
}
