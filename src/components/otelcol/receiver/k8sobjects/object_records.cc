#include "components/otelcol/receiver/k8sobjects/object_records.h"

#include "components/otelcol/shared/json_value.h"

namespace alloy::otelcol::receiver_k8sobjects {

using otlp::AnyValue;

ObjectRecords::Builder::ScopeItems& ObjectRecords::scope_of(std::string_view name_space) {
  if (const auto known = scopes_.find(name_space); known != scopes_.end()) return *known->second;
  Builder::ResourceItems& resource = builder_.add_resource();
  if (!name_space.empty()) {
    put(builder_.scratch(), resource.resource.edit().attributes, "k8s.namespace.name",
        AnyValue::text(name_space));
  }
  Builder::ScopeItems& scope = builder_.add_scope(resource);
  scope.scope.edit().name =
      "github.com/open-telemetry/opentelemetry-collector-contrib/receiver/k8sobjectsreceiver";
  scope.scope.edit().version = version_;
  scopes_.emplace(name_space, &scope);
  return scope;
}

Result<> ObjectRecords::add(const kubernetes::WholeObject& object, std::string_view watch_type) {
  TRY(const auto document, JsonDocument::parse(object.json));
  const JsonNode root = document.root();
  if (!root.is_object()) return fail("it is not a JSON object", ErrorKind::invalid);
  Scratch& scratch = builder_.scratch();
  const AnyValue content = to_any_value(root, scratch);
  // In a list of a built-in kind, only the list itself has `kind` and `apiVersion`.
  if (!root["kind"] && !root["apiVersion"]) {
    put(scratch, content.as_map(), "kind", AnyValue::text(resource_.kind));
    put(scratch, content.as_map(), "apiVersion", AnyValue::text(resource_.api_version));
  }
  otlp::LogRecord& record = builder_.add(scope_of(object.meta.name_space));
  record.observed_time_unix_nano = static_cast<uint64_t>(now_.time_since_epoch().count());
  put(scratch, record.attributes, "k8s.resource.name", AnyValue::text(resource_.plural));
  record.body = content;
  if (watch_type.empty()) return {};
  record.body = AnyValue::map(scratch);
  put(scratch, record.body.as_map(), "type", AnyValue::text(watch_type));
  put(scratch, record.body.as_map(), "object", content);
  if (object.meta.name.empty()) return {};
  put(scratch, record.attributes, "event.domain", AnyValue::text("k8s"));
  put(scratch, record.attributes, "event.name", AnyValue::text(object.meta.name));
  return {};
}

}  // namespace alloy::otelcol::receiver_k8sobjects
