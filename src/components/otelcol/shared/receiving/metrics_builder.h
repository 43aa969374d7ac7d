// Builds a receiver's own measurements, with the OpenTelemetry Collector's descriptions and units.
//
//   constexpr MetricKind requests = {"nginx.requests", "Total number of requests", "{requests}",
//                                    MetricKind::Type::counter};
//   MetricsBuilder builder({.scope = ".../nginxreceiver", .version = "1.2", .start = start}, now);
//   builder.begin_resource({{"host.name", "a"}});
//   builder.add(requests, int64_t{5}, {{"state", "active"}});
#pragma once

#include <initializer_list>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "base/clock.h"
#include "components/otelcol/shared/telemetry_builder.h"

namespace alloy::otelcol {

enum class ByDefault : uint8_t { off, on };

struct MetricKind {
  // A counter only grows; a sum may also shrink.
  enum class Type : uint8_t { gauge, sum, counter };
  enum class Values : uint8_t { whole, real };
  std::string_view name;
  std::string_view description;
  std::string_view unit;
  Type type = Type::gauge;

  // Only a SwitchedMetricsBuilder reads the following members.
  Values values = Values::whole;
  ByDefault by_default = ByDefault::on;
  // The names of the attributes, with blanks between them. One that ends in "?" is left out unless
  // the metric's switch lists it.
  std::string_view attributes = {};
};

// A server decides how many points there are, and each of them may repeat a long name. A builder
// therefore takes no more points once it has reached a limit. This function fails for what such a
// builder has made, which must not be passed on.
Result<> check_collection_size(const otlp::Part& metrics);

class MetricsBuilder {
 public:
  struct Origin {
    std::string_view scope;
    std::string_view version;  // The version of the program.
    WallTime start;            // The start time of cumulative sums.
    std::string_view schema_url = {};
  };
  // An attribute. It borrows its texts from the caller.
  struct Pair {
    Pair(std::string_view key, std::string_view text) : Pair(key, otlp::AnyValue::text(text)) {}
    Pair(std::string_view key, int64_t number) : Pair(key, otlp::AnyValue::integer(number)) {}
    Pair(std::string_view key, const otlp::AnyValue& any) : name(key), value(any) {}

    std::string_view name;
    otlp::AnyValue value;
  };

  MetricsBuilder(const Origin& origin, WallTime now) : origin_(origin), now_(now) {}

  // Begins a resource with these attributes, to which the following metrics belong. All texts are
  // kept.
  void begin_resource(std::initializer_list<Pair> attributes);
  void add_to_resource(const Pair& attribute);
  template <class Value>
  void add_to_resource(std::string_view name, const Value& value) {
    add_to_resource(Pair(name, value));
  }
  // Sets the start time of the sums in the following points.
  void set_start(WallTime start) { origin_.start = start; }
  // `kind` must live as long as the builder.
  void add(const MetricKind& kind, int64_t value, std::initializer_list<Pair> attributes = {}) {
    add_point(kind, otlp::NumberValue::of(value), attributes);
  }
  void add(const MetricKind& kind, double value, std::initializer_list<Pair> attributes = {}) {
    add_point(kind, otlp::NumberValue::of(value), attributes);
  }
  // Returns the new point, whose address is stable, or null if the builder is full.
  otlp::NumberDataPoint* add_point(const MetricKind& kind, const otlp::NumberValue& value,
                                   std::span<const Pair> attributes);
  bool is_full() const;

  // Resources without a metric are left out. A full builder returns only an item count, which fails
  // check_collection_size().
  otlp::Part build() const;

 private:
  using Builder = TelemetryBuilder<otlp::Metric>;

  void keep_texts(otlp::Attributes& attributes);

  Origin origin_;
  const WallTime now_;
  Builder builder_;
  size_t points_ = 0;  // A resource counts as two points, since it takes as much memory.
  size_t text_bytes_ = 0;
  // A resource only takes the builder's memory once it has a point.
  Scratch resource_memory_{4 << 10};
  otlp::Attributes resource_;
  Builder::ScopeItems* scope_ = nullptr;
  std::map<const MetricKind*, otlp::Metric*> metrics_;  // The metrics of the current resource.
};

}  // namespace alloy::otelcol
