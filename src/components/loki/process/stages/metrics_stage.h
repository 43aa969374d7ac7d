// stage.metrics: counters, gauges and histograms of lines, shown among the program's own metrics.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/metrics.h"
#include "base/mutex.h"
#include "component/services.h"
#include "components/loki/process/stage.h"
#include "components/shared/page_room.h"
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
  // If `source` isn't given, it is set to the metric's name.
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

// All custom metrics of a component, also while its stages change. Their series vanish when they
// are not changed for a while.
class CustomMetrics {
 public:
  struct Series {
    MetricLabels labels;
    PageRoom::Share share;
    size_t own_page_bytes = 0;  // Bytes reserved on the program's /metrics page.
    double value = 0;           // The sum, for histograms.
    std::vector<uint64_t> counts;
    int64_t changed_at = 0;
  };
  struct Metric {
    std::string name;
    std::string help;
    MetricType type = MetricType::counter;
    std::vector<double> bounds;
    int64_t idle_seconds_max = 0;
    std::vector<std::string> bound_texts = {};  // add() formats each bucket's bound.
    std::map<uint64_t, Series> series = {};     // The key is the hash of the labels.
  };
  enum class Change : unsigned char { add, set, observe };

  CustomMetrics(MetricRegistry& registry, Clock& clock, Logger logger, const Services& services,
                const std::string& global_id);

  // The metric is shown for as long as the caller keeps it.
  std::shared_ptr<Metric> add(Metric metric);
  // Changes the series with the labels of a line. Labels that begin with __ are ignored.
  void change(Metric& metric, const LineLabels& labels, Change change, double value,
              int64_t now_seconds);

 private:
  struct State;

  MetricRegistry& registry_;
  const Logger logger_;
  const std::shared_ptr<State> state_;
};

Result<StagePointer> make_stage(const MetricsArguments& arguments, StageContext& context);

}  // namespace alloy::loki::process
