// otelcol.exporter.prometheus turns metrics of OpenTelemetry into samples for prometheus
// components.
#include <algorithm>

#include <fmt/format.h>

#include "base/ascii.h"
#include "base/current.h"
#include "base/mutex.h"
#include "components/otelcol/exporter/prometheus/converter.h"
#include "components/otelcol/shared/consumer.h"
#include "components/otelcol/shared/destinations.h"
#include "components/otelcol/shared/exporting/output_budget.h"
#include "components/otelcol/shared/processing/converter_component.h"
#include "components/otelcol/shared/processing/item_counts.h"
#include "components/otelcol/shared/processing/offer.h"
#include "components/otelcol/shared/processing/series_owners.h"
#include "components/shared/cache_sweeps.h"
#include "components/shared/outgoing/storage/sample_route.h"
#include "components/shared/outgoing/storage/withholding.h"
#include "signals/batch_target.h"
#include "signals/otlp/batch_cost.h"

namespace alloy::otelcol::exporter_prometheus {
namespace {

std::string tenant_header(const Arguments& arguments) {
  const auto& rules = arguments.collector_rules;
  return rules ? ascii::lower(rules->tenant_from_context) : "";
}

std::string_view tenant_of(const otlp::Batch& batch, const Arguments& arguments) {
  const auto* const values = batch.client ? batch.client->find(tenant_header(arguments)) : nullptr;
  return values == nullptr || values->empty() ? std::string_view() : values->front();
}

class Input final : public ExportedReceiver<otlp::Batch>,
                    public otlp::ReadsClient,
                    public LeadsToDestinations {
 public:
  explicit Input(const Options& options)
      : ExportedReceiver(options.global_id() + ".input"),
        store_(options.services.get<SeriesStore>()),
        clock_(options.clock),
        logger_(options.logger),
        metrics_(options.metrics),
        stability_min_(options.stability_min),
        limits_(OutputLimits::of(options.services)),
        memory_(options.services.find<MemoryBudget>()),
        times_(store_, to_unix_milliseconds(clock_.wall())),
        owners_(options),
        fanout_(options.metrics),
        route_(options),
        dropped_(options.metrics.counter("otelcol_exporter_prometheus_dropped_points_total",
                                         "Data points that Prometheus has no place for.",
                                         flow::lost(flow::metrics),
                                         {{"reason", "delta_or_scale"}})),
        late_(options.metrics.counter("otelcol_exporter_prometheus_late_samples_total",
                                      "Samples older than the newest one of their series.",
                                      flow::lost(flow::metrics, "out_of_order"))),
        not_metrics_(options.metrics.counter("otelcol_exporter_prometheus_ignored_items_total",
                                             "Items that came here and aren't metrics.",
                                             flow::left_out(flow::metrics, "other_signal"))),
        sweeps_(sweep_when_tight(options, [this] {
          const MutexLock lock(mutex_);
          for (SeriesTimes* times : {&times_, &backlog_times_}) {
            times->tidy(clock_.steady(), to_unix_milliseconds(clock_.wall()), Duration::zero());
            times->release_long_series();
          }
        })) {}

  Result<> check(const Arguments& arguments) const {
    for (const auto& [name, is_on] :
         {std::pair{"convert_classic_histograms_to_nhcb",
                    arguments.convert_classic_histograms_to_nhcb},
          std::pair{"start_timestamp_zero_ingestion", arguments.start_timestamp_zero_ingestion}}) {
      if (!is_on || stability_min_ == Stability::experimental) continue;
      return fail(
          fmt::format("{} is experimental and requires setting the stability.level flag to "
                      "experimental",
                      name));
    }
    return {};
  }
  void configure(Arguments arguments) {
    route_.set(arguments.forward_to);
    fanout_.set_receivers(arguments.forward_to);
    arguments_.set(std::make_shared<const Arguments>(std::move(arguments)));
  }
  otlp::ClientKeys client_keys() const override {
    otlp::ClientKeys keys;
    keys.add_header(tenant_header(*arguments_.get()));
    return keys;
  }
  // Destination names end with this input's name, the only part that earlier releases stored.
  outgoing::OutputIdentity destinations(otlp::Signal) const override {
    outgoing::OutputIdentity all = route_.destinations();
    for (outgoing::DestinationIdentity& each : all) each.name += " " + name();
    return all;
  }

 private:
  Result<> take(const otlp::Batch& batch) override {
    if (batch.signal != otlp::Signal::metrics) {  // Other signals are dropped, as in Grafana Alloy.
      not_metrics_.add(static_cast<double>(batch.items));
      return {};
    }
    const std::shared_ptr<const Arguments> arguments = arguments_.get();
    Scratch scratch;
    const otlp::Lazy<otlp::Telemetry<otlp::Metric>> metrics(batch.encoded, scratch);
    Converter converter(store_, *arguments, budget_for(batch), tenant_of(batch, *arguments));
    Result<> converted = otlp::check_cost(batch);
    if (converted) converted = converter.add(metrics.read());
    if (!converted) {
      if (arguments->collector_rules) count_translation(0, 1);
      return count_rejection(metrics_, batch.signal, batch.items, std::move(converted).error());
    }
    TRY(const size_t series, pass_news(converter, batch, arguments->gc_frequency));
    if (arguments->collector_rules) count_translation(series, converter.dropped() > 0 ? 1 : 0);
    if (converter.dropped() > 0 && !has_warned_.test_and_set())
      logger_.warn(
          "dropping points that Prometheus has no place for; deltas need the processor "
          "deltatocumulative");
    dropped_.add(static_cast<double>(converter.dropped()));
    return {};
  }

  // A series takes far more memory than is counted, so splittable batches get a small budget.
  otlp::RequestBudget budget_for(const otlp::Batch& batch) const {
    using otlp::RequestBudget;
    const uint64_t limit = RequestBudget::memory_limit();
    if (limit == 0 || !Offer::terms().may_be_halved)
      return limits_.budget_to_convert(batch.encoded.size());
    const auto bytes_max = std::clamp<size_t>(limit / 32, 4 << 20, RequestBudget::bytes_base);
    RequestBudget small;
    small.add_bytes(RequestBudget::bytes_base - bytes_max);
    return small;
  }

  void count_translation(size_t series, size_t failures) {
    const MetricLabels labels = {{"exporter", name()}};
    metrics_
        .counter("otelcol_exporter_prometheusremotewrite_translated_time_series_total",
                 "Series that were made of batches, with collector_rules.", labels)
        .add(static_cast<double>(series));
    metrics_
        .counter("otelcol_exporter_prometheusremotewrite_failed_translations_total",
                 "Batches with points that Prometheus has no place for, with collector_rules.",
                 labels)
        .add(static_cast<double>(failures));
  }

  // Memory is checked here too, since the receiver only checks it at the start of a large push.
  bool lacks_memory_for(const Converter& converter) const REQUIRES(mutex_) {
    constexpr size_t harmless_series = 1000;
    if (memory_ == nullptr || !memory_->is_at_least(MemoryLevel::full)) return false;
    size_t new_series = 0;
    for (const OfferedSample& sample : converter.samples())
      if (times_.newest(*sample.series) == SeriesTimes::none) ++new_series;
    return new_series > harmless_series;
  }

  // Checks the samples' order, forwards them and records their times under one lock, or two batches
  // could both pass the check and overtake each other. Returns the number of series.
  Result<size_t> pass_news(Converter& converter, const otlp::Batch& batch, Duration gc_frequency) {
    const MutexLock lock(mutex_);
    times_.tidy(clock_.steady(), to_unix_milliseconds(clock_.wall()), gc_frequency);
    // If the tenant changed back, its backlog is older than the samples seen, so their times are
    // reset.
    if (const uint64_t former = owners_.present().number; owners_.follow(*this).number != former)
      times_.forget_all(to_unix_milliseconds(clock_.wall()));
    // A writer that is added back beside a remaining one also has an older backlog, so times are
    // reset.
    const auto withheld = batch.client ? batch.client->withheld_from : std::vector<uint64_t>();
    if (std::exchange(withheld_, withheld) != withheld)
      backlog_times_.forget_all(to_unix_milliseconds(clock_.wall()));
    const SeriesTimes& times = withheld.empty() ? times_ : backlog_times_;
    const outgoing::Withholding withholding(withheld);
    if (lacks_memory_for(converter))
      return fail("there is no memory for so many new series", ErrorKind::full);
    OrderedSamples news(times, to_unix_milliseconds(clock_.wall()));
    for (const OfferedSample& sample : converter.samples()) news.offer(sample);
    MetricBatch made = news.batch();
    made.exemplars = converter.exemplars();
    made.metadata = converter.metadata();
    made.delivery = batch.delivery;
    const BatchFacts::PreviousTime previous = std::bind_front(&SeriesTimes::newest, &times);
    const BatchTargetScope scope(nullptr, &converter.types(),
                                 {.starts = converter.starts(), .previous_push_ms = &previous});
    if (!made.empty()) TRY(fanout_.receive(made));
    times_.remember(news.newest(), clock_.steady());
    if (!withheld.empty()) backlog_times_.remember(news.newest(), clock_.steady());
    late_.add(static_cast<double>(news.late()));
    return news.newest().size();
  }

  SeriesStore& store_;
  Clock& clock_;
  const Logger logger_;
  std::atomic_flag has_warned_;
  MetricRegistry& metrics_;
  const Stability stability_min_;
  const OutputLimits limits_;
  MemoryBudget* const memory_;
  Mutex mutex_;
  SeriesTimes times_ GUARDED_BY(mutex_);
  // These two members describe the last batches that were withheld from some destinations.
  std::vector<uint64_t> withheld_ GUARDED_BY(mutex_);
  SeriesTimes backlog_times_ GUARDED_BY(mutex_){store_, 0};
  SeriesOwners owners_ GUARDED_BY(mutex_);
  MetricsFanout fanout_;
  outgoing::SampleRoute route_;
  Counter& dropped_;
  Counter& late_;
  Counter& not_metrics_;
  Current<Arguments> arguments_;
  const std::shared_ptr<void> sweeps_;
};

}  // namespace
}  // namespace alloy::otelcol::exporter_prometheus

namespace alloy {

extern constexpr ComponentType otelcol_exporter_prometheus = {
    .name = "otelcol.exporter.prometheus",
    .doc = "Converts OpenTelemetry metrics to samples for prometheus components.",
    .stability = Stability::generally_available,
    .is_pure = true,
    .arguments = &schema_of<otelcol::exporter_prometheus::Arguments>,
    .exports = &schema_of<otelcol::ConsumerExports>,
    .create = create<otelcol::ConverterComponent<otelcol::exporter_prometheus::Input,
                                                 otelcol::exporter_prometheus::Arguments,
                                                 otelcol::ConsumerExports>>,
};

}  // namespace alloy
