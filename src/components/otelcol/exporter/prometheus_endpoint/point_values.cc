#include "components/otelcol/exporter/prometheus_endpoint/point_values.h"

#include <algorithm>
#include <cmath>
#include <limits>

#include "base/protobuf.h"
#include "text/hex.h"

namespace alloy::otelcol::exporter_prometheus_endpoint {
namespace {

constexpr double last_bound = std::numeric_limits<double>::infinity();
// This is Prometheus' width for the bucket around zero.
constexpr double zero_threshold_default = 1e-128;

std::unique_ptr<ServedExemplar> exemplar_of(const otlp::Exemplar& exemplar) {
  auto made = std::make_unique<ServedExemplar>();
  const auto add_id = [&](std::string_view name, std::string_view bytes) {
    if (bytes.find_first_not_of('\0') != std::string_view::npos)
      append_label(made->labels, name, to_hex(bytes));
  };
  add_id("trace_id", exemplar.trace_id);
  add_id("span_id", exemplar.span_id);
  made->value = exemplar.value.as_real();
  made->time_ns = exemplar.time_unix_nano;
  return made;
}

// Adds the bucket +Inf, and gives each bucket the last exemplar that falls into it.
template <class Point>
void finish_buckets(const Point& point, ServedPoint& made) {
  made.steps.push_back({last_bound, static_cast<double>(point.count)});
  for (const auto& exemplar : point.exemplars) {
    const double value = exemplar.read().value.as_real();
    if (std::isnan(value)) continue;
    std::ranges::lower_bound(made.steps, value, {}, &ServedStep::bound)->exemplar =
        exemplar_of(exemplar.read());
  }
}

// Returns false if Prometheus has no numbers for the buckets or their counts.
bool fill_span(const otlp::ExponentialBuckets& buckets, std::vector<BucketSpan>& spans,
               std::vector<int64_t>& deltas) {
  constexpr int64_t index_max = int64_t{1} << 30;
  constexpr uint64_t count_max = uint64_t{1} << 62;
  if (buckets.bucket_counts.empty()) return true;
  if (std::abs(int64_t{buckets.offset}) + buckets.bucket_counts.size() > index_max) return false;
  // Prometheus numbers a bucket by its upper bound, OpenTelemetry by its lower one.
  spans.push_back({.offset = buckets.offset + 1, .length = buckets.bucket_counts.size()});
  uint64_t total = 0;
  int64_t last = 0;
  for (const uint64_t count : buckets.bucket_counts) {
    if (count > count_max - total) return false;
    total += count;
    deltas.push_back(static_cast<int64_t>(count) - last);
    last = static_cast<int64_t>(count);
  }
  return true;
}

}  // namespace

void append_label(PackedLabels& labels, std::string_view name, std::string_view value) {
  ProtobufWriter pair;
  pair.text(1, name);
  pair.text(2, value);
  protobuf::append_bytes_field(labels, 1, pair.bytes());
}

std::optional<ServedPoint> values_of(const otlp::NumberDataPoint& point) {
  ServedPoint made{.value = point.value.as_real()};
  if (!point.exemplars.empty())
    made.exemplar = exemplar_of(point.exemplars[point.exemplars.size() - 1].read());
  return made;
}

std::optional<ServedPoint> values_of(const otlp::HistogramDataPoint& point) {
  ServedPoint made{.value = point.sum.value_or(0), .count = point.count};
  std::map<double, uint64_t> counts;
  for (uint32_t i = 0; i < point.explicit_bounds.size(); ++i) {
    if (point.explicit_bounds[i] < last_bound)
      counts[point.explicit_bounds[i]] +=
          i < point.bucket_counts.size() ? point.bucket_counts[i] : 0;
  }
  uint64_t below = 0;
  for (const auto& [bound, count] : counts)
    made.steps.push_back({bound, static_cast<double>(below += count)});
  finish_buckets(point, made);
  return made;
}

std::optional<ServedPoint> values_of(const otlp::ExponentialHistogramDataPoint& point) {
  constexpr int32_t scale_max = 30;  // OpenTelemetry's libraries use scales up to 20.
  if (point.scale < NativeHistogram::schema_min || point.scale > scale_max) return std::nullopt;
  auto native = std::make_unique<NativeHistogram>();
  native->schema = point.scale;
  native->zero_threshold = point.zero_threshold > 0 ? point.zero_threshold : zero_threshold_default;
  native->sum = point.sum.value_or(0);
  native->count = point.count;
  native->zero_count = point.zero_count;
  if (!fill_span(point.positive.read(), native->positive_spans, native->positive_deltas) ||
      !fill_span(point.negative.read(), native->negative_spans, native->negative_deltas)) {
    return std::nullopt;
  }
  native->reduce_to(NativeHistogram::schema_max);
  native->compact();
  // An invalid histogram would make Prometheus give up the whole scrape.
  if (!find_problem(*native).empty()) return std::nullopt;
  ServedPoint made{.value = native->sum, .count = point.count};
  made.native = std::move(native);
  finish_buckets(point, made);
  return made;
}

std::optional<ServedPoint> values_of(const otlp::SummaryDataPoint& point) {
  std::map<double, double> values;
  for (const auto& each : point.quantile_values)
    if (!std::isnan(each.read().quantile)) values[each.read().quantile] = each.read().value;
  ServedPoint made{.value = point.sum, .count = point.count};
  for (const auto& [quantile, value] : values) made.steps.push_back({quantile, value});
  return made;
}

}  // namespace alloy::otelcol::exporter_prometheus_endpoint
