// otelcol.connector.spanmetrics counts spans and measures how long they take.
#include <array>

#include "base/formats/uuid.h"
#include "base/memory/memory_share.h"
#include "base/mutex.h"
#include "components/otelcol/connector/spanmetrics/arguments.h"
#include "components/otelcol/connector/spanmetrics/known_resources.h"
#include "components/otelcol/connector/spanmetrics/report.h"
#include "components/otelcol/connector/spanmetrics/series.h"
#include "components/otelcol/connector/spanmetrics/span_reader.h"
#include "components/otelcol/shared/histograms/bucket_room.h"
#include "components/otelcol/shared/processing/backlog_copy.h"
#include "components/otelcol/shared/processing/connector_output.h"
#include "components/otelcol/shared/processing/edited_batch.h"
#include "components/otelcol/shared/processing/flushing_processor.h"
#include "components/otelcol/shared/processing/series_share.h"
#include "signals/otlp/span_enums.h"

namespace alloy::otelcol::spanmetrics {
namespace {

// The cache of known hashes may have this many more entries than there are series.
constexpr size_t known_spare = 1000;
// The series of this many spans are prefetched into the CPU cache together.
constexpr size_t spans_at_once = 32;
// Metrics go on in batches of so many points. With very many series the batches are larger, so
// that they don't fill the queue of an exporter, which counts requests.
constexpr size_t batch_points_min = 500;
constexpr size_t batches_max = 100;
// Looking up a series costs this many times less of the budget than creating it.
constexpr size_t reads_per_copy = 16;

using otlp::AnyValue;
using otlp::Attributes;
using otlp::Lazy;
using otlp::Span;

// The resource and scope of the spans that are being measured.
struct Place {
  const Lazy<otlp::Resource>& resource;
  const Lazy<otlp::Scope>& scope;
  ResourceMetrics& metrics;
  Scratch& scratch;
};

class SpanMetrics final : public FlushingProcessor<Arguments> {
 public:
  explicit SpanMetrics(const Options& options)
      : FlushingProcessor(options), instance_(random_uuid()) {}

  bool accepts(otlp::Signal signal) const override { return signal == otlp::Signal::traces; }
  Result<> configure(const Arguments& arguments) override {
    TRY(check_connector_output(arguments.output));
    if (arguments.resource_metrics_cache_size <= 0) return fail("must provide a positive size");
    // Half of the series are histograms, each of which becomes several Prometheus series.
    const size_t converted =
        arguments.histogram.disable ? 1 : arguments.program->shape.bounds.size() / 2 + 2;
    const SeriesShare share(
        options(), arguments.output, 2,
        {.own_bytes = 256 + converted * sizeof(uint64_t), .prometheus_series = converted});
    const MutexLock lock(mutex_);
    share_ = share;
    follow_join_senders(arguments);
    if (reader_ && !differ_besides_output(arguments_, arguments)) return {};
    known_resources_.clear();
    retired_ = {.arguments = arguments_, .resources = std::exchange(resources_, {})};
    arguments_ = arguments;
    arguments_.output = {};
    reader_.emplace(arguments.program);
    sizes_ = {};
    buckets_.clear();
    return {};
  }
  // New arguments restart the series, after their counts so far have been sent.
  void on_configured() override {
    FlushingProcessor::on_configured();
    send_retired();
  }

 private:
  void send_retired() {
    Retired retired = std::exchange(retired_, {});
    for (auto& [sender, resources] : retired.resources) {
      Report report = begin_report(retired.arguments, resources, Flush::last);
      while (const size_t points = report.make_batch(resources))
        send(std::string(report.batch()), points, sender);
    }
  }

  // The limit for all resources together. Names of spans may contain numbers, so that each name is
  // another series.
  static constexpr size_t series_max = 500'000;
  static constexpr size_t bytes_max = size_t{512} << 20;  // The limit for attributes and resources.
  // Resources beyond the cache size stay until the next flush. Above this many, input waits.
  static constexpr size_t surplus_resources_max = 100'000;

  // The totals of the connector's state, including the series removed since the last flush.
  struct Sizes {
    size_t series = 0;
    size_t resources = 0;
    size_t bytes = 0;
    size_t resource_bytes = 0;  // The resources' share of `bytes`.
  };
  struct Retired {
    Arguments arguments;
    ResourcesBySender resources;
  };

  Duration interval() override {
    const MutexLock lock(mutex_);
    return arguments_.metrics_flush_interval;
  }

  Result<> hold(const otlp::Batch& batch) override {
    const bool is_copy = is_backlog_copy(batch, outputs());
    const std::string sender =
        otlp::with_withheld(sender_of(batch), is_copy ? batch.client.get() : nullptr);
    EditedBatch edited(batch, options().clock);
    const MutexLock lock(mutex_);
    // Totals have these spans from their other pass. Deltas are made again for who has missed them.
    if (is_copy && !arguments_.is_delta()) return {};
    const auto cache_size = static_cast<size_t>(arguments_.resource_metrics_cache_size);
    if (sizes_.resources > cache_size + surplus_resources_max ||
        sizes_.resource_bytes > resource_bytes_max_)
      return fail("too many resources wait for the next flush", ErrorKind::full);
    now_ = options().clock.steady();
    budget_ = otlp::RequestBudget(batch.encoded.size());
    const Lazy<otlp::Telemetry<Span>> telemetry(batch.encoded, edited.scratch());
    for (const auto& resource : telemetry.read().resources)
      measure_resource(sender, resource.read(), edited.scratch());
    return {};
  }

  void measure_resource(const std::string& sender, const otlp::ResourceItems<Span>& items,
                        Scratch& scratch) REQUIRES(mutex_) {
    auto& [metrics, hash] = known_resources_.entry_of(sender, items.resource.encoded());
    for (const auto& of_scope : items.scopes) {
      const std::span spans = of_scope.read().items.span();
      if (spans.empty()) continue;
      if (metrics == nullptr) {
        const Attributes& attributes = items.resource.read().attributes;
        if (attributes.find("service.name") == nullptr) return;
        hash = otlp::Digest().add(attributes);
        metrics = &find_or_add(resources_[sender], items.resource, scratch);
      }
      metrics->seen = now_;
      metrics->last_use = ++uses_;
      const Place place{items.resource, of_scope.read().scope, *metrics, scratch};
      otlp::Digest around = hash;
      if (!arguments_.include_instrumentation_scope.empty())
        around.add(place.scope.read().name).add(place.scope.read().version);
      for (size_t i = 0; i < spans.size(); i += spans_at_once)
        measure(spans.subspan(i, std::min(spans_at_once, spans.size() - i)), around, place);
    }
  }

  // Each step is made for all spans before the next one, so that the processor waits for the memory
  // of all their series at once.
  void measure(std::span<const Lazy<Span>> spans, const otlp::Digest& around, const Place& place)
      REQUIRES(mutex_) {
    std::array<MeasuredSpan, spans_at_once> measured;
    std::array<SeriesOfSpan, spans_at_once> series;
    for (size_t i = 0; i < spans.size(); ++i)
      measured[i] = reader_->read(spans[i].encoded(), around);
    for (size_t i = 0; i < spans.size(); ++i) {
      const auto known = place.metrics.known.find(measured[i].dimensions);
      series[i] = known != place.metrics.known.end()
                      ? known->second
                      : learn_series(spans[i].read(), measured[i].dimensions, place);
    }
    const HistogramShape& shape = arguments_.program->shape;
    for (size_t i = 0; i < spans.size(); ++i) {
      series[i].calls->seen = now_;
      series[i].calls->count += static_cast<int64_t>(measured[i].represented);
      if (series[i].durations == nullptr) continue;
      series[i].durations->seen = now_;
      series[i].durations->durations.prefetch(shape);
    }
    const double nanoseconds_per_unit = arguments_.nanoseconds_per_unit();
    for (size_t i = 0; i < spans.size(); ++i) {
      const double duration = static_cast<double>(measured[i].nanoseconds) / nanoseconds_per_unit;
      add_exemplar(*series[i].calls, spans[i], duration, place.scratch);
      if (series[i].durations != nullptr) {
        buckets_.record(series[i].durations->durations, shape, duration, measured[i].represented);
        add_exemplar(*series[i].durations, spans[i], duration, place.scratch);
      }
      if (arguments_.events.enabled && measured[i].has_events)
        count_events(spans[i], measured[i].represented, duration, place);
    }
  }

  ResourceMetrics& find_or_add(Resources& resources, const otlp::Lazy<otlp::Resource>& resource,
                               Scratch& scratch) REQUIRES(mutex_) {
    const Attributes& attributes = resource.read().attributes;
    const std::vector<std::string>& names = arguments_.resource_metrics_key_attributes;
    Attributes key;
    for (const std::string& name : names) {
      if (const AnyValue* value = attributes.find(name)) key.push_back(scratch, {name, *value});
    }
    const auto [found, is_new] =
        resources.try_emplace(otlp::Digest().add(names.empty() ? attributes : key));
    if (!is_new) return found->second;
    resource.append_to(found->second.resource);
    ++sizes_.resources;
    sizes_.bytes += found->second.resource.size();
    sizes_.resource_bytes += found->second.resource.size();
    return found->second;
  }

  // Removes the resources that were used longest ago, whose counts have just been sent.
  void evict_surplus(ResourcesBySender& all) REQUIRES(mutex_) {
    std::vector<std::pair<uint64_t, size_t>> uses_and_sizes;
    for (const auto& [sender, resources] : all) {
      for (const auto& [key, metrics] : resources)
        uses_and_sizes.emplace_back(metrics.last_use, metrics.resource.size());
    }
    std::ranges::sort(uses_and_sizes, std::greater());
    // Half of the memory for resources stays free for those that arrive before the next flush.
    const auto surplus =
        std::ranges::find_if(uses_and_sizes, [places = arguments_.resource_metrics_cache_size,
                                              room = resource_bytes_max_ / 2,
                                              bytes = size_t{0}](const auto& each) mutable {
          return --places < 0 || (bytes += each.second) > room;
        });
    if (surplus == uses_and_sizes.end()) return;
    // Resources that were used during the flush stay, because they have unsent counts.
    const uint64_t kept_from = std::min(surplus->first, uses_at_flush_) + 1;
    Counter& evicted = options().metrics.counter(
        "otelcol_connector_spanmetrics_evicted_series_total",
        "Series that were forgotten because there are too many resources.");
    for (auto& [sender, resources] : all) {
      std::erase_if(resources, [&](const auto& each) {
        const bool goes = each.second.last_use < kept_from;
        if (goes) evicted.add(static_cast<double>(each.second.size()));
        return goes;
      });
    }
  }

  Attributes default_dimensions(const Span& span, const Place& place, Scratch& scratch) const
      REQUIRES(mutex_) {
    const AnyValue* service = place.resource.read().attributes.find("service.name");
    const uint32_t code = span.status.read().code;
    Attributes dimensions;
    const auto add = [&](std::string_view key, const AnyValue& value) {
      mutex_.assume_held();
      const auto& excluded = arguments_.exclude_dimensions;
      if (std::ranges::find(excluded, key) != excluded.end()) return;
      dimensions.push_back(scratch, {key, value});
    };
    add("service.name", service->is(otlp::AnyKind::text) ? *service : AnyValue::text(""));
    add("span.name", AnyValue::text(span.name));
    add("span.kind", AnyValue::text(otlp::span_kind_enum_name(span.kind)));
    add("status.code", AnyValue::text(otlp::status_code_enum_name(code)));
    if (arguments_.include_collector_instance_id)
      add("collector.instance.id", AnyValue::text(instance_));
    if (arguments_.enable_metrics_sampling_method)
      dimensions.push_back(scratch,
                           {"sampling.method", AnyValue::text(sampling_method(span.trace_state))});
    const otlp::Scope& scope = place.scope.read();
    const auto& scopes = arguments_.include_instrumentation_scope;
    if (!scope.name.empty() && std::ranges::find(scopes, scope.name) != scopes.end()) {
      add("span.instrumentation.scope.name", AnyValue::text(scope.name));
      if (!scope.version.empty()) {
        add("span.instrumentation.scope.version", AnyValue::text(scope.version));
      }
    }
    return dimensions;
  }

  // Values count as their texts: 200 and "200" are the same label in Prometheus.
  otlp::Digest key_of(const Attributes& attributes) REQUIRES(mutex_) {
    Attributes texts;
    scratch_of_key_.reset();
    for (const otlp::KeyValue& pair : attributes) {
      AnyValue text = pair.value;
      if (!text.is(otlp::AnyKind::text))
        text = AnyValue::text(scratch_of_key_.keep(text.to_text()));
      texts.push_back(scratch_of_key_, {pair.key, text});
    }
    return otlp::Digest().add(texts);
  }

  // Finds or makes a series. A new one shares the attributes of `sibling` if they are the same.
  template <class Kind>
  Kind& series_of(SeriesMap<Kind>& map, const Attributes& attributes, Scratch& scratch,
                  const Series* sibling = nullptr) REQUIRES(mutex_) {
    const int64_t limit = arguments_.aggregation_cardinality_limit;
    // A request can't be refused halfway, so series beyond its budget go to the overflow series.
    const bool is_affordable =
        !budget_.is_exceeded() && budget_.add_bytes(otlp::bytes_of(attributes) / reads_per_copy);
    otlp::Digest key = is_affordable ? key_of(attributes) : otlp::Digest();
    Attributes shown = attributes;
    const bool is_full = sizes_.series >= series_max || sizes_.bytes >= bytes_max ||
                         share_.is_used_up(sizes_.series, sizes_.bytes) ||
                         (limit > 0 && static_cast<int64_t>(map.size()) >= limit);
    const bool is_overflow = !is_affordable || (is_full && !map.contains(key));
    if (is_overflow) {
      shown = {};
      shown.push_back(scratch, {"otel.metric.overflow", AnyValue::boolean(true)});
      key = otlp::Digest().add(shown);
    }
    const auto [found, is_new] = map.try_emplace(key);
    Kind& series = found->second;
    if (!is_new) return series;
    ++sizes_.series;
    series.is_overflow = is_overflow;
    series.start = unix_nano();
    const auto point = Lazy<otlp::NumberDataPoint>::create(scratch);
    point.edit().attributes = shown;
    encoded_.clear();
    point.append_to(encoded_);
    const bool is_same = sibling != nullptr && *sibling->attributes == encoded_;
    series.attributes = is_same ? sibling->attributes : std::make_shared<std::string>(encoded_);
    sizes_.bytes += encoded_.size();
    if (!is_same) budget_.add_written(encoded_.size());
    return series;
  }

  // Finds the series of a span by its dimensions, and remembers them under this hash.
  SeriesOfSpan learn_series(const Span& span, const otlp::Digest& hash, const Place& place)
      REQUIRES(mutex_) {
    Scratch& scratch = scratch_of_series_;
    scratch.reset();
    ResourceMetrics& metrics = place.metrics;
    const Program& program = *arguments_.program;
    const Attributes* const own[] = {&span.attributes, &place.resource.read().attributes};
    // Beyond the budget, all spans count as overflow, so their dimensions don't matter.
    const auto places = std::span(own).first(budget_.is_exceeded() ? 0 : std::size(own));
    const Attributes common =
        joined(default_dimensions(span, place, scratch), program.common, places, scratch);
    SeriesOfSpan found;
    found.calls =
        &series_of(metrics.calls, joined(common, program.of_calls, places, scratch), scratch);
    if (!arguments_.histogram.disable) {
      const Attributes attributes = joined(common, program.of_durations, places, scratch);
      found.durations = &series_of(metrics.durations, attributes, scratch, found.calls);
    }
    // Overflow series aren't cached, since any number of dimension values lead to them.
    if (found.calls->is_overflow || (found.durations != nullptr && found.durations->is_overflow))
      return found;
    // The hash may cover more than the dimensions, so many hashes can lead to one series.
    if (metrics.known.size() > metrics.size() + known_spare) metrics.known.clear();
    metrics.known.emplace(hash, found);
    return found;
  }

  void count_events(const Lazy<Span>& span, uint64_t represented, double duration,
                    const Place& place) REQUIRES(mutex_) {
    Scratch& scratch = scratch_of_series_;
    const Program& program = *arguments_.program;
    // The needed attributes are picked once, or each event would search all of them again.
    const auto wanted_of = [&, is_spent = budget_.is_exceeded()](const Attributes& all) {
      return is_spent ? Attributes()
                      : picked(all, {&program.common, &program.of_events}, place.scratch);
    };
    const Attributes of_span = wanted_of(span.read().attributes);
    const Attributes of_resource = wanted_of(place.resource.read().attributes);
    const Attributes defaults = default_dimensions(span.read(), place, place.scratch);
    for (const auto& event : span.read().events) {
      scratch.reset();
      const Attributes* const own[] = {&of_span, &event.read().attributes, &of_resource};
      const auto around = std::span(own).first(budget_.is_exceeded() ? 0 : std::size(own));
      const Attributes common = joined(defaults, program.common, around, scratch);
      const Attributes all = joined(common, program.of_events, around, scratch);
      CountSeries& series = series_of(place.metrics.events, all, scratch);
      series.seen = now_;
      series.count += static_cast<int64_t>(represented);
      add_exemplar(series, span, duration, scratch);
    }
  }

  void add_exemplar(Series& series, const Lazy<Span>& span, double duration, Scratch& scratch)
      REQUIRES(mutex_) {
    if (!arguments_.exemplars.enabled || series.is_overflow) return;
    const auto count = static_cast<int64_t>(series.exemplars ? series.exemplars->size() : 0);
    if (count >= arguments_.exemplars.max_per_data_point) return;
    if (span.read().trace_id.find_first_not_of('\0') == std::string_view::npos) return;
    const auto exemplar = Lazy<otlp::Exemplar>::create(scratch);
    exemplar.edit().time_unix_nano = unix_nano();
    exemplar.edit().value = otlp::NumberValue::of(duration);
    exemplar.edit().trace_id = span.read().trace_id;
    exemplar.edit().span_id = span.read().span_id;
    if (!series.exemplars) series.exemplars = std::make_unique<std::vector<std::string>>();
    exemplar.append_to(series.exemplars->emplace_back());
  }

  void flush(Flush kind) override {
    send_retired();  // The update that retired the series may also change the tenant.
    MutexLock lock(mutex_);
    known_resources_.clear();
    const Expiry expiry{options().clock.steady(), arguments_.metrics_expiration,
                        arguments_.series_expiration};
    const bool ends_series = arguments_.is_delta() || kind == Flush::last;
    ResourcesBySender ended;
    if (ends_series) {
      ended.swap(resources_);
      sizes_ = {};
      buckets_.clear();
    }
    uses_at_flush_ = uses_;
    ResourcesBySender& flushed = ends_series ? ended : resources_;
    // Spans may arrive between two batches. The arguments and senders can't change meanwhile, since
    // they only change on this strand.
    for (auto& [sender, resources] : flushed) {
      Report report = begin_report(arguments_, resources, kind);
      while (const size_t points = report.make_batch(resources)) {
        lock.unlock();
        send(std::string(report.batch()), points, sender);
        lock.lock();
      }
    }
    if (arguments_.is_delta()) return;
    known_resources_.clear();
    for (auto& [sender, resources] : flushed) expiry.forget_old(resources);
    evict_surplus(flushed);
    count_sizes();
  }

  Report begin_report(const Arguments& arguments, const Resources& resources, Flush kind) const {
    size_t series = 0;
    for (const auto& [key, metrics] : resources) series += metrics.size();
    return Report(arguments, {.time_unix_nano = unix_nano(),
                              .points_max = std::max(batch_points_min, series / batches_max),
                              .is_last = kind == Flush::last});
  }

  void count_sizes() REQUIRES(mutex_) {
    std::erase_if(resources_, [](const auto& each) { return each.second.empty(); });
    sizes_ = {};
    buckets_.clear();
    const auto add = [this](const auto& all) {
      mutex_.assume_held();
      sizes_.series += all.size();
      for (const auto& [key, series] : all) sizes_.bytes += series.attributes->size();
    };
    for (const auto& [sender, resources] : resources_) {
      sizes_.resources += resources.size();
      for (const auto& [key, metrics] : resources) {
        sizes_.bytes += metrics.resource.size();
        sizes_.resource_bytes += metrics.resource.size();
        add(metrics.calls);
        add(metrics.durations);
        add(metrics.events);
        for (const auto& [digest, series] : metrics.durations) buckets_.add(series.durations);
      }
    }
  }

  Retired retired_;  // Old series, kept from configure() to on_configured().
  const std::string instance_;
  const size_t resource_bytes_max_ =
      bytes_of_share(options().services.find<MemoryBudget>(), {.parts = 4, .bytes_max = bytes_max});
  Mutex mutex_;
  Arguments arguments_ GUARDED_BY(mutex_);
  std::optional<SpanReader> reader_ GUARDED_BY(mutex_);
  ResourcesBySender resources_ GUARDED_BY(mutex_);
  KnownResources known_resources_ GUARDED_BY(mutex_);
  BucketRoom buckets_ GUARDED_BY(mutex_){options()};
  Sizes sizes_ GUARDED_BY(mutex_);
  SeriesShare share_ GUARDED_BY(mutex_);
  uint64_t uses_ GUARDED_BY(mutex_) = 0;  // The counter behind ResourceMetrics::last_use.
  uint64_t uses_at_flush_ GUARDED_BY(mutex_) = 0;
  Scratch scratch_of_series_ GUARDED_BY(mutex_){size_t{8} << 10};
  Scratch scratch_of_key_ GUARDED_BY(mutex_){size_t{4} << 10};
  otlp::RequestBudget budget_ GUARDED_BY(mutex_);  // The current batch's budget.
  SteadyTime now_ GUARDED_BY(mutex_);              // The current batch's time.
  std::string encoded_ GUARDED_BY(mutex_);         // A buffer for the attributes of a new series.
};

}  // namespace
}  // namespace alloy::otelcol::spanmetrics

namespace alloy {

extern constexpr ComponentType otelcol_connector_spanmetrics = {
    .name = "otelcol.connector.spanmetrics",
    .doc = "Counts spans and measures their duration.",
    .stability = Stability::generally_available,
    .supports_live_debugging = true,
    .is_pure = true,
    .arguments = &schema_of<otelcol::spanmetrics::Arguments>,
    .exports = &schema_of<otelcol::ConsumerExports>,
    .create = create<otelcol::ProcessorComponent<otelcol::spanmetrics::SpanMetrics>>,
};

}  // namespace alloy
