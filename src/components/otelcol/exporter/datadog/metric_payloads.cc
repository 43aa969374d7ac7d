#include "components/otelcol/exporter/datadog/metric_payloads.h"

#include <algorithm>
#include <array>
#include <cmath>

#include <fmt/format.h>

#include "base/text.h"
#include "components/otelcol/exporter/datadog/payload_packer.h"
#include "components/otelcol/exporter/datadog/sketch.h"
#include "components/otelcol/exporter/datadog/tags.h"
#include "signals/otlp/points.h"
#include "text/json/json_builder.h"
#include "text/number_text.h"

namespace alloy::otelcol::exporter_datadog {
namespace {

// The limits are those of docs.datadoghq.com/api/latest/metrics/#submit-metrics.
constexpr PayloadForm series_form = {.path = "/api/v2/series",
                                     .content_type = "application/json",
                                     .opening = R"({"series":[)",
                                     .separator = ",",
                                     .closing = "]}",
                                     .bytes_max = (5 << 20) - 1,
                                     .packed_bytes_max = 512'000};
// Sketches need no opening or closing bytes. The limits are those of Datadog's agent.
constexpr PayloadForm sketches_form = {.path = "/api/beta/sketches",
                                       .content_type = "application/x-protobuf",
                                       .opening = "",
                                       .separator = "",
                                       .closing = "",
                                       .bytes_max = 4 << 20,
                                       .packed_bytes_max = 5 << 19};
constexpr uint64_t second = 1'000'000'000;

enum class SeriesType : uint8_t { count = 1, gauge = 3 };

// Formats bounds and quantiles as Datadog's checks do.
std::string number_tag(double value) {
  if (std::isinf(value)) return value > 0 ? "inf" : "-inf";
  if (value == 0) return "0";
  std::string text = format_double(value);
  if (value == std::floor(value) && !text.contains('e')) text += ".0";
  return text;
}

// Converts a count to an integer, clamped to the range from 0 to 2^62.
uint64_t whole_number(double count) {
  return count > 0 ? static_cast<uint64_t>(std::min(count, 0x1p62)) : 0;
}

// The name, host, tags and times of a data point, without its value.
struct PointFrame {
  std::string name;
  std::string host;
  std::vector<std::string> tags;
  uint64_t start = 0;
  uint64_t time = 0;

  PointFrame with(std::string_view suffix, std::initializer_list<std::string> more = {}) const {
    PointFrame copy = *this;
    copy.name += suffix;
    copy.tags.insert(copy.tags.end(), more);
    return copy;
  }
  size_t bytes() const {
    size_t sum = name.size() + host.size();
    for (const std::string& tag : tags) sum += sizeof tag + tag.size();
    return sum;
  }
  std::string key() const {
    std::vector<std::string> sorted = tags;
    std::ranges::sort(sorted);
    std::string text = fmt::format("{}\n{}", name, host);
    for (const std::string& tag : sorted) text += "\n" + tag;
    return text;
  }
};

class MetricWriter {
 public:
  MetricWriter(const MetricArguments& arguments, const MetricContext& context, Deltas& deltas,
               OutputBudget& budget)
      : arguments_(arguments), context_(context), deltas_(deltas), budget_(budget) {}

  void add(const otlp::Metric& metric, const otlp::NumberDataPoint& point, const PointFrame& frame);
  void add(const otlp::Metric& metric, const otlp::HistogramDataPoint& point,
           const PointFrame& frame);
  void add(const otlp::Metric& metric, const otlp::ExponentialHistogramDataPoint& point,
           const PointFrame& frame);
  void add(const otlp::Metric& metric, const otlp::SummaryDataPoint& point,
           const PointFrame& frame);

  // The changes to the counters are undone unless take() has returned the payloads.
  ~MetricWriter() { deltas_.undo(made_.changes); }
  Payloads take();

 private:
  void put(const PointFrame& frame, SeriesType type, double value);
  void put_sketch(const PointFrame& frame, const Sketch& sketch);
  // Returns the increase of a total, or nothing if it is unknown.
  std::optional<double> rise(const PointFrame& frame, bool is_delta, double total) {
    if (is_delta) return total;
    const Deltas::Answer answer =
        deltas_.take(frame.key(), frame.start, frame.time, total, made_.changes);
    if (answer.kind != Deltas::Answer::Kind::rise) return std::nullopt;
    return answer.value;
  }
  void put_counter(const PointFrame& frame, double total);

  const MetricArguments& arguments_;
  const MetricContext& context_;
  Deltas& deltas_;
  OutputBudget& budget_;
  Payloads made_;
  PayloadPacker series_{series_form, budget_};
  PayloadPacker sketches_{sketches_form, budget_};
};

void MetricWriter::put(const PointFrame& frame, SeriesType type, double value) {
  if (!std::isfinite(value)) {
    ++made_.refused;
    return;
  }
  std::string json =
      fmt::format(R"({{"metric":{},"type":{},"points":[{{"timestamp":{},"value":)",
                  json_string(frame.name), static_cast<int>(type), frame.time / second);
  append_json_number(value, json);
  json += "}]";
  if (!frame.host.empty()) {
    json += fmt::format(R"(,"resources":[{{"name":{},"type":"host"}}])", json_string(frame.host));
  }
  std::string tags;
  for (const std::string& tag : frame.tags) tags += (tags.empty() ? "" : ",") + json_string(tag);
  json += fmt::format(R"(,"tags":[{}]}})", tags);
  series_.add(json);
}

void MetricWriter::put_sketch(const PointFrame& frame, const Sketch& sketch) {
  ProtobufWriter message;
  message.text(1, frame.name);
  message.text(2, frame.host);
  for (const std::string& tag : frame.tags) message.text(4, tag);
  message.message(7, sketch.message(static_cast<int64_t>(frame.time / second)));
  ProtobufWriter item;
  item.message(1, message);
  sketches_.add(item.bytes());
}

void MetricWriter::put_counter(const PointFrame& frame, double total) {
  const Deltas::Answer answer =
      deltas_.take(frame.key(), frame.start, frame.time, total, made_.changes);
  if (answer.kind == Deltas::Answer::Kind::late) return;
  if (answer.kind == Deltas::Answer::Kind::first) {
    const InitialValue initial = arguments_.sums.initial_cumulative_monotonic_value;
    const bool is_known_whole = frame.start > context_.running_since && frame.start != frame.time;
    const bool is_kept =
        initial == InitialValue::keep || (initial == InitialValue::automatic && is_known_whole);
    if (!is_kept) return;
  }
  put(frame, SeriesType::count, answer.value);
}

void MetricWriter::add(const otlp::Metric& metric, const otlp::NumberDataPoint& point,
                       const PointFrame& frame) {
  const double value = point.value.as_real();
  if (!metric.sum.exists()) return put(frame, SeriesType::gauge, value);
  const otlp::Sum& sum = metric.sum.read();
  if (sum.temporality == otlp::Temporality::delta) return put(frame, SeriesType::count, value);
  const bool is_raw = arguments_.sums.cumulative_monotonic_mode == CounterMode::raw_value;
  if (!sum.is_monotonic || is_raw) return put(frame, SeriesType::gauge, value);
  put_counter(frame, value);
}

void MetricWriter::add(const otlp::Metric& metric, const otlp::HistogramDataPoint& point,
                       const PointFrame& frame) {
  if (!point.bucket_counts.empty() &&
      point.bucket_counts.size() != point.explicit_bounds.size() + 1) {
    ++made_.refused;
    return;
  }
  const bool is_delta = metric.histogram.read().temporality == otlp::Temporality::delta;
  const auto count = rise(frame.with(".count"), is_delta, static_cast<double>(point.count));
  const auto sum =
      point.sum ? rise(frame.with(".sum"), is_delta, *point.sum) : std::optional<double>();
  if (arguments_.histograms.send_aggregation_metrics && count && sum) {
    put(frame.with(".count"), SeriesType::count, *count);
    put(frame.with(".sum"), SeriesType::count, *sum);
    if (is_delta && point.min) put(frame.with(".min"), SeriesType::gauge, *point.min);
    if (is_delta && point.max) put(frame.with(".max"), SeriesType::gauge, *point.max);
  }
  const HistogramMode mode = arguments_.histograms.mode;
  if (mode == HistogramMode::nobuckets) return;
  Sketch sketch(budget_);
  for (uint32_t i = 0; i < point.bucket_counts.size(); ++i) {
    // Each bucket is charged for a copy of the point's metadata, even if it goes into the sketch.
    if (!budget_.take(frame.bytes())) return;
    const double infinity = std::numeric_limits<double>::infinity();
    const double lower = i > 0 ? point.explicit_bounds[i - 1] : -infinity;
    const double upper = i < point.explicit_bounds.size() ? point.explicit_bounds[i] : infinity;
    const PointFrame bucket = frame.with(
        ".bucket", {"lower_bound:" + number_tag(lower), "upper_bound:" + number_tag(upper)});
    const auto risen = rise(bucket, is_delta, static_cast<double>(point.bucket_counts[i]));
    if (!risen) continue;
    if (mode == HistogramMode::counters) {
      put(bucket, SeriesType::count, *risen);
    } else {
      sketch.add(lower, upper, whole_number(*risen));
    }
  }
  if (sketch.empty()) return;
  if (count && sum) sketch.set_totals(whole_number(*count), *sum);
  if (is_delta && point.min) sketch.set_min(*point.min);
  if (is_delta && point.max) sketch.set_max(*point.max);
  put_sketch(frame, sketch);
}

void MetricWriter::add(const otlp::Metric& metric, const otlp::ExponentialHistogramDataPoint& point,
                       const PointFrame& frame) {
  if (metric.exponential_histogram.read().temporality != otlp::Temporality::delta) {
    // As in Grafana Alloy, cumulative ones are refused, since their buckets may change between
    // points.
    ++made_.refused;
    return;
  }
  if (arguments_.histograms.send_aggregation_metrics && point.sum) {
    put(frame.with(".count"), SeriesType::count, static_cast<double>(point.count));
    put(frame.with(".sum"), SeriesType::count, *point.sum);
  }
  const double base = std::exp2(std::exp2(-static_cast<double>(point.scale)));
  Sketch sketch(budget_);
  sketch.add(0, 0, point.zero_count);
  const auto add_buckets = [&](const otlp::ExponentialBuckets& buckets, double sign) {
    for (uint32_t i = 0; i < buckets.bucket_counts.size(); ++i) {
      const double near = sign * std::pow(base, buckets.offset + static_cast<double>(i));
      sketch.add(std::min(near, near * base), std::max(near, near * base),
                 buckets.bucket_counts[i]);
    }
  };
  add_buckets(point.positive.read(), 1);
  add_buckets(point.negative.read(), -1);
  if (sketch.empty()) return;
  if (point.sum) sketch.set_totals(point.count, *point.sum);
  if (point.min) sketch.set_min(*point.min);
  if (point.max) sketch.set_max(*point.max);
  put_sketch(frame, sketch);
}

void MetricWriter::add(const otlp::Metric&, const otlp::SummaryDataPoint& point,
                       const PointFrame& frame) {
  put_counter(frame.with(".count"), static_cast<double>(point.count));
  if (const auto sum = rise(frame.with(".sum"), false, point.sum)) {
    put(frame.with(".sum"), SeriesType::count, *sum);
  }
  if (arguments_.summaries.mode == SummaryMode::noquantiles) return;
  for (const auto& quantile : point.quantile_values) {
    if (!budget_.take(frame.bytes())) return;
    put(frame.with(".quantile", {"quantile:" + number_tag(quantile.read().quantile)}),
        SeriesType::gauge, quantile.read().value);
  }
}

Payloads MetricWriter::take() {
  if (budget_.is_exceeded()) return {};
  for (PayloadPacker* packer : {&series_, &sketches_}) {
    std::ranges::move(packer->take(), std::back_inserter(made_.payloads));
  }
  return std::exchange(made_, {});
}

}  // namespace

Payloads metric_payloads(std::string_view encoded, const MetricArguments& arguments,
                         const MetricContext& context, Deltas& deltas, OutputBudget& budget) {
  MetricWriter writer(arguments, context, deltas, budget);
  Scratch scratch;
  const otlp::Lazy<otlp::Telemetry<otlp::Metric>> metrics(encoded, scratch);
  for (const auto& resource_metrics : metrics.read().resources) {
    const otlp::Attributes& resource = resource_metrics.read().resource.read().attributes;
    PointFrame of_resource{.name = {}, .host = host_of(resource), .tags = tags_of(resource)};
    if (of_resource.host.empty()) of_resource.host = context.host;
    if (arguments.exporter.resource_attributes_as_tags) {
      for (const otlp::KeyValue& pair : resource) {
        of_resource.tags.push_back(fmt::format("{}:{}", pair.key, pair.value.to_text()));
      }
    }
    for (const auto& scope_metrics : resource_metrics.read().scopes) {
      const otlp::Scope& scope = scope_metrics.read().scope.read();
      if (!budget.take(of_resource.bytes())) return writer.take();
      PointFrame of_scope = of_resource;
      if (arguments.exporter.instrumentation_scope_metadata_as_tags && !scope.name.empty()) {
        of_scope.tags.push_back(fmt::format("instrumentation_scope:{}", scope.name));
        of_scope.tags.push_back(fmt::format("instrumentation_scope_version:{}", scope.version));
      }
      for (const auto& item : scope_metrics.read().items) {
        const otlp::Metric& metric = item.read();
        otlp::visit_data(metric, [&](const auto& data) {
          for (const auto& point : data.read().points) {
            if ((point.read().flags & otlp::no_recorded_value) != 0) continue;
            if (!budget.take(metric.name.size() + of_scope.bytes())) return;
            PointFrame frame = of_scope;
            frame.name = metric.name;
            frame.start = point.read().start_time_unix_nano;
            frame.time = point.read().time_unix_nano;
            for (const otlp::KeyValue& pair : point.read().attributes) {
              frame.tags.push_back(fmt::format("{}:{}", pair.key, pair.value.to_text()));
            }
            writer.add(metric, point.read(), frame);
          }
        });
      }
    }
  }
  return writer.take();
}

}  // namespace alloy::otelcol::exporter_datadog
