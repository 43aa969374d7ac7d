#include "components/otelcol/exporter/prometheus_endpoint/point_reader.h"

#include <algorithm>
#include <array>
#include <ranges>

#include "components/otelcol/exporter/prometheus_endpoint/point_values.h"
#include "signals/otlp/pieces.h"

namespace alloy::otelcol::exporter_prometheus_endpoint {
namespace {

using exporter_prometheus::MetricKind;
// A name that can't be served is an empty key.
using LabelMap = std::map<std::string, std::string>;

constexpr size_t piece_bytes_max = 1 << 20;

bool is_service_attribute(std::string_view key) {
  return key == "service.name" || key == "service.namespace" || key == "service.instance.id";
}

// Merges the maps without copying them. The earlier label stays if two have the same name.
PackedLabels pack(const std::same_as<LabelMap> auto&... maps) {
  std::array rests = {std::ranges::subrange(maps.begin(), maps.end())...};
  const auto is_before = [](const auto& one, const auto& other) {
    return !one.empty() && (other.empty() || one.front().first < other.front().first);
  };
  PackedLabels packed;
  while (true) {
    const auto next = std::ranges::min(rests, is_before);
    if (next.empty()) break;
    const auto& [name, value] = next.front();
    append_label(packed, name, value);
    for (auto& rest : rests)
      if (!rest.empty() && rest.front().first == name) rest.advance(1);
  }
  packed.shrink_to_fit();  // The labels are kept for as long as they are served.
  return packed;
}

size_t packed_bytes_of(const LabelMap& labels) {
  constexpr size_t framing_bytes = 6;
  size_t bytes = 0;
  for (const auto& [name, value] : labels) bytes += framing_bytes + name.size() + value.size();
  return bytes;
}

LabelMap identity_of(const otlp::Attributes& resource) {
  LabelMap labels;
  if (const otlp::AnyValue* service = resource.find("service.name")) {
    const otlp::AnyValue* name_space = resource.find("service.namespace");
    labels["job"] = (name_space == nullptr ? "" : name_space->to_text() + "/") + service->to_text();
  }
  if (const otlp::AnyValue* instance = resource.find("service.instance.id"))
    labels["instance"] = instance->to_text();
  return labels;
}

class PointReader {
 public:
  // If `keep` is null, the points are only charged.
  PointReader(const Labelling& labelling, otlp::RequestBudget budget,
              const std::function<void(ReadMetric)>* keep)
      : labelling_(labelling), budget_(budget), keep_(keep) {
    for (const auto& [name, value] : labelling.const_labels)
      constant_[labelling.naming.label_name(name)] = value;
    read_.target_info = {
        .name = Naming{labelling.naming.name_space, false, labelling.naming.keeps_characters}
                    .metric_name("target_info", "", MetricKind::other),
        .help = "Target metadata"};
  }

  Result<ReadRequest> read(const otlp::Batch& batch) {
    const auto read = [this](std::string_view encoded) {
      Scratch scratch;
      const otlp::Lazy<otlp::Telemetry<otlp::Metric>> metrics(encoded, scratch);
      for (const auto& resource : metrics.read().resources) add_resource(resource.read());
      return !budget_.is_exceeded();
    };
    // Decoded points stay in the scratch memory, at up to forty times their size.
    constexpr size_t decoded_bytes_max = 512 << 10;
    if (batch.encoded.size() <= 2 * decoded_bytes_max) {
      read(batch.encoded);
    } else {
      otlp::for_each_piece(batch.signal, batch.encoded, {.bytes = decoded_bytes_max},
                           [&](const otlp::Part& piece) { return read(piece.encoded); });
    }
    TRY(budget_.check());
    return std::move(read_);
  }

 private:
  void add_resource(const otlp::ResourceItems<otlp::Metric>& resource) {
    const otlp::Attributes& attributes = resource.resource.read().attributes;
    const LabelMap identity = identity_of(attributes);
    of_resource_ = constant_;
    if (labelling_.has_resource_labels)
      of_resource_.merge(labels_of(attributes, labelling_.excludes_service_attributes));
    const size_t resource_bytes = packed_bytes_of(of_resource_);
    const size_t before = pieces_;
    for (const auto& scope : resource.scopes) {
      if (scope.read().items.empty() || !budget_.add_bytes(packed_bytes_of(identity))) continue;
      of_scope_ = identity;
      if (labelling_.has_scope_labels) add_scope_labels(scope.read());
      shared_bytes_ = resource_bytes + packed_bytes_of(of_scope_);
      for (const auto& metric : scope.read().items) add_metric(metric.read());
    }
    if (pieces_ > before) add_target_info(identity, attributes);
  }

  // The values of attributes that get the same name are joined, as the specification says.
  LabelMap labels_of(const otlp::Attributes& attributes, bool skips_service = false) const {
    LabelMap labels;
    for (const otlp::KeyValue& pair : attributes) {
      if (skips_service && is_service_attribute(pair.key)) continue;
      const auto [label, is_new] = labels.try_emplace(labelling_.naming.label_name(pair.key));
      label->second += (is_new ? "" : ";") + pair.value.to_text();
    }
    return labels;
  }

  void add_scope_labels(const otlp::ScopeItems<otlp::Metric>& items) {
    const otlp::Scope& scope = items.scope.read();
    for (const otlp::KeyValue& pair : scope.attributes) {
      of_scope_[labelling_.naming.label_name("otel_scope_" + std::string(pair.key))] =
          pair.value.to_text();
    }
    of_scope_["otel_scope_name"] = scope.name;
    of_scope_["otel_scope_version"] = scope.version;
    of_scope_["otel_scope_schema_url"] = items.schema_url;
  }

  // target_info needs both `job` and `instance`, or no series could be joined with it.
  void add_target_info(const LabelMap& identity, const otlp::Attributes& attributes) {
    if (identity.size() < 2 || identity.at("job").empty() || identity.at("instance").empty())
      return;
    LabelMap description = labels_of(attributes, /*skips_service=*/true);
    for (const char* name : {"", "job", "instance"}) description.erase(name);
    read_.target_info.points.push_back(
        {pack(identity), ServedPoint{.value = 1, .description = pack(description)}});
  }

  void add_metric(const otlp::Metric& metric) {
    if (metric.gauge.exists()) {
      add_points(metric, MetricType::gauge, metric.gauge.read());
    } else if (metric.sum.exists()) {
      const otlp::Sum& sum = metric.sum.read();
      add_points(metric, sum.is_monotonic ? MetricType::counter : MetricType::gauge, sum);
    } else if (metric.histogram.exists()) {
      add_points(metric, MetricType::histogram, metric.histogram.read());
    } else if (metric.exponential_histogram.exists()) {
      add_points(metric, MetricType::histogram, metric.exponential_histogram.read());
    } else if (metric.summary.exists()) {
      add_points(metric, MetricType::summary, metric.summary.read());
    }
  }

  template <class Data>
  void add_points(const otlp::Metric& metric, MetricType type, const Data& data) {
    const bool has_temporality = !metric.gauge.exists() && type != MetricType::summary;
    if (has_temporality && data.temporality != otlp::Temporality::cumulative) {
      read_.deltas += data.points.size();
      return;
    }
    const MetricKind kind = type == MetricType::counter ? MetricKind::counter
                            : metric.gauge.exists()     ? MetricKind::gauge
                                                        : MetricKind::other;
    ReadMetric made{.name = labelling_.naming.metric_name(metric.name, metric.unit, kind),
                    .help = std::string(metric.description),
                    .type = type};
    const size_t point_bytes = sizeof(ReadMetric::Point) + shared_bytes_ + made.name.size();
    budget_.add_bytes(data.points.size() * point_bytes);
    if (keep_ == nullptr) return;
    for (const auto& point : data.points) {
      if (budget_.is_exceeded()) return;
      if (made.name.empty() || !add_point(point.read(), made)) ++read_.invalid;
      if (piece_bytes_ > piece_bytes_max + made.name.size() + made.help.size()) end_piece(made);
    }
    end_piece(made);
  }

  void end_piece(ReadMetric& metric) {
    if (metric.points.empty()) return;
    (*keep_)({metric.name, metric.help, metric.type, std::exchange(metric.points, {})});
    piece_bytes_ = 0;
    ++pieces_;
  }

  template <class Point>
  bool add_point(const Point& point, ReadMetric& metric) {
    const LabelMap own = labels_of(point.attributes);
    const auto has = [&](const std::string& name) {
      return of_resource_.contains(name) || own.contains(name) || of_scope_.contains(name);
    };
    if (has("") || (metric.type == MetricType::histogram && has("le")) ||
        (metric.type == MetricType::summary && has("quantile"))) {
      return false;
    }
    const bool is_gone = (point.flags & otlp::no_recorded_value) != 0;
    std::optional<ServedPoint> values = is_gone ? ServedPoint() : values_of(point);
    if (!values) return false;
    if (metric.type != MetricType::counter) values->exemplar.reset();
    values->start_ns = point.start_time_unix_nano;
    values->time_ns = point.time_unix_nano;
    metric.points.push_back({pack(of_resource_, own, of_scope_), *std::move(values), is_gone});
    piece_bytes_ += sizeof(ReadMetric::Point) + metric.points.back().labels.size();
    return true;
  }

  const Labelling& labelling_;
  otlp::RequestBudget budget_;
  const std::function<void(ReadMetric)>* const keep_;
  size_t piece_bytes_ = 0;
  size_t pieces_ = 0;
  LabelMap constant_;
  LabelMap of_resource_;     // The resource's labels, including the constant ones.
  LabelMap of_scope_;        // The scope's labels, including `job` and `instance`.
  size_t shared_bytes_ = 0;  // Each point of the scope repeats this much of the two.
  ReadRequest read_;
};

}  // namespace

Result<ReadRequest> read_points(const otlp::Batch& batch, const Labelling& labelling,
                                otlp::RequestBudget budget,
                                const std::function<void(ReadMetric)>& keep) {
  // The whole request is charged first, or one that is refused would fill the page before.
  TRY(PointReader(labelling, budget, nullptr).read(batch));
  return PointReader(labelling, budget, &keep).read(batch);
}

}  // namespace alloy::otelcol::exporter_prometheus_endpoint
