#include "components/otelcol/exporter/loadbalancing/routing.h"

#include <xxhash.h>

#include <fmt/format.h>

#include "base/text.h"
#include "components/otelcol/shared/processing/identity_hash.h"
#include "components/otelcol/shared/telemetry_parts.h"
#include "text/hex.h"

namespace alloy::otelcol::loadbalancing {
namespace {

using otlp::Lazy;
using otlp::Metric;

constexpr std::string_view service_attribute = "service.name";

std::string service_of(const otlp::Attributes& attributes) {
  const otlp::AnyValue* name = attributes.find(service_attribute);
  return name == nullptr ? std::string() : name->to_text();
}

std::string key_of(RoutingKey key, const otlp::Resource& resource, const otlp::Scope& scope,
                   const Lazy<otlp::Span>& span) {
  if (key == RoutingKey::trace_id) return std::string(span.read().trace_id);
  for (const otlp::Attributes* attributes :
       {&resource.attributes, &scope.attributes, &span.read().attributes}) {
    if (attributes->find(service_attribute) != nullptr) {
      return fmt::format("{}={}|", service_attribute, service_of(*attributes));
    }
  }
  return fmt::format("{}=|", service_attribute);
}

std::string key_of(RoutingKey key, const otlp::Resource& resource, const otlp::Scope&,
                   const Lazy<otlp::LogRecord>& record) {
  if (key == RoutingKey::service) return service_of(resource.attributes);
  if (key == RoutingKey::resource) return resource_identity(resource);
  const std::string_view trace = record.read().trace_id;
  if (!trace.empty()) return to_hex(trace);
  // Records without a trace go anywhere, but the same one always to the same place.
  const std::string_view encoded = record.encoded();
  return fmt::format("{:x}", XXH64(encoded.data(), encoded.size(), 0));
}

template <class Item>
class Router {
 public:
  Router(RoutingKey key, const HashRing& ring, std::string_view encoded)
      : key_(key), ring_(ring), telemetry_(encoded, scratch_) {}

  std::vector<RoutedPart> run(otlp::Signal signal) {
    for (const auto& resource : telemetry_.read().resources) {
      for (const auto& scope : resource.read().scopes) {
        for (const Lazy<Item>& item : scope.read().items) place(resource, scope, item);
      }
    }
    std::vector<RoutedPart> parts;
    for (auto& [owner, encoded] : parts_.encode()) {
      const size_t items = otlp::count_items(signal, encoded);
      parts.push_back({.owner = owner, .encoded = std::move(encoded), .items = items});
    }
    return parts;
  }

 private:
  using InResource = Lazy<otlp::ResourceItems<Item>>;
  using InScope = Lazy<otlp::ScopeItems<Item>>;

  void place(const InResource& resource, const InScope& scope, const Lazy<Item>& item) {
    const otlp::Resource& from = resource.read().resource.read();
    std::string key;
    if constexpr (std::is_same_v<Item, Metric>) {
      if (key_ == RoutingKey::stream_id) return place_points(resource, scope, item);
      key = key_ == RoutingKey::metric     ? std::string(item.read().name)
            : key_ == RoutingKey::resource ? resource_identity(from)
                                           : service_of(from.attributes);
    } else {
      key = key_of(key_, from, scope.read().scope.read(), item);
    }
    parts_.add(ring_.owner(key), resource, scope, item);
  }

  // The points of one metric may belong to several backends.
  void place_points(const InResource& resource, const InScope& scope, const Lazy<Metric>& metric) {
    otlp::visit_data(metric.read(), [&](const auto& data) {
      for (const auto& point : data.read().points) {
        const std::string key =
            stream_identity(resource.read().resource.read(), scope.read().scope.read(),
                            metric.read(), point.read().attributes);
        parts_.add_point(ring_.owner(key), resource, scope, metric, data, point);
      }
    });
  }

  const RoutingKey key_;
  const HashRing& ring_;
  Scratch scratch_;
  const Lazy<otlp::Telemetry<Item>> telemetry_;
  TelemetryParts<Item, size_t> parts_{scratch_};
};

}  // namespace

std::optional<RoutingKey> routing_key_by_name(std::string_view name) {
  if (name == "traceID") return RoutingKey::trace_id;
  if (name == "service") return RoutingKey::service;
  if (name == "resource") return RoutingKey::resource;
  if (name == "metric") return RoutingKey::metric;
  if (name == "streamID") return RoutingKey::stream_id;
  return std::nullopt;
}

std::vector<RoutedPart> route(RoutingKey key, const HashRing& ring, otlp::Signal signal,
                              std::string_view encoded) {
  if (key == RoutingKey::by_signal)
    key = signal == otlp::Signal::traces ? RoutingKey::trace_id : RoutingKey::service;
  switch (signal) {
    case otlp::Signal::traces:
      return Router<otlp::Span>(key, ring, encoded).run(signal);
    case otlp::Signal::metrics:
      return Router<Metric>(key, ring, encoded).run(signal);
    case otlp::Signal::logs:
      return Router<otlp::LogRecord>(key, ring, encoded).run(signal);
  }
  return {};
}

}  // namespace alloy::otelcol::loadbalancing
