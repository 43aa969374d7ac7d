// otelcol.receiver.own_telemetry passes on the program's telemetry as a Collector does its own.
#include "base/current.h"
#include "components/otelcol/extension/own_metrics/collector_metrics.h"
#include "components/otelcol/shared/consumer.h"
#include "components/otelcol/shared/telemetry_builder.h"
#include "components/shared/outgoing/storage/line_rules.h"
#include "services/self_metrics.h"
#include "signals/logs_receiver.h"
#include "text/json_document.h"
#include "text/logfmt.h"
#include "text/number_text.h"

namespace alloy::otelcol::receiver_own_telemetry {
namespace {

using otlp::AnyValue;
using Texts = std::map<std::string, std::string>;

struct Arguments {
  CollectorIdentity identity;
  Duration interval = 1min;
  OutputArguments output;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(inlined<&T::identity>(),
                  optional<&T::interval>("interval", "How often to pass on the metrics."),
                  required_block<&T::output>("output", "Components that receive the telemetry."));
  }
  Result<> validate() const {
    if (interval > 0s) return {};
    return fail("interval must be greater than 0", ErrorKind::invalid);
  }
};

struct Exports {
  LogsReceiverPointer receiver;
  ReceiverPointer<otlp::Batch> input;

  static constexpr auto schema() {
    return fields(
        required<&Exports::receiver>("receiver", "Receives the lines of the program's log."),
        required<&Exports::input>("input", "Receives the program's spans."));
  }
};

void put_texts(Scratch& scratch, otlp::Attributes& attributes, const auto& pairs) {
  for (const auto& [key, value] : pairs)
    put(scratch, attributes, scratch.keep(std::string_view(key)),
        AnyValue::text(scratch.keep(std::string_view(value))));
}

// The state that all three signals share.
struct Outlet {
  explicit Outlet(const Options& options) : outputs(options) {}

  template <class Item>
  otlp::ScopeItems<Item>& begin(TelemetryBuilder<Item>& builder) const {
    auto& items = builder.add_resource();
    put_texts(builder.scratch(), items.resource.edit().attributes, *resource.get());
    auto& scope = builder.add_scope(items);
    scope.scope.edit().name = "go.opentelemetry.io/collector/service";
    return scope;
  }
  Result<> pass(otlp::Signal signal, const otlp::Part& part, DeliveryPointer delivery = nullptr) {
    return outputs.receive({.signal = signal,
                            .encoded = part.encoded,
                            .items = part.items,
                            .delivery = std::move(delivery),
                            .client = nullptr});
  }

  Outputs outputs;
  Current<Texts> resource;
};

Texts fields_of_line(std::string_view line, Scratch& scratch) {
  Texts found;
  if (line.starts_with('{')) {
    if (const auto json = JsonDocument::parse(line))
      for (const auto& [key, value] : json->root().members())
        found.emplace(key, value.scalar_text());
  } else {
    LogfmtReader reader(line, scratch);
    for (LogfmtReader::Pair pair; reader.next(pair);) found.emplace(pair.key, pair.value);
  }
  found.emplace("msg", line);
  return found;
}

class Lines final : public ExportedReceiver<LogBatch>, public outgoing::LineRules {
 public:
  Lines(const Options& options, std::shared_ptr<Outlet> outlet)
      : ExportedReceiver(options.global_id() + ".receiver"),
        LineRules(options.services),
        outlet_(std::move(outlet)) {}

 private:
  Result<> take(const LogBatch& batch) override {
    constexpr std::pair<std::string_view, uint32_t> severities[] = {
        {"debug", 5}, {"info", 9}, {"warn", 13}, {"error", 17}};
    TelemetryBuilder<otlp::LogRecord> logs;
    auto& scope = outlet_->begin(logs);
    for (const LogEntry& entry : batch.entries) {
      Texts found = fields_of_line(entry.line, logs.scratch());
      otlp::LogRecord& record = logs.add(scope);
      record.time_unix_nano = static_cast<uint64_t>(entry.timestamp_ns);
      record.observed_time_unix_nano = record.time_unix_nano;
      record.body = AnyValue::text(logs.scratch().keep(std::string_view(found["msg"])));
      for (const auto& severity : severities)
        if (severity.first == found["level"])
          std::tie(record.severity_text, record.severity_number) = severity;
      for (const char* key : {"ts", "level", "msg"}) found.erase(key);
      put_texts(logs.scratch(), record.attributes, found);
    }
    return outlet_->pass(otlp::Signal::logs, logs.build(), batch.delivery);
  }

  const std::shared_ptr<Outlet> outlet_;
};

class Spans final : public ExportedReceiver<otlp::Batch>, public outgoing::LineRules {
 public:
  Spans(const Options& options, std::shared_ptr<Outlet> outlet)
      : ExportedReceiver(options.global_id() + ".input"),
        LineRules(options.services),
        outlet_(std::move(outlet)) {}

 private:
  Result<> take(const otlp::Batch& batch) override {
    if (batch.signal != otlp::Signal::traces) return outlet_->outputs.receive(batch);
    Scratch scratch;
    const otlp::Lazy<otlp::Telemetry<otlp::Span>> spans(batch.encoded, scratch);
    for (const auto& each : spans.edit().resources)
      put_texts(scratch, each.edit().resource.edit().attributes, *outlet_->resource.get());
    otlp::Part part{.items = batch.items};
    spans.append_to(part.encoded);
    return outlet_->pass(batch.signal, part, batch.delivery);
  }

  const std::shared_ptr<Outlet> outlet_;
};

// The writer borrows the families until the metrics are built.
struct MetricsWriter {
  TelemetryBuilder<otlp::Metric>& builder;
  otlp::ScopeItems<otlp::Metric>& scope;
  uint64_t start_unix_nano = 0;
  uint64_t time_unix_nano = 0;

  void add(const MetricFamily& family, std::string_view name) const {
    otlp::Metric& metric = builder.add(scope);
    metric.name = name.empty() ? family.name : name;
    metric.unit = collector_unit_of(collector_name_of(family));
    metric.description = family.help;
    if (family.type == MetricType::summary) return add_parts(family, metric.summary.edit());
    if (family.type == MetricType::histogram) {
      metric.histogram.edit().temporality = otlp::Temporality::cumulative;
      return add_parts(family, metric.histogram.edit());
    }
    const auto add_numbers = [&](auto& data) {
      for (const MetricSample& sample : family.samples)
        add_point(data, sample.labels).value = otlp::NumberValue::of(sample.value);
    };
    if (family.type == MetricType::gauge) return add_numbers(metric.gauge.edit());
    metric.sum.edit().is_monotonic = true;
    metric.sum.edit().temporality = otlp::Temporality::cumulative;
    add_numbers(metric.sum.edit());
  }

  template <class Point>
  Point& add_point(otlp::MetricData<Point>& data, const MetricLabels& labels) const {
    Point& point = builder.append(data.points);
    point.start_time_unix_nano = start_unix_nano;
    point.time_unix_nano = time_unix_nano;
    put_texts(builder.scratch(), point.attributes, labels);
    return point;
  }

  template <class Point>
  void add_parts(const MetricFamily& family, otlp::MetricData<Point>& data) const {
    std::map<MetricLabels, Point*> points;
    for (const MetricSample& sample : family.samples) {
      MetricLabels labels;
      std::string_view bound;
      for (const MetricLabel& label : sample.labels) {
        if (label.first == "le" || label.first == "quantile") {
          bound = label.second;
        } else {
          labels.push_back(label);
        }
      }
      Point*& point = points[labels];
      if (point == nullptr) point = &add_point(data, labels);
      if (!bound.empty()) {
        add_bound(*point, bound, sample.value);
      } else if (sample.name.ends_with("_sum")) {
        point->sum = sample.value;
      } else {
        point->count = static_cast<uint64_t>(sample.value);
      }
    }
  }

  // Buckets come in rising order, and each includes those before it.
  void add_bound(otlp::HistogramDataPoint& point, std::string_view bound, double total) const {
    auto count = static_cast<uint64_t>(total);
    for (const uint64_t below : point.bucket_counts) count -= std::min(count, below);
    point.bucket_counts.push_back(builder.scratch(), count);
    if (bound != "+Inf")
      point.explicit_bounds.push_back(builder.scratch(), parse_double(bound).value_or(0));
  }
  void add_bound(otlp::SummaryDataPoint& point, std::string_view bound, double value) const {
    auto& quantile = builder.append(point.quantile_values);
    quantile.quantile = parse_double(bound).value_or(0);
    quantile.value = value;
  }
};

class OwnTelemetry final : public ComponentWith<Arguments, Exports> {
 public:
  using ComponentWith::ComponentWith;
  ~OwnTelemetry() override {
    lines_->close();
    spans_->close();
  }

  Result<> update(Arguments arguments) override {
    identity_ = std::move(arguments.identity);
    interval_ = arguments.interval;
    const auto* program = options().services.find<Identity>();
    outlet_->resource.set(std::make_shared<const Texts>(
        identity_.attributes(program != nullptr ? *program : Identity())));
    lines_->announce_rules({}, arguments.output.logs);
    spans_->announce_rules({}, arguments.output.logs);
    outlet_->outputs.set(arguments.output);
    set_exports({.receiver = lines_, .input = spans_});
    return {};
  }

  Task<> run(StopToken stop) override {
    while (co_await clock().sleep(interval_, stop) == Wake::elapsed) pass_metrics();
  }

 private:
  void pass_metrics() {
    const auto* source = options().services.find<SelfMetrics>();
    if (source == nullptr || !outlet_->outputs.has(otlp::Signal::metrics)) return;
    MetricFamilies families = source->collect();
    const WallTime now = clock().wall();
    const RenamedFamilies renamed = add_collector_families(families, identity_, now);
    if (start_unix_nano_ == 0)
      start_unix_nano_ = static_cast<uint64_t>(process_start_of(families) * 1e9);
    TelemetryBuilder<otlp::Metric> metrics;
    const MetricsWriter writer{metrics, outlet_->begin(metrics), start_unix_nano_,
                               static_cast<uint64_t>(now.time_since_epoch().count())};
    for (const auto& [name, family] : families) writer.add(family, collector_name_of(family));
    for (const auto& [name, family] : renamed) writer.add(family, name);
    if (const auto passed = outlet_->pass(otlp::Signal::metrics, metrics.build()); !passed)
      logger().warn("failed to pass on the program's metrics", {{"err", passed.error()}});
  }

  const std::shared_ptr<Outlet> outlet_ = std::make_shared<Outlet>(options());
  const std::shared_ptr<Lines> lines_ = std::make_shared<Lines>(options(), outlet_);
  const std::shared_ptr<Spans> spans_ = std::make_shared<Spans>(options(), outlet_);
  CollectorIdentity identity_;
  Duration interval_{};
  uint64_t start_unix_nano_ = 0;
};

}  // namespace
}  // namespace alloy::otelcol::receiver_own_telemetry

namespace alloy {

extern constexpr ComponentType otelcol_receiver_own_telemetry = {
    .name = "otelcol.receiver.own_telemetry",
    .doc = "Passes on the program's own telemetry as an OpenTelemetry Collector does.",
    .stability = Stability::experimental,
    .is_ours = true,
    .arguments = &schema_of<otelcol::receiver_own_telemetry::Arguments>,
    .exports = &schema_of<otelcol::receiver_own_telemetry::Exports>,
    .create = create<otelcol::receiver_own_telemetry::OwnTelemetry>,
};

}  // namespace alloy
