// Converts InfluxDB points to metrics. Prometheus types that Telegraf has converted are restored,
// from both of its formats. Any other field becomes a gauge with the name "measurement_field".
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "components/otelcol/receiver/influxdb/line_protocol.h"
#include "components/otelcol/shared/telemetry_builder.h"
#include "signals/otlp/request_budget.h"

namespace alloy::otelcol::receiver_influxdb {

class MetricWriter {
 public:
  explicit MetricWriter(size_t request_bytes = 0) : budget_(request_bytes) {}

  Scratch& scratch() { return builder_.scratch(); }
  void add(const Point& point, uint64_t time_ns);
  // Returns the number of fields that were left out, since metrics can't hold texts or booleans.
  size_t left_out() const { return left_out_; }
  // Fails if the points' tags, which the metric of each field repeats, exceed the budget.
  Result<otlp::Part> build();

 private:
  using Builder = TelemetryBuilder<otlp::Metric>;
  enum class Type : uint8_t { gauge, sum, histogram, summary };

  // A histogram or summary; its lines may come one by one.
  struct Distribution {
    uint64_t time_ns = 0;
    uint64_t start_ns = 0;
    double count = 0;
    double sum = 0;
    std::vector<std::pair<double, double>> buckets;  // Pairs of upper bound and cumulative count.
    std::vector<std::pair<double, double>> quantiles;
  };
  // The information in a point's tags, besides its own attributes.
  struct Place {
    Builder::ScopeItems* scope = nullptr;
    otlp::Attributes attributes;
    bool is_delta = false;
    uint64_t start_ns = 0;
    std::string key;  // Identifies the scope and resource.
  };

  Place place_of(const Point& point);
  otlp::Metric& metric_of(const Place& place, std::string_view name, Type type);
  void add_number(const Place& place, std::string_view name, Type type, const FieldValue& value,
                  uint64_t time_ns);
  // Adds a distribution if the fields of the point represent one, or if the point is a part of one.
  bool add_distribution(const Place& place, const Point& point, uint64_t time_ns);
  bool add_line_of_distribution(const Place& place, const Point& point, uint64_t time_ns);
  void write(const Place& place, std::string_view name, Distribution& distribution);

  struct Waiting {
    Place place;
    std::string name;
    Distribution distribution;
  };

  Builder builder_;
  std::map<std::string, Builder::ResourceItems*, std::less<>> resources_;
  std::map<std::string, Builder::ScopeItems*, std::less<>> scopes_;
  std::map<std::string, otlp::Metric*, std::less<>> metrics_;
  // The key is the place, name, time and attributes.
  std::map<std::string, Waiting, std::less<>> waiting_;
  size_t left_out_ = 0;
  otlp::RequestBudget budget_;
};

}  // namespace alloy::otelcol::receiver_influxdb
