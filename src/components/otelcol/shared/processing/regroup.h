// Groups items of telemetry again, so that each resource, scope and metric occurs once.
#pragma once

#include <map>
#include <string>
#include <utility>

#include "components/otelcol/shared/processing/offer.h"
#include "ottl/context.h"
#include "signals/otlp/digest.h"
#include "signals/otlp/request_budget.h"

namespace alloy::otelcol {

template <class Item>
class Regrouped {
 public:
  // Each copy of a resource is charged to the budget. Once that is exceeded, encoded() fails.
  Regrouped(Scratch& scratch, otlp::RequestBudget& budget)
      : scratch_(scratch),
        budget_(budget),
        bytes_max_(budget.bytes_left()),
        root_(otlp::Lazy<otlp::Telemetry<Item>>::create(scratch)) {}

  // Returns the context's scope, within a copy of its resource that also has the `added`
  // attributes.
  const otlp::Lazy<otlp::ScopeItems<Item>>& scope_for(const ottl::Context& context,
                                                      const otlp::Attributes& added = {}) {
    // Items that follow each other are mostly of one scope.
    const Place place(context.resource, context.scope,
                      added.empty() ? otlp::Digest() : otlp::Digest().add(added));
    if (last_ != nullptr && place == last_place_) return *last_;
    if (const auto known = places_.find(place); known != places_.end()) return *known->second;
    const otlp::Resource& resource = context.resource->read();
    const otlp::Scope& scope = context.scope->read();
    if (places_.size() == places_max_) budget_.add_written(budget_.bytes_left() + 1);
    if (last_ != nullptr && budget_.is_exceeded()) return *last_;
    budget_.add_written(otlp::bytes_of(resource.attributes) + otlp::bytes_of(scope.attributes) +
                        scope.name.size() + scope.version.size());
    // Each item may get its own resource, so the lists are reserved at their exact size.
    otlp::Attributes attributes;
    attributes.reserve(scratch_, resource.attributes.size() + added.size());
    for (const otlp::KeyValue& pair : resource.attributes)
      attributes.push_back(scratch_, {pair.key, pair.value.deep_copy(scratch_)});
    for (const otlp::KeyValue& pair : added)
      attributes.set(scratch_, pair.key, pair.value.deep_copy(scratch_));
    otlp::Digest key = otlp::Digest().add(attributes);
    const auto [found, is_new] = resources_.try_emplace(key);
    if (is_new) {
      found->second = otlp::Lazy<otlp::ResourceItems<Item>>::create(scratch_);
      otlp::ResourceItems<Item>& items = found->second.edit();
      items.schema_url = context.resource_schema_url.read();
      items.resource = otlp::Lazy<otlp::Resource>(scratch_);
      items.resource.edit() = resource;
      items.resource.edit().attributes = attributes;
      items.scopes.reserve(scratch_, 1);
      root_.edit().resources.push_back(scratch_, found->second);
    }
    const otlp::Digest scope_key = key.add(scope.name).add(scope.version).add(scope.attributes);
    const auto [scope_found, is_new_scope] = scopes_.try_emplace(scope_key);
    if (is_new_scope) {
      scope_found->second = otlp::Lazy<otlp::ScopeItems<Item>>::create(scratch_);
      otlp::ScopeItems<Item>& items = scope_found->second.edit();
      items.schema_url = context.scope_schema_url.read();
      items.scope = otlp::Lazy<otlp::Scope>(scratch_);
      items.scope.edit() = scope;
      items.items.reserve(scratch_, 1);
      found->second.edit().scopes.push_back(scratch_, scope_found->second);
    }
    last_place_ = place;
    last_ = &scope_found->second;
    places_.emplace(place, last_);
    return *last_;
  }

  // Adds a data point to the scope's metric with the same name and kind, which is created if
  // necessary. `data` belongs to `metric`.
  template <class Data, class Point>
  void add_point(const otlp::Lazy<otlp::ScopeItems<Item>>& scope, const otlp::Metric& metric,
                 const otlp::Lazy<Data>& data, const otlp::Lazy<Point>& point)
    requires std::is_same_v<Item, otlp::Metric>
  {
    const auto [known, is_new] =
        metrics_.try_emplace(MetricPlace(&scope, otlp::type_of(metric), metric.name));
    if (is_new) {
      known->second = otlp::Lazy<otlp::Metric>::create(scratch_);
      otlp::Metric& made = known->second.edit();
      made.name = metric.name;
      made.description = metric.description;
      made.unit = metric.unit;
      made.metadata = metric.metadata;
      scope.edit().items.push_back(scratch_, known->second);
    }
    otlp::Lazy<Data>& same = otlp::same_data_of(known->second.edit(), metric, data);
    if (!same.exists()) {
      same = otlp::Lazy<Data>::create(scratch_);
      same.edit().temporality = data.read().temporality;
      same.edit().is_monotonic = data.read().is_monotonic;
    }
    same.edit().points.push_back(scratch_, point);
  }

  size_t resources() const { return resources_.size(); }
  Result<std::string> encoded() const {
    TRY(budget_.check());
    std::string bytes;
    encode_in_turn(root_, bytes, bytes_max_);
    // The resources were already charged to the budget.
    if (bytes.size() > bytes_max_) budget_.add_written(bytes.size());
    TRY(budget_.check());
    return bytes;
  }

 private:
  // Identifies an item's scope and the attributes that were added to its resource.
  using Place = std::tuple<const void*, const void*, otlp::Digest>;
  using MetricPlace = std::tuple<const void*, otlp::MetricType, std::string_view>;

  // A group takes far more memory here than encoded, so a batch with too many is split in halves.
  static size_t find_places_max() {
    constexpr size_t place_bytes = 1 << 10;
    const uint64_t limit = otlp::RequestBudget::memory_limit();
    return limit > 0 && Offer::terms().may_be_halved ? limit / 4 / place_bytes : SIZE_MAX;
  }

  Scratch& scratch_;
  otlp::RequestBudget& budget_;
  const size_t places_max_ = find_places_max();
  const size_t bytes_max_;
  otlp::Lazy<otlp::Telemetry<Item>> root_;
  std::map<otlp::Digest, otlp::Lazy<otlp::ResourceItems<Item>>> resources_;
  std::map<otlp::Digest, otlp::Lazy<otlp::ScopeItems<Item>>> scopes_;
  std::map<Place, const otlp::Lazy<otlp::ScopeItems<Item>>*> places_;
  std::map<MetricPlace, otlp::Lazy<otlp::Metric>> metrics_;
  Place last_place_;  // The key of the cached scope `last_`.
  const otlp::Lazy<otlp::ScopeItems<Item>>* last_ = nullptr;
};

}  // namespace alloy::otelcol
