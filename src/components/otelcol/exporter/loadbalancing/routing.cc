#include "components/otelcol/exporter/loadbalancing/routing.h"

#include <algorithm>
#include <map>
#include <xxhash.h>

#include <fmt/format.h>

#include "base/text.h"
#include "components/otelcol/shared/bulk/document_writer.h"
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

std::string span_service_key(std::string_view service) {
  return fmt::format("{}={}|", service_attribute, service);
}

std::string key_of(RoutingKey key, const Lazy<otlp::Span>& span) {
  if (key == RoutingKey::trace_id) return std::string(span.read().trace_id);
  return span_service_key(service_of(span.read().attributes));
}

std::string key_of(RoutingKey, const Lazy<otlp::LogRecord>& record) {
  const std::string_view trace = record.read().trace_id;
  if (!trace.empty()) return to_hex(trace);
  // Records without a trace go anywhere, but the same one always to the same place.
  const std::string_view encoded = record.encoded();
  return fmt::format("{:x}", XXH64(encoded.data(), encoded.size(), 0));
}

std::string key_of(RoutingKey, const Lazy<Metric>& metric) {
  return std::string(metric.read().name);
}

std::string text_of(const auto& item, std::string_view name) {
  using Item = std::remove_cvref_t<decltype(item)>;
  if constexpr (std::is_same_v<Item, otlp::Span>) {
    if (name == "span.name") return std::string(item.name);
    if (name == "span.kind") return std::string(span_kind_name(item.kind));
  } else if constexpr (std::is_same_v<Item, otlp::LogRecord>) {
    if (name == "log.severity") return std::string(item.severity_text);
    if (name == "log.body") return item.body.to_text();
  }
  const otlp::AnyValue* value = item.attributes.find(name);
  return value == nullptr ? std::string() : value->to_text();
}

// The key "NAME=VALUE|NAME=VALUE|", as far as a resource and a scope decide it.
template <class Item>
class AttributesKey {
 public:
  explicit AttributesKey(const std::vector<std::string>& names) {
    for (const std::string& name : names) pairs_.push_back({name, std::nullopt});
  }

  AttributesKey in(const otlp::Attributes& around) const {
    AttributesKey inner = *this;
    for (auto& [name, sum] : inner.pairs_)
      if (const otlp::AnyValue* value = sum ? nullptr : around.find(name))
        sum = sum_of(name, value->to_text());
    // Except for spans, the Collector moves the pairs that are known by now to the front.
    if (std::is_same_v<Item, otlp::Span>) return inner;
    auto open = inner.pairs_.begin();
    for (auto each = open; each != inner.pairs_.end(); ++each)
      if (each->sum) std::rotate(open++, each, each + 1);
    return inner;
  }

  KeySum of(const auto& item) const {
    KeySum key;
    for (const auto& [name, sum] : pairs_)
      key.append(sum ? *sum : sum_of(name, text_of(item, name)));
    return key;
  }

 private:
  struct Pair {
    std::string_view name;  // The Routing owns the name.
    std::optional<KeySum> sum;
  };

  static KeySum sum_of(std::string_view name, std::string_view value) {
    return KeySum::of(fmt::format("{}={}|", name, value));
  }

  std::vector<Pair> pairs_;
};

template <class Item>
class Router {
 public:
  Router(const Routing& routing, const HashRing& ring, std::string_view encoded)
      : key_(routing.key),
        attributes_(routing.attributes),
        ring_(ring),
        telemetry_(encoded, scratch_) {}

  std::vector<RoutedPart> run(otlp::Signal signal) {
    for (const auto& resource : telemetry_.read().resources) {
      if (key_ == RoutingKey::attributes) {
        place_by_attributes(resource);
      } else if constexpr (std::is_same_v<Item, Metric>) {
        key_ == RoutingKey::stream_id ? place_streams(resource) : place_items(resource);
      } else {
        place_items(resource);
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

  // Keys of a resource or scope are hashed once, since they may be long and have many items.
  void place_items(const InResource& resource) {
    const auto of_resource = owner_of(resource.read().resource.read());
    for (const auto& scope : resource.read().scopes) {
      const auto shared =
          of_resource ? of_resource : owner_of_spans(scope.read().scope.read().attributes);
      for (const Lazy<Item>& item : scope.read().items)
        parts_.add(shared ? *shared : ring_.owner(key_of(key_, item)), resource, scope, item);
    }
  }

  // Both overloads return nothing if the backend must be chosen for each item.
  std::optional<size_t> owner_of(const otlp::Resource& resource) const {
    if (std::is_same_v<Item, otlp::Span>) return owner_of_spans(resource.attributes);
    if (key_ == RoutingKey::resource) return ring_.owner(resource_identity(resource));
    const bool is_by_service =
        std::is_same_v<Item, Metric> ? key_ != RoutingKey::metric : key_ == RoutingKey::service;
    if (!is_by_service) return std::nullopt;
    return ring_.owner(service_of(resource.attributes));
  }
  std::optional<size_t> owner_of_spans(const otlp::Attributes& around) const {
    if (!std::is_same_v<Item, otlp::Span> || key_ == RoutingKey::trace_id ||
        around.find(service_attribute) == nullptr)
      return std::nullopt;
    return ring_.owner(span_service_key(service_of(around)));
  }

  void place_by_attributes(const InResource& resource) {
    const auto of_resource = attributes_.in(resource.read().resource.read().attributes);
    for (const auto& scope : resource.read().scopes) {
      const auto of_scope = of_resource.in(scope.read().scope.read().attributes);
      const auto owner = [&](const auto& each) { return ring_.owner(of_scope.of(each)); };
      // As in the Collector, the spans of a trace in one scope follow the first of them.
      std::map<std::string_view, size_t> of_traces;
      for (const Lazy<Item>& item : scope.read().items) {
        if constexpr (std::is_same_v<Item, Metric>) {
          place_points(resource, scope, item, owner);
        } else if constexpr (std::is_same_v<Item, otlp::Span>) {
          const auto [known, is_first] = of_traces.try_emplace(item.read().trace_id);
          if (is_first) known->second = owner(item.read());
          parts_.add(known->second, resource, scope, item);
        } else {
          parts_.add(owner(item.read()), resource, scope, item);
        }
      }
    }
  }

  void place_streams(const InResource& resource) {
    const StreamIdentity of_resource(resource.read().resource.read());
    for (const auto& scope : resource.read().scopes) {
      const StreamIdentity of_scope = of_resource.in(scope.read().scope.read());
      for (const Lazy<Metric>& metric : scope.read().items) {
        const StreamIdentity of_metric = of_scope.in(metric.read());
        place_points(resource, scope, metric, [&](const auto& point) {
          return ring_.owner(of_metric.of_point(point.attributes));
        });
      }
    }
  }

  // The points of one metric may belong to several backends.
  void place_points(const InResource& resource, const auto& scope, const Lazy<Metric>& metric,
                    const auto& owner) {
    otlp::visit_data(metric.read(), [&](const auto& data) {
      for (const auto& point : data.read().points)
        parts_.add_point(owner(point.read()), resource, scope, metric, data, point);
    });
  }

  const RoutingKey key_;
  const AttributesKey<Item> attributes_;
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
  if (name == "attributes") return RoutingKey::attributes;
  return std::nullopt;
}

std::vector<RoutedPart> route(Routing routing, const HashRing& ring, otlp::Signal signal,
                              std::string_view encoded) {
  if (routing.key == RoutingKey::by_signal)
    routing.key = signal == otlp::Signal::traces ? RoutingKey::trace_id : RoutingKey::service;
  switch (signal) {
    case otlp::Signal::traces:
      return Router<otlp::Span>(routing, ring, encoded).run(signal);
    case otlp::Signal::metrics:
      return Router<Metric>(routing, ring, encoded).run(signal);
    case otlp::Signal::logs:
      return Router<otlp::LogRecord>(routing, ring, encoded).run(signal);
  }
  return {};
}

}  // namespace alloy::otelcol::loadbalancing
