#include "components/otelcol/exporter/prometheus/converter.h"

#include <algorithm>
#include <numeric>
#include <span>

#include <fmt/format.h>

#include "base/formats/number_order.h"
#include "components/otelcol/exporter/prometheus/label_cost.h"
#include "components/otelcol/exporter/prometheus_endpoint/served_names.h"
#include "text/hex.h"
#include "text/number_text.h"

namespace alloy::otelcol::exporter_prometheus {
namespace {

constexpr int64_t nanoseconds_in_millisecond = 1'000'000;
// Prometheus' width for the bucket around zero.
constexpr double zero_threshold = 1e-128;
// A longer gap of empty buckets is cheaper to skip than to list.
constexpr size_t empty_buckets_max = 2;

int64_t to_ms(uint64_t unix_nano) {
  return static_cast<int64_t>(unix_nano) / nanoseconds_in_millisecond;
}

// Tells whether Prometheus has indexes for all buckets.
bool have_numbers(const otlp::ExponentialBuckets& buckets) {
  return int64_t{buckets.offset} + buckets.bucket_counts.size() < INT32_MAX;
}

// Returns the counts with as many neighbours merged as the coarser schema asks for.
std::vector<uint64_t> merged_counts(const otlp::ExponentialBuckets& buckets, int32_t shift) {
  std::vector<uint64_t> merged;
  const int64_t first = int64_t{buckets.offset} >> shift;
  for (uint32_t i = 0; i < buckets.bucket_counts.size(); ++i) {
    merged.resize(static_cast<size_t>(((int64_t{buckets.offset} + i) >> shift) - first) + 1);
    merged.back() += buckets.bucket_counts[i];
  }
  return merged;
}

// Describes buckets by spans and deltas, with the same division into spans as Grafana Alloy: it
// lists trailing empty buckets, and up to two between others. `first` is the index of the first
// bucket.
void fill_buckets(std::span<const uint64_t> counts, int32_t first, std::vector<BucketSpan>& spans,
                  std::vector<int64_t>& deltas) {
  if (counts.empty()) return;
  spans.push_back({.offset = first, .length = 0});
  int64_t last = 0;
  const auto add = [&](uint64_t count) {
    deltas.push_back(static_cast<int64_t>(count) - last);
    last = static_cast<int64_t>(count);
    ++spans.back().length;
  };
  size_t listed = 0;  // The number of buckets that are listed or skipped.
  for (size_t i = 0; i < counts.size(); ++i) {
    if (counts[i] == 0 && i + 1 < counts.size()) continue;
    const size_t empty = i - listed;
    if (empty > empty_buckets_max) {
      spans.push_back({.offset = static_cast<int32_t>(empty), .length = 0});
    } else {
      for (size_t each = 0; each < empty; ++each) add(0);
    }
    add(counts[i]);
    listed = i + 1;
  }
}

using exporter_prometheus_endpoint::Naming;

// Samples of the same time keep their order.
std::vector<OfferedSample> sorted_by_time(std::span<const OfferedSample> samples) {
  std::vector<std::pair<int64_t, size_t>> order;
  order.reserve(samples.size());
  for (const OfferedSample& sample : samples) order.emplace_back(sample.time_ms, order.size());
  std::ranges::sort(order);
  std::vector<OfferedSample> sorted;
  sorted.reserve(samples.size());
  for (const auto& [time_ms, index] : order) sorted.push_back(samples[index]);
  return sorted;
}

// Points that are dropped count too, as in the Collector.
int64_t newest_time_ms(const otlp::ResourceItems<otlp::Metric>& resource) {
  uint64_t newest = 0;
  const auto look_at = [&](const auto& data) {
    if (!data.exists()) return;
    for (const auto& point : data.read().points)
      newest = std::max<uint64_t>(newest, point.read().time_unix_nano);
  };
  for (const auto& scope : resource.scopes) {
    for (const auto& metric : scope.read().items) {
      look_at(metric.read().gauge);
      look_at(metric.read().sum);
      look_at(metric.read().histogram);
      look_at(metric.read().exponential_histogram);
      look_at(metric.read().summary);
    }
  }
  return to_ms(newest);
}

// OpenMetrics limits the characters in all labels of an exemplar.
bool fit_exemplar(std::span<const Label> labels) {
  constexpr ptrdiff_t characters_max = 128;
  const auto begins_character = [](char c) { return (c & 0xc0) != 0x80; };
  ptrdiff_t count = 0;
  for (const Label& label : labels)
    for (const std::string_view text : {label.name, label.value})
      count += std::ranges::count_if(text, begins_character);
  return count <= characters_max;
}

}  // namespace

void Converter::add_labels(const otlp::Attributes& attributes, Labels& labels) {
  if (budget_.is_exceeded() || !budget_.add_bytes(otlp::bytes_of(attributes))) return;
  for (const otlp::KeyValue& pair : attributes) labels[label_name(pair.key)] = pair.value.to_text();
}

Converter::Labels Converter::labels_of(const otlp::Attributes& attributes) {
  if (budget_.is_exceeded()) return {};
  if (arguments_.collector_rules) {
    size_t bytes = otlp::bytes_of(attributes) + otlp::bytes_of(scope_->attributes);
    if (arguments_.resource_to_telemetry_conversion) bytes += otlp::bytes_of(*resource_attributes_);
    if (!budget_.add_bytes(bytes)) return {};
    return CollectorLabels{arguments_, *resource_attributes_, identity_}.of_point(*scope_,
                                                                                  attributes);
  }
  Labels labels = identity_;
  add_labels(attributes, labels);
  if (arguments_.resource_to_telemetry_conversion) add_labels(*resource_attributes_, labels);
  return labels;
}

const Series* Converter::series(std::string_view suffix, const Labels& labels,
                                std::string_view extra_name, std::string_view extra_value) {
  if (budget_.is_exceeded()) return nullptr;
  size_t bytes = name_.size() + tenant_.size();
  for (const auto& [label, value] : labels) bytes += label.size() + value.size() + sizeof(Label);
  if (!budget_.add_repeated(cost_of_series(bytes))) return nullptr;
  const std::string name = name_ + std::string(suffix);
  LabelBuilder builder;
  for (const auto& [label, value] : labels) builder.set(label, value);
  if (!extra_name.empty()) builder.set(extra_name, extra_value);
  builder.set(metric_name_label, name);
  // An empty value removes the label, so that no attribute can choose the tenant.
  if (arguments_.collector_rules && !arguments_.collector_rules->tenant_from_context.empty())
    builder.set("__tenant__", tenant_);
  held_.push_back(store_.intern(builder.labels()));
  const Series* made = held_.back().get();
  if (arguments_.honor_metadata) described_.push_back({made, metadata_});
  return made;
}

int64_t Converter::start_of(uint64_t start_unix_nano) const {
  const bool is_marked = arguments_.start_timestamp_zero_ingestion && start_unix_nano != 0;
  return is_marked ? to_ms(start_unix_nano) : OfferedSample::no_start;
}

template <class Point>
const Series* Converter::sample(const Series* series, const Point& point, double value) {
  if (series == nullptr) return nullptr;
  const bool is_gone = (point.flags & otlp::no_recorded_value) != 0;
  samples_.push_back({.series = series,
                      .time_ms = to_ms(point.time_unix_nano),
                      .value = is_gone ? stale_marker() : value,
                      .if_late = arguments_.collector_rules ? IfLate::sent : IfLate::dropped});
  return series;
}

template <class Point>
const Series* Converter::counting(const Series* series, const Point& point, double value) {
  if (sample(series, point, value) == nullptr) return nullptr;
  samples_.back().start_ms = start_of(point.start_time_unix_nano);
  if (point.start_time_unix_nano != 0)
    starts_.push_back({series, to_ms(point.start_time_unix_nano), samples_.back().time_ms});
  return series;
}

template <class Point>
void Converter::native(const Point& point, NativeHistogram histogram) {
  histogram.sum = point.sum.value_or(0);
  if ((point.flags & otlp::no_recorded_value) != 0) {
    histogram.count = stale_marker_bits;
    histogram.sum = stale_marker();
  }
  // An invalid histogram would make a server refuse the whole request.
  if (!find_problem(histogram).empty()) {
    ++dropped_;
    return;
  }
  const Series* made = series("", labels_of(point.attributes));
  if (counting(made, point, 0) == nullptr) return;
  samples_.back().histogram = &natives_.emplace_back(std::move(histogram));
  for (const auto& exemplar : point.exemplars) add_exemplar(made, exemplar.read());
}

void Converter::add_exemplar(const Series* series, const otlp::Exemplar& exemplar) {
  if (series == nullptr) return;
  auto& labels = exemplar_labels_.emplace_back();
  const auto id = [&](std::string_view name, std::string_view bytes) {
    if (bytes.find_first_not_of('\0') == std::string_view::npos) return;
    labels.push_back({name, texts_.emplace_back(to_hex(bytes))});
  };
  id("span_id", exemplar.span_id);
  id("trace_id", exemplar.trace_id);
  if (arguments_.collector_rules) {
    const size_t ids = labels.size();
    for (const otlp::KeyValue& pair : exemplar.filtered_attributes)
      if (!pair.key.empty())
        labels.push_back({pair.key, texts_.emplace_back(pair.value.to_text())});
    if (!fit_exemplar(labels)) labels.resize(ids);
    std::ranges::sort(labels, {}, &Label::name);
  }
  exemplars_.push_back({.series = series,
                        .labels = labels,
                        .value = exemplar.value.as_real(),
                        .timestamp_ms = to_ms(exemplar.time_unix_nano)});
}

void Converter::add_number(const otlp::NumberDataPoint& point) {
  const Series* made = series("", labels_of(point.attributes));
  if (is_counter_) {
    counting(made, point, point.value.as_real());
  } else {
    sample(made, point, point.value.as_real());
  }
  if (!is_counter_) return;
  for (const auto& exemplar : point.exemplars) add_exemplar(made, exemplar.read());
}

void Converter::add_histogram(const otlp::HistogramDataPoint& point) {
  const Labels labels = labels_of(point.attributes);
  if (point.sum) counting(series("_sum", labels), point, *point.sum);
  counting(series("_count", labels), point, static_cast<double>(point.count));

  std::vector<std::pair<double, const Series*>> buckets;
  uint64_t below = 0;
  std::vector<std::pair<double, uint64_t>> counts;
  const uint32_t bounds = std::min(point.explicit_bounds.size(), point.bucket_counts.size());
  for (uint32_t i = 0; i < bounds; ++i) {
    counts.emplace_back(point.explicit_bounds[i], point.bucket_counts[i]);
  }
  std::ranges::sort(counts, RisingNumbers());
  for (const auto& [bound, count] : counts) {
    below += count;
    std::string text;
    append_fixed(bound, text);
    const Series* bucket = series("_bucket", labels, "le", text);
    buckets.emplace_back(bound, counting(bucket, point, static_cast<double>(below)));
  }
  const Series* last =
      counting(series("_bucket", labels, "le", "+Inf"), point, static_cast<double>(point.count));
  for (const auto& lazy : point.exemplars) {
    const otlp::Exemplar& exemplar = lazy.read();
    const double value = exemplar.value.as_real();
    // In Grafana Alloy, a value at a bound goes to the next bucket.
    const auto bucket = std::ranges::partition_point(buckets, [&](const auto& each) {
      return !(arguments_.collector_rules ? value <= each.first : value < each.first);
    });
    add_exemplar(bucket == buckets.end() ? last : bucket->second, exemplar);
  }
}

void Converter::add_custom_buckets(const otlp::HistogramDataPoint& point) {
  const auto& rules = arguments_.collector_rules;
  if (rules && rules->keep_classic_histograms) add_histogram(point);
  const bool is_marker = rules && (point.flags & otlp::no_recorded_value) != 0;
  if (point.bucket_counts.size() != point.explicit_bounds.size() + 1 && !is_marker) {
    ++dropped_;
    return;
  }
  NativeHistogram histogram;
  histogram.schema = NativeHistogram::custom_buckets_schema;
  histogram.custom_bounds.assign(point.explicit_bounds.begin(), point.explicit_bounds.end());
  std::vector<uint64_t> counts(point.bucket_counts.begin(), point.bucket_counts.end());
  if (is_marker) counts.clear();
  // The Collector trusts the buckets where the count disagrees with them.
  histogram.count = rules ? std::reduce(counts.begin(), counts.end()) : point.count;
  const auto first = std::ranges::find_if(counts, [](uint64_t count) { return count != 0; });
  fill_buckets({first, counts.end()}, static_cast<int32_t>(first - counts.begin()),
               histogram.positive_spans, histogram.positive_deltas);
  native(point, std::move(histogram));
}

void Converter::add_exponential(const otlp::ExponentialHistogramDataPoint& point) {
  // Prometheus can't represent a scale below its coarsest schema.
  if (point.scale < NativeHistogram::schema_min || !have_numbers(point.positive.read()) ||
      !have_numbers(point.negative.read())) {
    ++dropped_;
    return;
  }
  // A bucket may take only one byte in the request, so its converted size is charged.
  const size_t count =
      point.positive.read().bucket_counts.size() + point.negative.read().bucket_counts.size();
  if (!budget_.add_bytes(count * sizeof(int64_t))) return;
  NativeHistogram histogram;
  histogram.schema = std::min(point.scale, NativeHistogram::schema_max);
  histogram.zero_threshold = zero_threshold;
  histogram.zero_count = point.zero_count;
  histogram.count = point.count;
  const int32_t shift = std::min(point.scale - histogram.schema, 31);
  const auto fill = [&](const otlp::ExponentialBuckets& buckets, auto& spans, auto& deltas) {
    // Prometheus numbers a bucket by its upper bound, OpenTelemetry by its lower one.
    fill_buckets(merged_counts(buckets, shift), (buckets.offset >> shift) + 1, spans, deltas);
  };
  fill(point.positive.read(), histogram.positive_spans, histogram.positive_deltas);
  fill(point.negative.read(), histogram.negative_spans, histogram.negative_deltas);
  native(point, std::move(histogram));
}

void Converter::add_summary(const otlp::SummaryDataPoint& point) {
  const Labels labels = labels_of(point.attributes);
  counting(series("_sum", labels), point, point.sum);
  counting(series("_count", labels), point, static_cast<double>(point.count));
  for (const auto& quantile : point.quantile_values) {
    std::string text;
    append_fixed(quantile.read().quantile, text);
    sample(series("", labels, "quantile", text), point, quantile.read().value);
  }
}

void Converter::describe(const otlp::Metric& metric) {
  const bool is_histogram = metric.histogram.exists() || metric.exponential_histogram.exists();
  metadata_ = {.type = is_counter_               ? FamilyType::counter
                       : is_histogram            ? FamilyType::histogram
                       : metric.summary.exists() ? FamilyType::summary
                                                 : FamilyType::gauge,
               .help = metric.description,
               .unit = metric.unit};
  const otlp::AnyValue* const scraped_as = metric.metadata.find("prometheus.type");
  const auto was = [&](FamilyType type) {
    return scraped_as != nullptr && *scraped_as == otlp::AnyValue::text(name_of(type));
  };
  // A scraped metric of unknown type travels as a gauge, although it may be a counter.
  const bool is_unknown = metric.gauge.exists() && was(FamilyType::unknown);
  if (!is_unknown) types_.add(texts_.emplace_back(name_), metadata_.type);
  if (!arguments_.collector_rules || !arguments_.honor_metadata) return;
  metadata_.unit = texts_.emplace_back(metric_name("", metric.unit, MetricKind::other, true));
  if (is_unknown) metadata_.type = FamilyType::unknown;
  for (const FamilyType type : {FamilyType::info, FamilyType::stateset})
    if (metric.sum.exists() && !is_counter_ && was(type)) metadata_.type = type;
}

void Converter::add_metric(const otlp::Metric& metric) {
  const auto each = [this](const auto& data, auto add) {
    if (arguments_.collector_rules && name_.empty()) {
      dropped_ += data.points.size();
      return;
    }
    // Decoding a data point takes memory too, so the budget is checked first.
    for (const auto& point : data.points)
      if (!budget_.is_exceeded()) add(point.read());
  };
  // Prometheus only has cumulative values.
  const auto is_delta = [this](const auto& data) {
    if (data.temporality == otlp::Temporality::cumulative) return false;
    dropped_ += data.points.size();
    return true;
  };
  is_counter_ = metric.sum.exists() && metric.sum.read().is_monotonic;
  const MetricKind kind = is_counter_             ? MetricKind::counter
                          : metric.gauge.exists() ? MetricKind::gauge
                                                  : MetricKind::other;
  const auto& rules = arguments_.collector_rules;
  name_ = rules ? Naming{rules->name_space, arguments_.add_metric_suffixes, rules->keep_characters}
                      .metric_name(metric.name, metric.unit, kind)
                : metric_name(metric.name, metric.unit, kind, arguments_.add_metric_suffixes);
  describe(metric);
  if (metric.gauge.exists()) {
    each(metric.gauge.read(), [this](const auto& point) { add_number(point); });
  } else if (metric.sum.exists()) {
    if (is_delta(metric.sum.read())) return;
    each(metric.sum.read(), [this](const auto& point) { add_number(point); });
  } else if (metric.histogram.exists()) {
    if (is_delta(metric.histogram.read())) return;
    each(metric.histogram.read(), [this](const auto& point) {
      arguments_.convert_classic_histograms_to_nhcb ? add_custom_buckets(point)
                                                    : add_histogram(point);
    });
  } else if (metric.exponential_histogram.exists()) {
    if (is_delta(metric.exponential_histogram.read())) return;
    each(metric.exponential_histogram.read(),
         [this](const auto& point) { add_exponential(point); });
  } else if (metric.summary.exists()) {
    each(metric.summary.read(), [this](const auto& point) { add_summary(point); });
  }
}

void Converter::add_info(const Labels& labels, int64_t time_ms) {
  const Series* made = series("", labels);
  if (made != nullptr)
    samples_.push_back({.series = made, .time_ms = time_ms, .value = 1, .if_late = IfLate::moved});
}

void Converter::add_scope_info(const otlp::Scope& scope) {
  Labels labels = identity_;
  labels["otel_scope_name"] = scope.name;
  labels["otel_scope_version"] = scope.version;
  add_labels(scope.attributes, labels);
  name_ = "otel_scope_info";
  metadata_ = {.type = FamilyType::gauge, .help = {}, .unit = {}};
  add_info(labels);
}

void Converter::add_target_info(const otlp::Attributes& attributes) {
  Labels labels = identity_;
  for (const otlp::KeyValue& pair : attributes) {
    if (!is_identity(pair.key) || arguments_.keep_identifying_resource_attributes) {
      labels[label_name(pair.key)] = pair.value.to_text();
    }
  }
  name_ = "target_info";
  metadata_ = {.type = FamilyType::gauge, .help = "Target metadata", .unit = {}};
  add_info(labels);
}

void Converter::add_collector_target_info(int64_t time_ms) {
  const auto labels =
      CollectorLabels{arguments_, *resource_attributes_, identity_}.of_target_info();
  if (!labels || time_ms == 0) return;
  const CollectorRules& rules = *arguments_.collector_rules;
  name_ = Naming{rules.name_space, false, rules.keep_characters}.metric_name("target_info", "",
                                                                             MetricKind::other);
  metadata_ = {.type = FamilyType::gauge, .help = "Target metadata", .unit = {}};
  add_info(*labels, time_ms);
}

void Converter::add_resource(const otlp::ResourceItems<otlp::Metric>& resource) {
  const otlp::Attributes& attributes = resource.resource.read().attributes;
  resource_attributes_ = &attributes;
  identity_.clear();
  if (const otlp::AnyValue* service = attributes.find("service.name")) {
    const otlp::AnyValue* name_space = attributes.find("service.namespace");
    identity_["job"] =
        (name_space == nullptr ? "" : name_space->to_text() + "/") + service->to_text();
  }
  if (const otlp::AnyValue* instance = attributes.find("service.instance.id")) {
    identity_["instance"] = instance->to_text();
  }
  if (arguments_.include_target_info && !arguments_.collector_rules) add_target_info(attributes);
  for (const auto& scope : resource.scopes) {
    if (budget_.is_exceeded()) return;
    scope_ = &scope.read().scope.read();
    if (arguments_.include_scope_info) add_scope_info(*scope_);
    for (const auto& metric : scope.read().items) add_metric(metric.read());
  }
  if (arguments_.include_target_info && arguments_.collector_rules && !budget_.is_exceeded())
    add_collector_target_info(newest_time_ms(resource));
}

Result<> Converter::add(const otlp::Telemetry<otlp::Metric>& metrics) {
  TRY(check_resource_labels(metrics, arguments_, budget_));
  for (const auto& resource : metrics.resources) add_resource(resource.read());
  if (arguments_.collector_rules) samples_ = sorted_by_time(samples_);
  return budget_.check();
}

}  // namespace alloy::otelcol::exporter_prometheus
