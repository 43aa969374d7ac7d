// A builder that knows a receiver's metrics by name, and accepts only the enabled ones.
//
//   SwitchedMetricsBuilder builder(catalog, arguments.switches, {.start = start, .now = now});
//   builder.begin_resource({{"redis.version", version}});
//   builder.add("redis.db.keys", keys, {{"db", "0"}});
//   otlp::Part part = builder.build();
#pragma once

#include <concepts>
#include <initializer_list>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "components/otelcol/shared/receiving/switches.h"

namespace alloy::otelcol {

// Names that the catalog lacks are a bug of the caller.
class SwitchedMetricsBuilder {
 public:
  struct Origin {
    std::string_view version;  // The version of the program. It must outlive the builder.
    WallTime start;            // The start time of cumulative sums.
    WallTime now;
  };
  using Pair = MetricsBuilder::Pair;
  using Attributes = std::initializer_list<Pair>;

  // The catalog and the switches must outlive the builder.
  SwitchedMetricsBuilder(const MetricCatalog& catalog, const Switches& switches,
                         const Origin& origin);

  bool wants(std::string_view metric) const { return choices_[index_of(metric)].is_on; }
  bool wants_resource_attribute(std::string_view name) const;

  // A resource gets all its attributes before its first metric.
  void begin_resource(Attributes attributes = {});
  void add_to_resource(const Pair& attribute);
  template <class Value>
  void add_to_resource(std::string_view name, const Value& value) {
    add_to_resource(Pair(name, value));
  }
  // Adds an attribute that the catalog doesn't know, such as one that the user has named.
  void add_unlisted_to_resource(const Pair& attribute) { builder_.add_to_resource(attribute); }
  void set_start(WallTime start) { builder_.set_start(start); }

  // The catalog decides whether the value is reported as an integer.
  void add(std::string_view metric, double value, Attributes attributes = {}) {
    add(metric, otlp::NumberValue::of(value), attributes);
  }
  void add(std::string_view metric, std::integral auto value, Attributes attributes = {}) {
    add(metric, otlp::NumberValue::of(static_cast<int64_t>(value)), attributes);
  }
  void add(std::string_view metric, otlp::NumberValue value, std::span<const Pair> attributes);

  // Resources without a metric are left out.
  otlp::Part build() const { return builder_.build(); }

 private:
  // A metric's effective settings, from the catalog's defaults and the user's configuration.
  struct Choice {
    bool is_on = false;
    MergeStrategy strategy = MergeStrategy::sum;
    std::vector<std::string_view> left_out;  // The catalog owns these names of attributes.
  };
  struct MergedPoint {
    otlp::NumberDataPoint* point = nullptr;
    otlp::NumberValue total;  // The sum, the minimum or the maximum so far.
    int64_t count = 0;
  };

  size_t index_of(std::string_view metric) const;
  void merge(size_t index, const otlp::NumberValue& value, std::span<const Pair> attributes);

  const MetricCatalog& catalog_;
  const Switches& switches_;
  std::vector<Choice> choices_;  // One choice per metric, in the catalog's order.
  MetricsBuilder builder_;
  bool is_resource_admitted_ = true;
  // The key is the index of the metric and the encoded attributes that are kept.
  std::map<std::pair<size_t, std::string>, MergedPoint> merged_;
};

}  // namespace alloy::otelcol
