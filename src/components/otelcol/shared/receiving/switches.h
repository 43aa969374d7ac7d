// The metrics that a receiver has, and the arguments that switch them on and off.
//
//   constexpr MetricKind metrics[] = {{"redis.uptime", "Age.", "s", counter, whole, on}, ...};
//   constexpr ResourceAttributeKind resource_attributes[] = {{"redis.version", on}, ...};
//   constexpr MetricCatalog catalog = {".../redisreceiver", metrics, resource_attributes};
//
// The arguments have `inlined<&T::switches>()`, and their validate() calls switches.check(catalog).
#pragma once

#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "components/otelcol/shared/receiving/metrics_builder.h"
#include "schema/fields.h"
#include "text/patterns/search_expression.h"

namespace alloy::otelcol {

struct ResourceAttributeKind {
  std::string_view name;
  ByDefault by_default = ByDefault::on;
};

// A catalog only holds views of static constants.
struct MetricCatalog {
  std::string_view scope;
  std::span<const MetricKind> metrics;
  std::span<const ResourceAttributeKind> resource_attributes = {};
  std::string_view schema_url = {};

  // Returns the name for messages: "redisreceiver".
  std::string_view owner() const { return scope.substr(scope.rfind('/') + 1); }
  // These return null for an unknown name.
  const MetricKind* find(std::string_view name) const;
  const ResourceAttributeKind* find_resource_attribute(std::string_view name) const;
};

// Says how points are merged that differ only in attributes that are left out.
enum class MergeStrategy : uint8_t { sum, avg, min, max };
constexpr auto enum_names(MergeStrategy) {
  return std::array{EnumName{MergeStrategy::sum, "sum"}, EnumName{MergeStrategy::avg, "avg"},
                    EnumName{MergeStrategy::min, "min"}, EnumName{MergeStrategy::max, "max"}};
}

struct MetricSwitch {
  bool enabled = true;
  std::optional<std::vector<std::string>> attributes;
  std::optional<MergeStrategy> aggregation_strategy;

  static constexpr auto schema() {
    using T = MetricSwitch;
    return fields(optional<&T::enabled>("enabled", "Whether to report the metric."),
                  optional<&T::attributes>("attributes", "Attributes to keep."),
                  optional<&T::aggregation_strategy>("aggregation_strategy",
                                                     "How to merge points that become equal."));
  }
  bool operator==(const MetricSwitch&) const = default;
};

struct ValueFilter {
  std::string strict;
  std::string regexp;
  std::optional<SearchExpression> expression;  // validate() compiles it from `regexp`.

  static constexpr auto schema() {
    return fields(optional<&ValueFilter::strict>("strict", "The whole value."),
                  optional<&ValueFilter::regexp>("regexp", "An expression that occurs in it."));
  }
  Result<> validate();
  bool operator==(const ValueFilter& other) const {
    return strict == other.strict && regexp == other.regexp;
  }

  bool matches(std::string_view value) const {
    return expression ? expression->matches(value) : value == strict;
  }
};

struct ResourceSwitch {
  bool enabled = true;
  std::vector<ValueFilter> metrics_include;
  std::vector<ValueFilter> metrics_exclude;

  static constexpr auto schema() {
    using T = ResourceSwitch;
    return fields(optional<&T::enabled>("enabled", "Whether to report the attribute."),
                  optional<&T::metrics_include>("metrics_include",
                                                "Reports only resources with such a value."),
                  optional<&T::metrics_exclude>("metrics_exclude",
                                                "Leaves resources with such a value out."));
  }
  bool operator==(const ResourceSwitch&) const = default;

  bool admits(std::string_view value) const;
};

struct Switches {
  std::map<std::string, MetricSwitch> metrics;
  std::map<std::string, ResourceSwitch> resource_attributes;

  static constexpr auto schema() {
    return fields(
        optional<&Switches::metrics>(
            "metrics", "[Switches](../reference/metric-switches.md) of metrics, by their names."),
        optional<&Switches::resource_attributes>(
            "resource_attributes",
            "[Switches](../reference/metric-switches.md) of resource attributes, by their names."));
  }
  bool operator==(const Switches&) const = default;

  // Fails for a name that the catalog lacks.
  Result<> check(const MetricCatalog& catalog) const;
};

}  // namespace alloy::otelcol
