#include "components/otelcol/receiver/prometheus/telemetry_writer.h"

#include <algorithm>
#include <cmath>

#include <boost/asio/ip/address.hpp>

#include "base/formats/number_order.h"
#include "components/otelcol/receiver/prometheus/kubernetes_attributes.h"
#include "components/otelcol/shared/telemetry_builder.h"
#include "components/otelcol/shared/unit_words.h"
#include "signals/otlp/messages.h"
#include "text/hex.h"

namespace alloy::otelcol::receiver_prometheus {
namespace {

using otlp::AnyValue;
using otlp::Lazy;

constexpr std::string_view own_scope = "otelcol/prometheusreceiver";
constexpr std::string_view collector_scope =
    "github.com/open-telemetry/opentelemetry-collector-contrib/receiver/prometheusreceiver";
constexpr uint64_t nanoseconds_in_millisecond = 1'000'000;
constexpr size_t trace_id_size = 16;
constexpr size_t span_id_size = 8;

uint64_t to_nano(int64_t milliseconds) {
  return static_cast<uint64_t>(milliseconds) * nanoseconds_in_millisecond;
}

uint64_t to_count(double value) { return value > 0 ? static_cast<uint64_t>(value) : 0; }

// Splits "host:80" or "[::1]:80" into host and port. Any other text is taken as a host.
std::pair<std::string_view, std::string_view> split_instance(std::string_view instance) {
  const size_t colon = instance.rfind(':');
  if (colon == std::string_view::npos) return {instance, ""};
  std::string_view host = instance.substr(0, colon);
  if (host.starts_with('[') && host.ends_with(']')) {
    host = host.substr(1, host.size() - 2);
  } else if (host.contains(':')) {
    return {instance, ""};
  }
  return {host, instance.substr(colon + 1)};
}

// Tells whether a name or address means the same machine when used on another host.
bool is_known_elsewhere(std::string_view host) {
  boost::system::error_code error;
  const auto address = boost::asio::ip::make_address(std::string(host), error);
  if (error) return host != "localhost";
  return !address.is_loopback() && !address.is_unspecified();
}

// Returns the id in a label, padded with leading zeros to the required length.
std::optional<std::string> id_of(std::string_view text, size_t size) {
  auto bytes = from_hex(text.substr(0, size * 2));
  if (bytes) bytes->insert(0, size - bytes->size(), '\0');
  return bytes;
}

std::string_view without_suffixes(const Family& family) {
  std::string_view name = family.name;
  for (const std::string_view word :
       {std::string_view(family.kind == Kind::sum ? "total" : ""), family.metadata.unit}) {
    const std::string suffix = "_" + std::string(word);
    if (!word.empty() && name.ends_with(suffix) && name != suffix)
      name.remove_suffix(suffix.size());
  }
  return name;
}

class Writer {
 public:
  Writer(const Families& families, std::string_view version)
      : families_(families), version_(version) {}

  Written write() {
    const auto telemetry = Lazy<otlp::Telemetry<otlp::Metric>>::create(scratch_);
    for (const auto& [key, target] : families_.targets()) {
      if (target.scopes.empty()) continue;
      auto& resource = append(scratch_, telemetry.edit().resources);
      fill_resource(resource.resource.edit(), key, target);
      for (const auto& [scope_key, families] : target.scopes) {
        auto& scope = append(scratch_, resource.scopes);
        fill_scope(scope, scope_key, target);
        for (const auto& family : families.families) add_metric(scope.items, *family);
      }
    }
    Written written{.points = points_, .without_count = without_count_};
    written.encoded.reserve(scratch_.bytes());  // Growing would need twice the memory.
    telemetry.append_to(written.encoded);
    return written;
  }

 private:
  template <class T>
  static T& append(Scratch& scratch, otlp::Messages<T>& list) {
    return list.push_back(scratch, Lazy<T>::create(scratch)).edit();
  }
  void set(otlp::Attributes& attributes, std::string_view name, std::string_view value) {
    put(scratch_, attributes, name, AnyValue::text(value));
  }
  void set(otlp::Attributes& attributes, const std::vector<Label>& labels) {
    for (const Label& label : labels) set(attributes, label.name, label.value);
  }

  void fill_resource(otlp::Resource& resource, const TargetKey& key, const Target& target) {
    otlp::Attributes& attributes = resource.attributes;
    const auto [host, port] = split_instance(key.instance);
    const bool has_older_names = families_.collector_rules() == nullptr;
    // A sum over many targets may lack `job` or `instance`.
    if (!key.job.empty()) set(attributes, "service.name", key.job);
    if (key.instance.empty()) return set(attributes, target.attributes);
    if (is_known_elsewhere(host)) {
      if (has_older_names) set(attributes, "net.host.name", host);
      set(attributes, "server.address", host);
    }
    set(attributes, "service.instance.id", key.instance);
    if (has_older_names) set(attributes, "net.host.port", port);
    const BatchTarget* const scraped = families_.scraped();
    const std::string_view scheme = scraped != nullptr ? scraped->scheme : "http";
    if (has_older_names) set(attributes, "http.scheme", scheme);
    set(attributes, "server.port", port);
    set(attributes, "url.scheme", scheme);
    if (scraped != nullptr) set(attributes, kubernetes_attributes(scraped->discovered));
    set(attributes, target.attributes);
  }

  void fill_scope(otlp::ScopeItems<otlp::Metric>& scope, const ScopeKey& key,
                  const Target& target) {
    otlp::Scope& named = scope.scope.edit();
    if (key == ScopeKey()) {
      named.name = families_.collector_rules() == nullptr ? own_scope : collector_scope;
      named.version = version_;
      return;
    }
    named.name = key.name;
    named.version = key.version;
    scope.schema_url = key.schema_url;
    for (const auto& [name, value] : key.attributes) set(named.attributes, name, value);
    const auto details = target.scope_details.find(key);
    if (details != target.scope_details.end()) set(named.attributes, details->second);
  }

  void add_metric(otlp::Messages<otlp::Metric>& metrics, const Family& family) {
    const size_t points_before = points_;
    const auto lazy = Lazy<otlp::Metric>::create(scratch_);
    otlp::Metric& metric = lazy.edit();
    metric.name = family.name;
    if (const auto* rules = families_.collector_rules();
        rules != nullptr && rules->trim_metric_suffixes)
      metric.name = without_suffixes(family);
    metric.description = family.metadata.help;
    metric.unit = scratch_.keep(std::string_view(unit_of_words(family.metadata.unit)));
    set(metric.metadata, "prometheus.type", name_of(family.metadata.type));
    switch (family.kind) {
      case Kind::gauge:
        add_points(family, metric.gauge.edit());
        break;
      case Kind::sum:
        metric.sum.edit().is_monotonic = family.is_monotonic;
        add_points(family, metric.sum.edit());
        break;
      case Kind::histogram:
        add_points(family, metric.histogram.edit());
        break;
      case Kind::exponential_histogram:
        add_points(family, metric.exponential_histogram.edit());
        break;
      case Kind::summary:
        add_points(family, metric.summary.edit());
        break;
    }
    if (points_ > points_before) metrics.push_back(scratch_, lazy);
  }

  // Samples only form a complete histogram or summary once its _count is there.
  static bool is_whole(Kind kind, const Point& point) {
    switch (kind) {
      case Kind::histogram:
        return point.count.has_value() || point.native != nullptr;
      case Kind::summary:
        return point.count.has_value();
      case Kind::gauge:
      case Kind::sum:
      case Kind::exponential_histogram:
        break;
    }
    return true;
  }

  template <class OtlpPoint>
  void add_points(const Family& family, otlp::MetricData<OtlpPoint>& data) {
    if (family.kind != Kind::gauge && family.kind != Kind::summary) {
      data.temporality = otlp::Temporality::cumulative;
    }
    for (const auto& point : family.points) {
      if (!is_whole(family.kind, *point)) {
        ++without_count_;
        continue;
      }
      point_scratch_.reset();
      const auto lazy = Lazy<OtlpPoint>::create(point_scratch_);
      OtlpPoint& made = lazy.edit();
      made.time_unix_nano = to_nano(point->time_ms);
      if (family.kind != Kind::gauge) made.start_time_unix_nano = to_nano(point->created_ms);
      for (const Label& label : families_.attributes_of(family, *point))
        put(point_scratch_, made.attributes, label.name, AnyValue::text(label.value));
      fill(made, *point);
      if constexpr (requires { made.exemplars; }) add_exemplars(made.exemplars, *point);
      point_text_.clear();
      lazy.append_to(point_text_);
      data.points.push_back(
          scratch_, Lazy<OtlpPoint>(scratch_.keep(std::string_view(point_text_)), scratch_));
      ++points_;
    }
  }

  void fill(otlp::NumberDataPoint& made, const Point& point) {
    if (is_stale_marker(point.value)) {
      made.flags = otlp::no_recorded_value;
    } else {
      made.value = otlp::NumberValue::of(point.value);
    }
  }

  void fill(otlp::HistogramDataPoint& made, const Point& point) {
    if (point.native != nullptr) return fill_custom(made, *point.native);
    const bool is_stale = is_stale_marker(point.sum.value_or(0)) || is_stale_marker(*point.count);
    auto buckets = point.buckets;
    std::ranges::sort(buckets, RisingNumbers());
    // The last bucket has no bound in OTLP.
    if (!buckets.empty() && std::isinf(buckets.back().first)) buckets.pop_back();
    double below = 0;
    uint64_t in_buckets = 0;
    const auto add = [&](double total) {
      made.bucket_counts.push_back(point_scratch_, is_stale ? 0 : to_count(total - below));
      in_buckets += to_count(total - below);
      below = total;
    };
    for (const auto& [bound, total] : buckets) {
      made.explicit_bounds.push_back(point_scratch_, bound);
      add(total);
    }
    add(*point.count);
    if (is_stale) {
      made.flags = otlp::no_recorded_value;
      return;
    }
    // Aggregated bucket counts were rounded to integers, so the count is taken from their sum.
    made.count = current_batch_facts().is_aggregated ? in_buckets : to_count(*point.count);
    made.sum = point.sum;
  }

  // A native histogram whose bounds are listed is an ordinary one here.
  void fill_custom(otlp::HistogramDataPoint& made, const NativeHistogram& native) {
    const size_t bounds = native.custom_bounds.size();
    for (const double bound : native.custom_bounds)
      made.explicit_bounds.push_back(point_scratch_, bound);
    std::vector<uint64_t> counts(bounds + 1);
    if (is_stale_marker(native.sum)) {
      made.flags = otlp::no_recorded_value;
    } else {
      visit_buckets(native.positive_spans, native.positive_deltas, native.positive_counts,
                    native.is_float, [&](int64_t index, uint64_t count) {
                      if (index >= 0 && index <= static_cast<int64_t>(bounds)) {
                        counts[static_cast<size_t>(index)] = count;
                      }
                    });
      made.count = native.is_float ? to_count(native.count_float) : native.count;
      made.sum = native.sum;
    }
    for (const uint64_t count : counts) made.bucket_counts.push_back(point_scratch_, count);
  }

  void fill(otlp::ExponentialHistogramDataPoint& made, const Point& point) {
    if (point.native == nullptr || is_stale_marker(point.native->sum)) {
      made.flags = otlp::no_recorded_value;
      return;
    }
    const NativeHistogram& native = *point.native;
    made.scale = native.schema;
    made.count = native.is_float ? to_count(native.count_float) : native.count;
    made.sum = native.sum;
    made.zero_threshold = native.zero_threshold;
    made.zero_count = native.is_float ? to_count(native.zero_count_float) : native.zero_count;
    fill_buckets(made.positive, native.positive_spans, native.positive_deltas,
                 native.positive_counts, native.is_float);
    fill_buckets(made.negative, native.negative_spans, native.negative_deltas,
                 native.negative_counts, native.is_float);
  }

  void fill_buckets(const Lazy<otlp::ExponentialBuckets>& into,
                    const std::vector<BucketSpan>& spans, const std::vector<int64_t>& deltas,
                    const std::vector<double>& counts, bool is_float) {
    if (spans.empty()) return;
    otlp::ExponentialBuckets& buckets = into.edit();
    // Prometheus numbers a bucket by its upper bound, OpenTelemetry by its lower one.
    buckets.offset = static_cast<int32_t>(int64_t{spans.front().offset} - 1);
    int64_t next = spans.front().offset;
    visit_buckets(spans, deltas, counts, is_float, [&](int64_t index, uint64_t count) {
      for (; next < index; ++next) buckets.bucket_counts.push_back(point_scratch_, 0);
      buckets.bucket_counts.push_back(point_scratch_, count);
      ++next;
    });
  }

  template <class Visit>
  static void visit_buckets(const std::vector<BucketSpan>& spans,
                            const std::vector<int64_t>& deltas, const std::vector<double>& counts,
                            bool is_float, const Visit& visit) {
    int64_t index = 0;
    int64_t count = 0;
    size_t place = 0;
    for (const BucketSpan& span : spans) {
      index += span.offset;
      for (uint32_t i = 0; i < span.length; ++i, ++index, ++place) {
        if (place >= (is_float ? counts.size() : deltas.size())) return;
        if (!is_float) count += deltas[place];
        visit(index, is_float ? to_count(counts[place]) : static_cast<uint64_t>(count));
      }
    }
  }

  void fill(otlp::SummaryDataPoint& made, const Point& point) {
    const bool is_stale = is_stale_marker(point.sum.value_or(0)) || is_stale_marker(*point.count);
    auto quantiles = point.buckets;
    std::ranges::sort(quantiles, RisingNumbers());
    for (const auto& [quantile, value] : quantiles) {
      auto& made_quantile = append(point_scratch_, made.quantile_values);
      made_quantile.quantile = quantile;
      if (!is_stale) made_quantile.value = value;
    }
    if (is_stale) {
      made.flags = otlp::no_recorded_value;
      return;
    }
    made.count = to_count(*point.count);
    made.sum = point.sum.value_or(0);
  }

  void add_exemplars(otlp::Messages<otlp::Exemplar>& exemplars, const Point& point) {
    for (const Exemplar* exemplar : point.exemplars) {
      otlp::Exemplar& made = append(point_scratch_, exemplars);
      made.time_unix_nano = to_nano(exemplar->timestamp_ms);
      made.value = otlp::NumberValue::of(exemplar->value);
      for (const Label& label : exemplar->labels) {
        const bool is_trace = label.name == "trace_id";
        const bool is_span = label.name == "span_id";
        const auto id = is_trace || is_span
                            ? id_of(label.value, is_trace ? trace_id_size : span_id_size)
                            : std::nullopt;
        if (!id) {
          put(point_scratch_, made.filtered_attributes, label.name, AnyValue::text(label.value));
        } else {
          (is_trace ? made.trace_id : made.span_id) = point_scratch_.keep(std::string_view(*id));
        }
      }
    }
  }

  const Families& families_;
  const std::string_view version_;
  Scratch scratch_;
  // These buffers hold one point at a time, since an encoded point takes several times less memory.
  Scratch point_scratch_{4 << 10};
  std::string point_text_;
  size_t points_ = 0;
  size_t without_count_ = 0;
};

}  // namespace

Written write_telemetry(const Families& families, std::string_view version) {
  return Writer(families, version).write();
}

}  // namespace alloy::otelcol::receiver_prometheus
