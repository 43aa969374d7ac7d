// otelcol.receiver.prometheus turns samples of prometheus components into metrics of OpenTelemetry.
#include "base/memory/memory_budget.h"
#include "base/mutex.h"
#include "components/otelcol/receiver/prometheus/batch_pieces.h"
#include "components/otelcol/receiver/prometheus/early_parts.h"
#include "components/otelcol/receiver/prometheus/telemetry_writer.h"
#include "components/otelcol/shared/consumer.h"
#include "components/otelcol/shared/processing/batch_parts.h"
#include "components/otelcol/shared/processing/converter_component.h"
#include "components/shared/outgoing/storage/sample_route.h"
#include "components/shared/outgoing/storage/withholding.h"
#include "services/identity.h"
#include "signals/metrics_receiver.h"

namespace alloy::otelcol::receiver_prometheus {
namespace {

struct Arguments {
  OutputArguments output;
  std::optional<DebugMetricsArguments> debug_metrics;
  std::optional<CollectorRules> collector_rules;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(required_block<&T::output>("output", "Components that receive the metrics."),
                  block<&T::debug_metrics>("debug_metrics", "The component's own metrics."),
                  block<&T::collector_rules>(
                      "collector_rules", "Converts as the Collector's receiver prometheus does.")
                      .ours());
  }
  bool operator==(const Arguments&) const = default;
};

struct Exports {
  MetricsReceiverPointer receiver;

  static constexpr auto schema() {
    return fields(required<&Exports::receiver>("receiver", "Receives samples."));
  }
};

// Makes queues store the batch at once, which they wouldn't for a source that has it on disk.
DeliveryPointer storing_at_once(const DeliveryPointer& whole) {
  return Delivery::create([whole](const Delivery::Settlement& settled) {
    if (settled.outcome == Delivery::Outcome::failed &&
        settled.refusal.code != StatusCode::invalid_argument)
      whole->fail(settled.refusal);
  });
}

class Converter final : public ExportedReceiver<MetricBatch>,
                        public CountTolerance,
                        public outgoing::LeadsSamplesToDestinations {
 public:
  explicit Converter(const Options& options)
      : ExportedReceiver(options.global_id() + ".receiver"),
        store_(options.services.get<SeriesStore>()),
        clock_(options.clock),
        version_(options.services.get<Identity>().version),
        memory_(options.services.find<MemoryBudget>()),
        dropped_(counter_of_dropped(options, "second_time_or_no_bound")),
        too_wide_(counter_of_dropped(options, "too_wide")),
        without_count_(counter_of_dropped(options, "no_count")),
        unsent_(counter_of_dropped(options, "refused")),
        accepted_(options.metrics.counter("otelcol_receiver_prometheus_accepted_points_total",
                                          "Data points that were passed on.")),
        refused_(options.metrics.counter("otelcol_receiver_prometheus_unaccepted_points_total",
                                         "Data points that a next component did not take.")),
        outputs_(options) {}
  void configure(const Arguments& arguments) {
    outputs_.set(arguments.output);
    const MutexLock lock(mutex_);
    rules_ = arguments.collector_rules;
  }
  bool takes_inexact_counts() override { return true; }
  outgoing::OutputIdentity sample_destinations() const override {
    return outputs_.destinations(otlp::Signal::metrics);
  }

 private:
  static Counter& counter_of_dropped(const Options& options, std::string_view reason) {
    return options.metrics.counter(
        "otelcol_receiver_prometheus_dropped_samples_total",
        "Samples that OpenTelemetry has no place for, or that were refused.",
        flow::lost(flow::metrics), {{"reason", std::string(reason)}});
  }

  // Later processors need several times a piece's memory, so a scrape's pieces are sized by the
  // free memory. That mustn't affect which metrics stay whole, nor how a client's retry is divided.
  PieceSizes piece_sizes(const MetricBatch& batch) const {
    if (memory_ == nullptr || memory_->limit() == 0) return {SIZE_MAX, SIZE_MAX};
    const auto bytes_for = [](uint64_t memory_bytes) {
      constexpr uint64_t bytes_min = 5'120'000;
      return std::max(memory_bytes / 8, bytes_min);
    };
    const auto samples_for = [&](uint64_t memory_bytes) {
      return samples_within(bytes_for(memory_bytes), batch, store_);
    };
    const size_t whole_max = samples_for(memory_->limit());
    const bool is_small = (batch.samples.size() + batch.histograms.size()) / 2 <= whole_max;
    return {.samples = batch.delivery ? whole_max : samples_for(memory_->room()),
            .whole_metric_max = is_small ? SIZE_MAX : whole_max,
            .bytes = bytes_for(memory_->limit())};
  }

  Result<> take(const MetricBatch& batch) override {
    ScopeInfo scope_info = ScopeInfo::describes_scope;
    {
      const MutexLock lock(mutex_);
      if (rules_) scope_info = ScopeInfo::is_metric;
      for (const SeriesMetadata& told : batch.metadata) {
        known_.learn(told, family_name(store_.label(*told.series, metric_name_label)));
      }
    }
    const PieceSizes sizes = piece_sizes(batch);
    if ((batch.samples.size() + batch.histograms.size()) / 2 <= sizes.samples) {
      const uint64_t bytes = sizes.bytes == UINT64_MAX ? 0 : bytes_of_points(batch, store_);
      if (bytes / 2 <= sizes.bytes) return convert(batch, bytes, batch.samples);
    }
    Result<> first_error;
    size_t number = 0;
    const std::vector<BatchPiece> pieces = divide(batch, store_, sizes, scope_info);
    RestOfBatch rest(batch.delivery.get());
    for (const BatchPiece& piece : pieces) {
      Result<> taken = pass_part(batch.delivery, {this, number++}, [&] {
        const auto samples = items_at(batch.samples, piece.samples);
        const auto histograms = items_at(batch.histograms, piece.histograms);
        const auto exemplars = items_at(batch.exemplars, piece.exemplars);
        const auto created = items_at(batch.created, piece.created);
        MetricBatch part = batch;
        part.samples = samples;
        part.histograms = histograms;
        part.exemplars = exemplars;
        part.created = created;
        // A series that ends in one piece of the batch may continue in the next piece.
        return convert(part, bytes_of_points(part, store_),
                       &piece == &pieces.back() ? batch.samples : std::span<const Sample>());
      });
      // After a failure, a pushing client resends the remaining pieces, but a scrape doesn't.
      if (!taken && batch.delivery && taken.error().kind() != ErrorKind::invalid) return taken;
      if (taken) rest.admit();
      if (first_error) first_error = std::move(taken);
    }
    return first_error;
  }

  // Afterwards, the metadata of the series that have a staleness marker in `finished` is forgotten.
  Result<> convert(const MetricBatch& batch, uint64_t point_bytes,
                   std::span<const Sample> finished) {
    // Requests get memory by their size, so those that expand a lot must be converted one at a
    // time.
    constexpr size_t usual_sample_bytes = 128;
    const Offer offer(
        {.batch_bytes = (batch.samples.size() + batch.histograms.size()) * usual_sample_bytes});
    if (point_bytes > Offer::bytes_without_turn()) Offer::wait_for_turn();
    // A scrape is never retried, so a refusal loses it. An aggregation counts its own refused
    // results.
    const bool is_last_chance = !batch.delivery && !current_batch_facts().is_aggregated;
    Written written;
    {
      const MutexLock lock(mutex_);
      Families families(store_, known_, current_batch_target(), rules_ ? &*rules_ : nullptr);
      if (auto added = families.add(batch); !added) {
        if (is_last_chance)
          unsent_.add(static_cast<double>(batch.samples.size() + batch.histograms.size()));
        return added;
      }
      dropped_.add(static_cast<double>(families.dropped()));
      too_wide_.add(static_cast<double>(families.too_wide()));
      const bool may_be_partial = current_batch_facts().may_be_partial;
      const size_t given_up = may_be_partial ? early_parts_.join(families, clock_.steady()) : 0;
      written = write_telemetry(families, version_);
      without_count_.add(static_cast<double>(may_be_partial ? given_up : written.without_count));
      for (const Sample& sample : finished) {
        if (is_stale_marker(sample.value)) known_.forget(*sample.series);
      }
    }
    if (written.points == 0) return {};
    const bool is_stored = batch.delivery && batch.delivery->is_stored();
    const DeliveryPointer delivery = is_stored ? storing_at_once(batch.delivery) : batch.delivery;
    if (is_stored) delivery->learn_admission(*batch.delivery);
    auto taken = outputs_.receive({.signal = otlp::Signal::metrics,
                                   .encoded = written.encoded,
                                   .items = written.points,
                                   .delivery = delivery,
                                   .client = outgoing::Withholding::client()});
    if (is_stored) batch.delivery->learn_admission(*delivery);
    if (!taken && is_last_chance)
      unsent_.add(static_cast<double>(taken.error().refused_items().value_or(written.points)));
    (taken ? accepted_ : refused_).add(static_cast<double>(written.points));
    return taken;
  }

  SeriesStore& store_;
  Clock& clock_;
  const std::string version_;
  MemoryBudget* const memory_;
  Counter& dropped_;
  Counter& too_wide_;
  Counter& without_count_;
  Counter& unsent_;
  Counter& accepted_;
  Counter& refused_;
  Mutex mutex_;
  KnownMetadata known_ GUARDED_BY(mutex_);
  EarlyParts early_parts_ GUARDED_BY(mutex_);
  std::optional<CollectorRules> rules_ GUARDED_BY(mutex_);
  Outputs outputs_;
};

}  // namespace
}  // namespace alloy::otelcol::receiver_prometheus

namespace alloy {

extern constexpr ComponentType otelcol_receiver_prometheus = {
    .name = "otelcol.receiver.prometheus",
    .doc = "Converts samples of prometheus components to OpenTelemetry metrics.",
    .stability = Stability::generally_available,
    .supports_live_debugging = true,
    .is_pure = true,
    .arguments = &schema_of<otelcol::receiver_prometheus::Arguments>,
    .exports = &schema_of<otelcol::receiver_prometheus::Exports>,
    .create = create<otelcol::ConverterComponent<otelcol::receiver_prometheus::Converter,
                                                 otelcol::receiver_prometheus::Arguments,
                                                 otelcol::receiver_prometheus::Exports>>,
};

}  // namespace alloy
