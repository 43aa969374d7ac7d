// Distributes the items of a request over several: each item comes to the part of its key, in the
// resource and the scope that it came in.
//
//   TelemetryParts<otlp::Span, std::string> parts(scratch);
//   parts.add(key, resource, scope, span);  // Of a Telemetry<Span> that lives as long.
//   for (auto& [key, encoded] : parts.encode())
#pragma once

#include <map>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "signals/otlp/points.h"

namespace alloy::otelcol {

template <class Item, class Key>
class TelemetryParts {
 public:
  using Resource = otlp::Lazy<otlp::ResourceItems<Item>>;
  using Scope = otlp::Lazy<otlp::ScopeItems<Item>>;

  explicit TelemetryParts(Scratch& scratch) : scratch_(scratch) {}

  void add(const Key& key, const Resource& resource, const Scope& scope,
           const otlp::Lazy<Item>& item) {
    part_of(key).place_of(scratch_, resource, scope).items.push_back(scratch_, item);
  }

  // Adds one data point. Each part gets a copy of the metric with only its own points.
  template <class Data, class Point>
  void add_point(const Key& key, const Resource& resource, const Scope& scope,
                 const otlp::Lazy<otlp::Metric>& metric, const otlp::Lazy<Data>& data,
                 const otlp::Lazy<Point>& point)
    requires std::is_same_v<Item, otlp::Metric>
  {
    Part& part = part_of(key);
    otlp::ScopeItems<Item>& place = part.place_of(scratch_, resource, scope);
    if (part.metric != &metric) {
      part.metric = &metric;
      part.metric_copy = otlp::Lazy<otlp::Metric>::create(scratch_);
      otlp::Metric& copy = part.metric_copy.edit();
      copy.name = metric.read().name;
      copy.description = metric.read().description;
      copy.unit = metric.read().unit;
      copy.metadata = metric.read().metadata;
      place.items.push_back(scratch_, part.metric_copy);
    }
    auto& into = otlp::same_data_of(part.metric_copy.edit(), metric.read(), data);
    into.edit().temporality = data.read().temporality;
    into.edit().is_monotonic = data.read().is_monotonic;
    into.edit().points.push_back(scratch_, point);
  }

  // Returns the encoded parts in the order of their keys.
  std::vector<std::pair<Key, std::string>> encode() const {
    std::vector<std::pair<Key, std::string>> encoded;
    for (const auto& [key, part] : parts_) {
      part.root.append_to(encoded.emplace_back(key, std::string()).second);
    }
    return encoded;
  }

 private:
  // Items come in order, so only the last one's resource, scope and metric are remembered.
  struct Part {
    otlp::Lazy<otlp::Telemetry<Item>> root;
    const void* resource = nullptr;
    const void* scope = nullptr;
    const void* metric = nullptr;
    Resource resource_copy;
    Scope scope_copy;
    otlp::Lazy<otlp::Metric> metric_copy;

    otlp::ScopeItems<Item>& place_of(Scratch& scratch, const Resource& from_resource,
                                     const Scope& from_scope) {
      if (resource != &from_resource) {
        resource = &from_resource;
        scope = nullptr;
        resource_copy = Resource::create(scratch);
        resource_copy.edit().resource = from_resource.read().resource;
        resource_copy.edit().schema_url = from_resource.read().schema_url;
        root.edit().resources.push_back(scratch, resource_copy);
      }
      if (scope != &from_scope) {
        scope = &from_scope;
        metric = nullptr;
        scope_copy = Scope::create(scratch);
        scope_copy.edit().scope = from_scope.read().scope;
        scope_copy.edit().schema_url = from_scope.read().schema_url;
        resource_copy.edit().scopes.push_back(scratch, scope_copy);
      }
      return scope_copy.edit();
    }
  };

  Part& part_of(const Key& key) {
    const auto [found, is_new] = parts_.try_emplace(key);
    if (is_new) found->second.root = otlp::Lazy<otlp::Telemetry<Item>>::create(scratch_);
    return found->second;
  }

  Scratch& scratch_;
  std::map<Key, Part> parts_;
};

}  // namespace alloy::otelcol
