#include "components/otelcol/shared/receiving/switched_metrics_builder.h"

#include <algorithm>

#include "base/contains.h"
#include "base/text.h"
#include "components/otelcol/shared/receiving/merged_numbers.h"

namespace alloy::otelcol {
namespace {

using otlp::NumberValue;

// There are few switches but many resources, and a lookup by key would copy each name.
const ResourceSwitch* find_resource_switch(const Switches& switches, std::string_view name) {
  for (const auto& [key, given] : switches.resource_attributes)
    if (key == name) return &given;
  return nullptr;
}

}  // namespace

SwitchedMetricsBuilder::SwitchedMetricsBuilder(const MetricCatalog& catalog,
                                               const Switches& switches, const Origin& origin)
    : catalog_(catalog),
      switches_(switches),
      builder_({.scope = catalog.scope,
                .version = origin.version,
                .start = origin.start,
                .schema_url = catalog.schema_url},
               origin.now) {
  for (const MetricKind& metric : catalog.metrics) {
    const MetricSwitch usual = {.enabled = metric.by_default == ByDefault::on};
    const auto found = switches.metrics.find(std::string(metric.name));
    const MetricSwitch& given = found == switches.metrics.end() ? usual : found->second;
    Choice& choice = choices_.emplace_back();
    choice.is_on = given.enabled;
    choice.strategy = given.aggregation_strategy.value_or(
        metric.type == MetricKind::Type::gauge ? MergeStrategy::avg : MergeStrategy::sum);
    for (const std::string_view marked : split(metric.attributes, ' ')) {
      const std::string_view name = trim(marked, "?");
      const bool is_kept = given.attributes ? contains(*given.attributes, name) : name == marked;
      if (!is_kept && !name.empty()) choice.left_out.push_back(name);
    }
  }
}

size_t SwitchedMetricsBuilder::index_of(std::string_view metric) const {
  const MetricKind* kind = catalog_.find(metric);
  ASSERT(kind != nullptr);
  return static_cast<size_t>(kind - catalog_.metrics.data());
}

bool SwitchedMetricsBuilder::wants_resource_attribute(std::string_view name) const {
  const ResourceAttributeKind* kind = catalog_.find_resource_attribute(name);
  ASSERT(kind != nullptr);
  const ResourceSwitch* given = find_resource_switch(switches_, name);
  return given == nullptr ? kind->by_default == ByDefault::on : given->enabled;
}

void SwitchedMetricsBuilder::begin_resource(Attributes attributes) {
  builder_.begin_resource({});
  is_resource_admitted_ = true;
  merged_.clear();
  for (const Pair& attribute : attributes) add_to_resource(attribute);
}

void SwitchedMetricsBuilder::add_to_resource(const Pair& attribute) {
  if (!wants_resource_attribute(attribute.name)) return;
  const ResourceSwitch* given = find_resource_switch(switches_, attribute.name);
  if (given != nullptr && !given->admits(attribute.value.to_text())) is_resource_admitted_ = false;
  builder_.add_to_resource(attribute);
}

void SwitchedMetricsBuilder::add(std::string_view metric, NumberValue value,
                                 std::span<const Pair> attributes) {
  const size_t index = index_of(metric);
  if (!choices_[index].is_on || !is_resource_admitted_ || builder_.is_full()) return;
  const MetricKind& kind = catalog_.metrics[index];
  if (kind.values == MetricKind::Values::real) {
    value = NumberValue::of(value.as_real());
  } else if (value.kind == NumberValue::Kind::real) {
    // An unsigned counter that has wrapped around can exceed what OTLP's integers hold.
    const bool fits = value.real >= -0x1p63 && value.real < 0x1p63;
    if (!fits) return;
    value = NumberValue::of(static_cast<int64_t>(value.real));
  }
  if (choices_[index].left_out.empty()) {
    builder_.add_point(kind, value, attributes);
  } else {
    merge(index, value, attributes);
  }
}

void SwitchedMetricsBuilder::merge(size_t index, const NumberValue& value,
                                   std::span<const Pair> attributes) {
  const Choice& choice = choices_[index];
  std::vector<Pair> kept;
  std::string key;
  for (const Pair& attribute : attributes) {
    if (contains(choice.left_out, attribute.name)) continue;
    kept.push_back(attribute);
    otlp::encode_key_value({attribute.name, attribute.value}, key);
  }
  MergedPoint& merged = merged_[{index, std::move(key)}];
  if (++merged.count == 1) merged.point = builder_.add_point(catalog_.metrics[index], value, kept);
  merged.point->value = merge_number(choice.strategy, value, merged.count, merged.total);
}

}  // namespace alloy::otelcol
