// stage.metrics: counters, gauges and histograms of lines, shown among the program's own metrics.
#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "base/metrics.h"
#include "components/loki/process/stage.h"
#include "schema/fields.h"

namespace alloy::loki::process {

struct CommonMetricArguments {
  std::string name;
  std::string description;
  std::string source;
  std::string prefix;
  Duration max_idle_duration = std::chrono::minutes(5);
  std::string value;

  static constexpr auto schema() {
    return fields(
        required<&CommonMetricArguments::name>("name", "Name of the metric, without the prefix."),
        optional<&CommonMetricArguments::description>("description", "Description of the metric."),
        optional<&CommonMetricArguments::source>(
            "source", "Extracted value to use; by default, the one with the metric's name."),
        optional<&CommonMetricArguments::prefix>(
            "prefix", "Prefix of the name; loki_process_custom_ by default."),
        optional<&CommonMetricArguments::max_idle_duration>(
            "max_idle_duration", "How long to keep a series that no longer changes."),
        optional<&CommonMetricArguments::value>("value",
                                                "Only counts lines with this extracted value."));
  }
  // The source is shown as the name where it isn't given.
  Result<> check();
};

struct CounterArguments {
  CommonMetricArguments common;
  std::string action;
  bool match_all = false;
  bool count_entry_bytes = false;

  static constexpr auto schema() {
    return fields(
        inlined<&CounterArguments::common>(),
        required<&CounterArguments::action>("action", "What to do with the value: inc or add."),
        optional<&CounterArguments::match_all>("match_all", "Whether to count every line."),
        optional<&CounterArguments::count_entry_bytes>(
            "count_entry_bytes", "Whether to add the size of the line in bytes."));
  }
  Result<> validate();
};

struct GaugeArguments {
  CommonMetricArguments common;
  std::string action;

  static constexpr auto schema() {
    return fields(inlined<&GaugeArguments::common>(),
                  required<&GaugeArguments::action>(
                      "action", "What to do with the value: set, inc, dec, add or sub."));
  }
  Result<> validate();
};

struct HistogramArguments {
  CommonMetricArguments common;
  std::vector<double> buckets;

  static constexpr auto schema() {
    return fields(inlined<&HistogramArguments::common>(),
                  required<&HistogramArguments::buckets>(
                      "buckets", "Upper boundaries of the buckets, in ascending order."));
  }
  Result<> validate();
};

struct MetricArguments {
  std::optional<CounterArguments> counter;
  std::optional<GaugeArguments> gauge;
  std::optional<HistogramArguments> histogram;

  static constexpr auto schema() {
    return fields(block<&MetricArguments::counter>("counter",
                                                   "A metric that counts lines or adds up values."),
                  block<&MetricArguments::gauge>(
                      "gauge", "A metric with the last value, or one that goes up and down."),
                  block<&MetricArguments::histogram>("histogram",
                                                     "A metric that sorts values into buckets."));
  }
};

struct MetricsArguments {
  std::vector<MetricArguments> metrics;

  static constexpr auto schema() {
    return fields(one_of<&MetricsArguments::metrics>("metric", "The metrics to create."));
  }
};

// One metric and its series, which vanish when they are not changed for a while.
class CustomMetric {
 public:
  CustomMetric(std::string name, std::string help, MetricType type, std::vector<double> bounds,
               int64_t idle_seconds_max)
      : name_(std::move(name)),
        help_(std::move(help)),
        type_(type),
        bounds_(std::move(bounds)),
        idle_seconds_max_(idle_seconds_max) {}

  // Adds to the series with the labels of a line. Labels that begin with __ are ignored.
  void add(const LineLabels& labels, double by, int64_t now_seconds);
  void set(const LineLabels& labels, double value, int64_t now_seconds);
  void observe(const LineLabels& labels, double value, int64_t now_seconds);
  // Shows the series, and then forgets those that are idle.
  void collect(MetricFamilies& out, int64_t now_seconds);

 private:
  struct Series {
    MetricLabels labels;
    double value = 0;  // The sum, for histograms.
    std::vector<uint64_t> counts;
    int64_t changed_at = 0;
  };
  // With the lock held.
  Series& series(const LineLabels& labels, int64_t now_seconds);

  const std::string name_;
  const std::string help_;
  const MetricType type_;
  const std::vector<double> bounds_;
  const int64_t idle_seconds_max_;
  std::mutex mutex_;                   // Guards everything below.
  std::map<uint64_t, Series> series_;  // The key is the hash of the labels.
};

// All custom metrics of a component, also while its stages change.
class CustomMetrics {
 public:
  CustomMetrics(MetricRegistry& registry, Clock& clock);
  void add(const std::shared_ptr<CustomMetric>& metric);

 private:
  struct State {
    std::mutex mutex;  // Guards everything below.
    std::vector<std::weak_ptr<CustomMetric>> metrics;
  };
  std::shared_ptr<State> state_ = std::make_shared<State>();
};

Result<StagePointer> make_stage(const MetricsArguments& arguments, StageContext& context);

}  // namespace alloy::loki::process
