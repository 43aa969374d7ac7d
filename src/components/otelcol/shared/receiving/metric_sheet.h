// Metrics that a receiver measures itself, with what OpenTelemetry's collector says about them.
//
//   constexpr MetricKind requests = {"nginx.requests", "Total number of requests", "{requests}",
//                                    MetricKind::Type::counter};
//   MetricSheet sheet({.scope = ".../nginxreceiver", .version = "1.2", .start = started}, now);
//   sheet.begin_resource({{"host.name", "a"}});
//   sheet.add(requests, int64_t{5}, {{"state", "active"}});
#pragma once

#include <initializer_list>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "base/clock.h"
#include "components/otelcol/shared/telemetry_builder.h"

namespace alloy::otelcol {

struct MetricKind {
  // A counter only grows; a sum may also shrink.
  enum class Type : uint8_t { gauge, sum, counter };
  std::string_view name;
  std::string_view description;
  std::string_view unit;
  Type type = Type::gauge;
};

class MetricSheet {
 public:
  struct Origin {
    std::string_view scope;
    std::string_view version;  // The version of the program.
    WallTime start;            // Since when sums are counted.
  };
  using Pair = std::pair<std::string_view, std::string_view>;

  MetricSheet(const Origin& origin, WallTime now) : origin_(origin), now_(now) {}

  // Begins a resource with these attributes, to which the following metrics belong. All texts are
  // kept.
  void begin_resource(std::initializer_list<Pair> attributes);
  void add_to_resource(std::string_view name, std::string_view value);
  void add_to_resource(std::string_view name, int64_t value);
  // `kind` must live as long as the sheet.
  void add(const MetricKind& kind, int64_t value, std::initializer_list<Pair> attributes = {}) {
    add_point(kind, attributes).value = otlp::NumberValue::of(value);
  }
  void add(const MetricKind& kind, double value, std::initializer_list<Pair> attributes = {}) {
    add_point(kind, attributes).value = otlp::NumberValue::of(value);
  }

  // Resources without a metric are left out.
  otlp::Part build() const { return builder_.build(); }

 private:
  using Builder = TelemetryBuilder<otlp::Metric>;

  otlp::NumberDataPoint& add_point(const MetricKind& kind, std::initializer_list<Pair> attributes);
  otlp::Attributes keep(std::initializer_list<Pair> attributes);

  const Origin origin_;
  const WallTime now_;
  Builder builder_;
  otlp::Attributes resource_;
  Builder::ScopeItems* scope_ = nullptr;
  std::map<const MetricKind*, otlp::Metric*> metrics_;  // The metrics of the current resource.
};

}  // namespace alloy::otelcol
