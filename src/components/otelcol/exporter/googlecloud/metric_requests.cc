// Metrics as time series of Cloud Monitoring
// (cloud.google.com/monitoring/api/ref_v3/rpc/google.monitoring.v3).
#include <algorithm>
#include <cmath>
#include <set>

#include <fmt/format.h>

#include "base/formats/time_message.h"
#include "base/formats/unicode.h"
#include "base/text.h"
#include "components/otelcol/exporter/googlecloud/managed_prometheus.h"
#include "components/otelcol/exporter/googlecloud/requests.h"
#include "signals/otlp/points.h"

namespace alloy::otelcol::exporter_googlecloud {
namespace {

constexpr size_t series_of_request_max = 200;
constexpr std::string_view boolean_unit = "{gcp.BOOL}";

// The values are those of google.api.MetricDescriptor.
enum class MetricKind : uint8_t { gauge = 1, delta = 2, cumulative = 3 };
enum class ValueType : uint8_t { boolean = 1, whole = 2, real = 3, distribution = 5 };

// One value of a series, ready to be written.
struct SeriesPoint {
  std::string type;
  Labels labels;
  MetricKind kind = MetricKind::gauge;
  ValueType value_type = ValueType::real;
  uint64_t start = 0;
  uint64_t end = 0;
  std::string value;  // An encoded monitoring.v3.TypedValue.
};

std::string type_of_metric(const MetricArguments& arguments, const std::string& name) {
  const bool is_known = std::ranges::any_of(
      arguments.known_domains, [&](const std::string& domain) { return name.contains(domain); });
  return is_known || arguments.prefix.empty() ? name : fmt::format("{}/{}", arguments.prefix, name);
}

std::string real_value(double value) {
  std::string message;
  protobuf::append_double_field(message, 3, value);
  return message;
}

std::string whole_value(int64_t value) {
  std::string message;
  protobuf::append_varint_field(message, 2, static_cast<uint64_t>(value));
  return message;
}

// The fields of a google.api.Distribution, without its buckets.
struct DistributionHead {
  uint64_t count = 0;
  double mean = 0;
  double deviation = 0;
};

std::string distribution_value(const DistributionHead& head, const ProtobufWriter& bucket_options,
                               const std::vector<uint64_t>& counts) {
  ProtobufWriter message;
  message.number(1, head.count);
  message.real(2, head.mean);
  message.real(3, head.deviation);
  message.message(6, bucket_options);
  message.packed(7, counts);
  std::string value;
  protobuf::append_bytes_field(value, 5, message.bytes());
  return value;
}

ProtobufWriter explicit_buckets(std::span<const double> bounds) {
  std::string packed;
  for (const double bound : bounds) protobuf::append_double(packed, bound);
  ProtobufWriter buckets;
  buckets.text(1, packed);
  ProtobufWriter options;
  options.message(3, buckets);
  return options;
}

// An estimate: all values of a bucket lie in its middle.
double squared_deviation(std::span<const double> bounds, const std::vector<uint64_t>& counts,
                         double mean) {
  double deviation = 0;
  double lower = 0;
  for (size_t i = 0; i < counts.size(); ++i) {
    const double middle = i < bounds.size() ? (lower + bounds[i]) / 2 : lower;
    deviation += static_cast<double>(counts[i]) * (middle - mean) * (middle - mean);
    if (i < bounds.size()) lower = bounds[i];
  }
  return deviation;
}

std::vector<uint64_t> to_counts(std::span<const double> numbers) {
  std::vector<uint64_t> counts;
  for (const double number : numbers) {
    counts.push_back(static_cast<uint64_t>(std::max(0.0, number)));
  }
  return counts;
}

class MetricConverter {
 public:
  MetricConverter(const MetricArguments& arguments, StartTimes* start_times, OutputBudget& budget)
      : arguments_(arguments), start_times_(start_times), budget_(budget) {}

  // Calls `each` with the converted points of a metric. `common` has the labels they all share.
  template <class Each>
  void convert(const otlp::Metric& metric, const std::string& series_prefix, const Labels& common,
               const Each& each) {
    const std::string name(metric.name);
    const bool is_cumulative =
        temporality_of(metric) == otlp::Temporality::cumulative || metric.summary.exists();
    otlp::visit_data(metric, [&](const auto& data) {
      for (const auto& lazy_point : data.read().points) {
        const auto& point = lazy_point.read();
        if ((point.flags & otlp::no_recorded_value) != 0) continue;
        if (budget_.is_exceeded()) return;
        Labels labels = common;
        for (const otlp::KeyValue& pair : point.attributes) {
          labels.try_emplace(label_name(pair.key), valid_utf8(pair.value.to_text()));
        }
        std::string series = fmt::format("{}\n{}", series_prefix, name);
        for (const auto& [label, value] : labels) series += fmt::format("\n{}={}", label, value);
        // Each point's name is made from the metadata, so the budget is charged for it per point.
        if (!budget_.take(series.size() + metric.metadata.size())) return;
        const PointFrame frame{metric, name, std::move(labels), std::move(series), is_cumulative};
        add(point, frame, each);
      }
    });
  }

  size_t refused() const { return refused_; }
  const std::string& problem() const { return problem_; }

 private:
  struct PointFrame {
    const otlp::Metric& metric;
    const std::string& name;
    Labels labels;
    std::string series;
    bool is_cumulative;
  };

  static otlp::Temporality temporality_of(const otlp::Metric& metric) {
    auto temporality = otlp::Temporality::unspecified;
    otlp::visit_data(metric, [&](const auto& data) { temporality = data.read().temporality; });
    return temporality;
  }

  // Gives a cumulative point a start time, if it can have one.
  std::optional<CumulativePoint> settle(const PointFrame& frame, CumulativePoint point) {
    const bool is_settled =
        !frame.is_cumulative || !arguments_.cumulative_normalization || start_times_ == nullptr;
    if (is_settled) return point;
    auto settled = start_times_->settle(frame.series, std::move(point));
    if (settled) return *std::move(settled);
    ++refused_;
    problem_ = settled.error().message();
    return std::nullopt;
  }

  SeriesPoint make(const PointFrame& frame, const std::string& name, MetricKind kind,
                   ValueType type, uint64_t start, uint64_t end, std::string value) const {
    const auto& managed = arguments_.managed_prometheus;
    const std::string_view part = std::string_view(name).substr(frame.name.size());
    return {.type = type_of_metric(arguments_,
                                   managed ? managed_name(frame.metric, part, *managed) : name),
            .labels = frame.labels,
            .kind = kind,
            .value_type = type,
            .start = start,
            .end = end,
            .value = std::move(value)};
  }

  template <class Each>
  void add(const otlp::NumberDataPoint& point, const PointFrame& frame, const Each& each) {
    const bool is_whole = point.value.kind == otlp::NumberValue::Kind::integer;
    const bool is_counter = frame.metric.sum.exists() && frame.metric.sum.read().is_monotonic;
    if (!is_counter) {
      if (frame.metric.unit == boolean_unit && is_whole) {
        std::string value;
        protobuf::append_varint_field(value, 1, point.value.integer != 0 ? 1 : 0);
        each(make(frame, frame.name, MetricKind::gauge, ValueType::boolean, 0, point.time_unix_nano,
                  std::move(value)));
        return;
      }
      each(make(frame, frame.name, MetricKind::gauge, is_whole ? ValueType::whole : ValueType::real,
                0, point.time_unix_nano,
                is_whole ? whole_value(point.value.integer) : real_value(point.value.as_real())));
      return;
    }
    const auto settled = settle(frame, {.start = point.start_time_unix_nano,
                                        .time = point.time_unix_nano,
                                        .numbers = {point.value.as_real()}});
    if (!settled) return;
    const double number = settled->numbers.front();
    // Whole numbers that were not changed stay exact, however large.
    const int64_t whole = number == point.value.as_real() ? (is_whole ? point.value.integer : 0)
                                                          : static_cast<int64_t>(number);
    each(make(frame, frame.name, MetricKind::cumulative,
              is_whole ? ValueType::whole : ValueType::real, settled->start, settled->time,
              is_whole ? whole_value(whole) : real_value(number)));
  }

  template <class Each>
  void add(const otlp::HistogramDataPoint& point, const PointFrame& frame, const Each& each) {
    if (!point.sum || point.explicit_bounds.empty()) return;
    CumulativePoint whole{.start = point.start_time_unix_nano,
                          .time = point.time_unix_nano,
                          .numbers = {static_cast<double>(point.count), *point.sum}};
    for (const uint64_t count : point.bucket_counts) {
      whole.numbers.push_back(static_cast<double>(count));
    }
    const auto settled = settle(frame, std::move(whole));
    if (!settled) return;
    const std::span<const double> numbers = settled->numbers;
    const std::vector<uint64_t> counts = to_counts(numbers.subspan(2));
    DistributionHead head{.count = static_cast<uint64_t>(numbers[0])};
    if (numbers[0] > 0) head.mean = numbers[1] / numbers[0];
    if (arguments_.sum_of_squared_deviation) {
      head.deviation = squared_deviation(point.explicit_bounds.span(), counts, head.mean);
    }
    each(make(frame, frame.name, MetricKind::cumulative, ValueType::distribution, settled->start,
              settled->time,
              distribution_value(head, explicit_buckets(point.explicit_bounds.span()), counts)));
  }

  template <class Each>
  void add(const otlp::ExponentialHistogramDataPoint& point, const PointFrame& frame,
           const Each& each) {
    const otlp::ExponentialBuckets& positive = point.positive.read();
    uint64_t below = point.zero_count;
    for (const uint64_t count : point.negative.read().bucket_counts) below += count;
    CumulativePoint whole{
        .start = point.start_time_unix_nano,
        .time = point.time_unix_nano,
        .numbers = {static_cast<double>(point.count), point.sum.value_or(0),
                    static_cast<double>(below)},
        .exponential = CumulativePoint::Buckets{.scale = point.scale, .offset = positive.offset}};
    for (const uint64_t count : positive.bucket_counts) {
      whole.numbers.push_back(static_cast<double>(count));
    }
    const auto settled = settle(frame, std::move(whole));
    if (!settled) return;
    const std::span<const double> numbers = settled->numbers;
    std::vector<uint64_t> counts = to_counts(numbers.subspan(2));
    counts.push_back(0);  // The overflow bucket is empty.
    ProtobufWriter options;
    if (positive.bucket_counts.empty()) {
      constexpr double zero = 0;
      options = explicit_buckets({&zero, 1});
    } else {
      const double growth = std::exp2(std::exp2(-static_cast<double>(point.scale)));
      ProtobufWriter buckets;
      buckets.number(1, positive.bucket_counts.size());
      buckets.real(2, growth);
      buckets.real(3, std::pow(growth, positive.offset));
      options.message(2, buckets);
    }
    DistributionHead head{.count = static_cast<uint64_t>(numbers[0])};
    if (numbers[0] > 0) head.mean = numbers[1] / numbers[0];
    each(make(frame, frame.name, MetricKind::cumulative, ValueType::distribution, settled->start,
              settled->time, distribution_value(head, options, counts)));
  }

  template <class Each>
  void add(const otlp::SummaryDataPoint& point, const PointFrame& frame, const Each& each) {
    const auto settled = settle(frame, {.start = point.start_time_unix_nano,
                                        .time = point.time_unix_nano,
                                        .numbers = {static_cast<double>(point.count), point.sum}});
    if (!settled) return;
    each(make(frame, frame.name + "_sum", MetricKind::cumulative, ValueType::real, settled->start,
              settled->time, real_value(settled->numbers[1])));
    each(make(frame, frame.name + "_count", MetricKind::cumulative, ValueType::real, settled->start,
              settled->time, real_value(settled->numbers[0])));
    for (const auto& quantile : point.quantile_values) {
      if (!budget_.take(frame.series.size())) return;
      SeriesPoint made = make(frame, frame.name, MetricKind::gauge, ValueType::real, 0,
                              point.time_unix_nano, real_value(quantile.read().value));
      made.labels["quantile"] = format_double(quantile.read().quantile);
      each(std::move(made));
    }
  }

  const MetricArguments& arguments_;
  StartTimes* const start_times_;
  OutputBudget& budget_;
  size_t refused_ = 0;
  std::string problem_;
};

ProtobufWriter metric_message(const SeriesPoint& point) {
  ProtobufWriter metric;
  metric.text(3, point.type);
  write_labels(metric, 2, point.labels);
  return metric;
}

std::string series_message(const SeriesPoint& point, const ProtobufWriter& resource,
                           std::string_view unit) {
  ProtobufWriter interval;
  if (point.kind == MetricKind::cumulative) interval.message(1, time_message(point.start));
  interval.message(2, time_message(point.end));
  ProtobufWriter value;
  value.message(1, interval);
  value.text(2, point.value);
  ProtobufWriter series;
  series.message(1, metric_message(point));
  series.message(2, resource);
  series.number(3, static_cast<uint64_t>(point.kind));
  series.number(4, static_cast<uint64_t>(point.value_type));
  series.message(5, value);
  if (!unit.empty()) series.text(8, unit);
  return series.bytes();
}

// Calls `each(project, resource, metric, labels)` for each metric.
template <class Each>
void for_each_metric(std::string_view encoded, const MetricArguments& arguments,
                     const ResourceLabels& resource_labels, const std::string& usual_project,
                     OutputBudget& budget, const Each& each) {
  Scratch scratch;
  const otlp::Lazy<otlp::Telemetry<otlp::Metric>> metrics(encoded, scratch);
  const auto& managed = arguments.managed_prometheus;
  if (managed) add_managed_metrics(metrics.read(), *managed, scratch);
  for (const auto& resource_metrics : metrics.read().resources) {
    const otlp::Resource& resource = resource_metrics.read().resource.read();
    const ProtobufWriter message =
        resource_message(managed ? prometheus_target_of(resource)
                                 : monitored_resource_of(resource, Service::monitoring));
    const std::string project = project_of(resource, usual_project);
    Labels of_resource;
    for (const auto& [name, value] : resource_labels.of(resource)) {
      of_resource[label_name(name)] = value;
    }
    for (const auto& scope_metrics : resource_metrics.read().scopes) {
      const otlp::Scope& scope = scope_metrics.read().scope.read();
      if (!budget.take(resource_metrics.read().resource.encoded().size())) return;
      Labels labels = of_resource;
      if (arguments.instrumentation_library_labels) {
        if (!scope.name.empty()) labels["instrumentation_source"] = valid_utf8(scope.name);
        if (!scope.version.empty()) labels["instrumentation_version"] = valid_utf8(scope.version);
      }
      if (managed && managed->enable_scope_info && !(scope.name.empty() && scope.version.empty())) {
        labels["otel_scope_name"] = valid_utf8(scope.name);
        labels["otel_scope_version"] = valid_utf8(scope.version);
      }
      for (const auto& metric : scope_metrics.read().items) {
        each(project, message, metric.read(), labels);
      }
    }
  }
}

}  // namespace

GoogleRequests metric_requests(std::string_view encoded, const MetricArguments& arguments,
                               const ResourceLabels& resource_labels,
                               const std::string& usual_project, StartTimes& start_times,
                               OutputBudget& budget) {
  // A request has at most one point of a series, so a later point waits for the next round.
  struct Round {
    std::vector<std::string> series;
  };
  std::map<std::string, std::vector<Round>> by_project;
  std::map<std::string, size_t> points_of_series;
  MetricConverter converter(arguments, &start_times, budget);
  for_each_metric(
      encoded, arguments, resource_labels, usual_project, budget,
      [&](const std::string& project, const ProtobufWriter& resource, const otlp::Metric& metric,
          const Labels& labels) {
        converter.convert(metric, resource.bytes(), labels, [&](const SeriesPoint& point) {
          std::string series = series_message(point, resource, metric.unit);
          if (!budget.take(project.size() + series.size())) return;
          const size_t round =
              points_of_series[project + resource.bytes() + metric_message(point).bytes()]++;
          std::vector<Round>& rounds = by_project[project];
          if (rounds.size() <= round) rounds.resize(round + 1);
          rounds[round].series.push_back(std::move(series));
        });
      });
  GoogleRequests made;
  made.refused = converter.refused();
  made.problem = converter.problem();
  const std::string method = fmt::format("/google.monitoring.v3.MetricService/Create{}TimeSeries",
                                         arguments.create_service_timeseries ? "Service" : "");
  for (const auto& [project, rounds] : by_project) {
    for (const Round& round : rounds) {
      for (size_t begin = 0; begin < round.series.size(); begin += series_of_request_max) {
        const size_t end = std::min(round.series.size(), begin + series_of_request_max);
        ProtobufWriter message;
        message.text(3, "projects/" + project);
        for (size_t i = begin; i < end; ++i) message.text(2, round.series[i]);
        made.requests.push_back({method, project, message.bytes(), end - begin});
      }
    }
  }
  return made;
}

std::vector<MetricDescriptor> metric_descriptors(std::string_view encoded,
                                                 const MetricArguments& arguments,
                                                 const ResourceLabels& resource_labels,
                                                 const std::string& usual_project,
                                                 OutputBudget& budget) {
  std::vector<MetricDescriptor> made;
  std::set<std::pair<std::string, std::string>> described;
  MetricConverter converter(arguments, nullptr, budget);
  for_each_metric(encoded, arguments, resource_labels, usual_project, budget,
                  [&](const std::string& project, const ProtobufWriter&, const otlp::Metric& metric,
                      const Labels& labels) {
                    converter.convert(metric, "", labels, [&](const SeriesPoint& point) {
                      if (!described.emplace(project, point.type).second) return;
                      ProtobufWriter descriptor;
                      for (const auto& [name, value] : point.labels) {
                        ProtobufWriter label;
                        label.text(1, name);
                        descriptor.message(2, label);
                      }
                      descriptor.number(3, static_cast<uint64_t>(point.kind));
                      descriptor.number(4, static_cast<uint64_t>(point.value_type));
                      descriptor.text(5, metric.unit);
                      descriptor.text(6, valid_utf8(metric.description));
                      const size_t slash = point.type.find('/');
                      descriptor.text(7, slash == std::string::npos ? point.type
                                                                    : point.type.substr(slash + 1));
                      descriptor.text(8, point.type);
                      ProtobufWriter message;
                      message.message(2, descriptor);
                      message.text(3, "projects/" + project);
                      if (!budget.take(project.size() + message.bytes().size())) return;
                      made.push_back({project, point.type, message.bytes()});
                    });
                  });
  return made;
}

}  // namespace alloy::otelcol::exporter_googlecloud
