// The metrics of one reading, resource by resource.
#pragma once

#include <initializer_list>
#include <map>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "components/otelcol/receiver/vcenter/arguments.h"
#include "components/otelcol/shared/telemetry_builder.h"

namespace alloy::otelcol::receiver_vcenter {

class Recorder {
 public:
  Recorder(const Arguments& arguments, uint64_t now) : arguments_(arguments), now_(now) {}

  // Begins a resource, to which the following metrics belong.
  void begin_resource();
  void attribute(ResourceAttribute which, std::string_view value);

  using Attributes = std::initializer_list<std::pair<std::string_view, otlp::AnyValue>>;
  // Does nothing for a metric that is switched off. A `time` of 0 means now.
  void add(Metric metric, int64_t value, Attributes attributes = {}, uint64_t time = 0) {
    add(metric, otlp::NumberValue::of(value), attributes, time);
  }
  void add_real(Metric metric, double value, Attributes attributes = {}, uint64_t time = 0) {
    add(metric, otlp::NumberValue::of(value), attributes, time);
  }
  otlp::Part build() const { return metrics_.build(); }

 private:
  struct Point {
    otlp::NumberDataPoint* made = nullptr;
    otlp::NumberValue total;
    int64_t count = 0;
  };

  void add(Metric metric, const otlp::NumberValue& value, Attributes attributes, uint64_t time);

  const Arguments& arguments_;
  const uint64_t now_;
  TelemetryBuilder<otlp::Metric> metrics_;
  std::vector<std::pair<std::string_view, std::string_view>> resource_attributes_;
  otlp::ScopeItems<otlp::Metric>* scope_ = nullptr;      // Null: the resource has no metric yet.
  std::vector<std::pair<Metric, otlp::Metric*>> known_;  // The metrics of the current resource.
  bool is_admitted_ = true;  // False if a filter leaves the current resource out.
  // The key is the metric's index, the time, and the encoded attributes that are kept.
  std::map<std::tuple<size_t, uint64_t, std::string>, Point> merged_;
};

}  // namespace alloy::otelcol::receiver_vcenter
