// otelcol.connector.servicegraph pairs the spans of callers and called services, and measures the
// calls between them.
#include <map>
#include <ranges>

#include <fmt/format.h>

#include "base/mutex.h"
#include "components/otelcol/connector/servicegraph/arguments.h"
#include "components/otelcol/connector/servicegraph/call.h"
#include "components/otelcol/shared/histograms/bucket_room.h"
#include "components/otelcol/shared/histograms/recorded_histogram.h"
#include "components/otelcol/shared/processing/backlog_copy.h"
#include "components/otelcol/shared/processing/connector_output.h"
#include "components/otelcol/shared/processing/edited_batch.h"
#include "components/otelcol/shared/processing/flushing_processor.h"
#include "components/otelcol/shared/processing/series_share.h"
#include "components/otelcol/shared/telemetry_builder.h"
#include "signals/otlp/digest.h"

namespace alloy::otelcol::servicegraph {
namespace {

using otlp::AnyValue;
using otlp::Attributes;
using otlp::Lazy;
using otlp::Metric;
using otlp::Temporality;

struct Series {
  std::string attributes;  // Encoded as fields of a NumberDataPoint.
  uint64_t start = 0;
  SteadyTime seen;
  int64_t total = 0;
  int64_t failed = 0;
  RecordedHistogram client;
  RecordedHistogram server;
};

class ServiceGraph final : public FlushingProcessor<Arguments> {
 public:
  explicit ServiceGraph(const Options& options)
      : FlushingProcessor(options),
        flushed_(options.clock.steady()),
        dropped_(options.metrics.counter("otelcol_connector_servicegraph_dropped_spans_total",
                                         "Spans for which there was no room",
                                         flow::lost(flow::traces, "store_is_full"))),
        expired_(options.metrics.counter("otelcol_connector_servicegraph_expired_edges_total",
                                         "Calls whose other side never came")),
        total_(options.metrics.counter("otelcol_connector_servicegraph_edges_total",
                                       "Calls between services")) {
    options.metrics.function("otelcol_connector_servicegraph_total_edges_total",
                             "Another name of otelcol_connector_servicegraph_edges_total",
                             MetricType::counter, [&total = total_] { return total.value(); });
  }

  bool accepts(otlp::Signal signal) const override { return signal == otlp::Signal::traces; }
  Result<> configure(const Arguments& arguments) override {
    TRY(check_connector_output(arguments.output));
    // A series has two histograms, and a flush encodes all points before it sends any.
    const bool has_bounds = arguments.exponential_histogram_max_size <= 0;
    const size_t buckets = has_bounds ? 2 * (arguments.latency_histogram_buckets.size() + 4) : 4;
    const SeriesShare share(options(), arguments.output, 4, {1024 + 24 * buckets, buckets});
    const MutexLock lock(mutex_);
    share_ = share;
    follow_join_senders(arguments);
    if (given_ && !differ_besides_output(*given_, arguments)) return {};
    // New arguments restart the series, after their counts so far have been sent.
    retired_ = encode_all();
    arguments_ = arguments;
    arguments_.output = {};
    given_ = arguments_;
    if (arguments_.database_name_attributes.empty()) {
      arguments_.database_name_attributes = Arguments().database_name_attributes;
    }
    shape_ = {.bounds = {}, .buckets_max = arguments.exponential_histogram_max_size};
    for (const Duration bound : arguments.latency_histogram_buckets) {
      shape_.bounds.push_back(static_cast<double>(bound.count()) / 1e9);
    }
    series_.clear();
    series_count_ = series_bytes_ = 0;
    buckets_.clear();
    expires_next_ = {};
    return {};
  }
  void on_configured() override {
    FlushingProcessor::on_configured();
    send_all(std::exchange(retired_, {}));
  }

 private:
  static constexpr size_t series_max = 100'000;
  static constexpr size_t series_bytes_max = size_t{64} << 20;
  static constexpr ptrdiff_t series_per_batch = 1000;
  static constexpr Duration series_age_max = 15min;
  enum class Side : uint8_t { client, server };
  using SeriesMap = std::map<otlp::Digest, Series>;  // The key is the hash of the attributes.
  using Some = std::ranges::subrange<SeriesMap::const_iterator>;
  using Encoded = std::multimap<std::string, otlp::Part>;  // Keyed by client identity.

  Duration interval() override {
    const MutexLock lock(mutex_);
    const Duration flush = arguments_.metrics_flush_interval;
    return flush > 0s ? std::min(flush, arguments_.store_expiration_loop)
                      : arguments_.store_expiration_loop;
  }

  Result<> hold(const otlp::Batch& batch) override {
    if (is_backlog_copy(batch, outputs())) return {};
    const std::string sender = sender_of(batch);
    EditedBatch edited(batch, options().clock);
    const MutexLock lock(mutex_);
    // A batch that fails halfway would be counted in part, so its cost is checked first.
    const Lazy<otlp::Telemetry<otlp::Span>> traces(batch.encoded, edited.scratch());
    for (const auto& resource : traces.read().resources) {
      const size_t bytes = bytes_from(resource.read().resource.read().attributes);
      for (const auto& scope : resource.read().scopes) {
        edited.budget().add_bytes(bytes * scope.read().items.size());
      }
    }
    TRY(edited.budget().check());
    TRY(edited.visit(ottl::Level::span, [&](ottl::Context& context) -> Result<ottl::Verdict> {
      mutex_.assume_held();
      see(context, sender);
      return ottl::Verdict::keep;
    }));
    if (arguments_.metrics_flush_interval <= 0s) send_all(encode_all());
    return {};
  }

  // Returns how many bytes of the resource's attributes are copied for each call between services.
  size_t bytes_from(const Attributes& resource) const REQUIRES(mutex_) {
    const auto bytes_of = [&](std::string_view key) {
      const AnyValue* value = resource.find(key);
      return value == nullptr ? 0 : otlp::bytes_of(*value);
    };
    size_t bytes = bytes_of("service.name");
    for (const std::string& key : arguments_.dimensions) bytes += bytes_of(key);
    for (const std::string& key : arguments_.database_name_attributes) bytes += bytes_of(key);
    return bytes;
  }

  void see(const ottl::Context& context, const std::string& sender) REQUIRES(mutex_) {
    enum Kind : uint32_t { server = 2, client = 3, producer = 4, consumer = 5 };
    const otlp::Span& span = context.span->read();
    const Attributes& resource = context.resource->read().attributes;
    const AnyValue* service = resource.find("service.name");
    if (service == nullptr || span.kind < server || span.kind > consumer) return;
    const Side side = span.kind == client || span.kind == producer ? Side::client : Side::server;
    std::string key = key_of(span, side).append(sender);
    const auto waiting = waiting_.find(key);
    Call fresh;
    Call* call = waiting != waiting_.end() ? &waiting->second : &fresh;
    call->connection_type =
        span.kind == producer || span.kind == consumer ? "messaging_system" : "";
    const uint64_t start = span.start_time_unix_nano;
    const uint64_t end = span.end_time_unix_nano;
    const double seconds = end > start ? static_cast<double>(end - start) / 1e9 : 0;
    const auto error = static_cast<uint32_t>(otlp::StatusCode::error);
    call->has_failed = call->has_failed || span.status.read().code == error;
    for (const std::string& dimension : arguments_.dimensions) {
      const AnyValue* value = resource.find(dimension);
      if (value == nullptr) value = span.attributes.find(dimension);
      if (value == nullptr) continue;
      call->dimensions[(side == Side::client ? "client_" : "server_") + dimension] =
          value->to_text();
    }
    if (side == Side::client) {
      call->client = service->to_text();
      call->client_seconds = seconds;
      call->peer = first_of(arguments_.virtual_node_peer_attributes, {&span.attributes});
      // A database sends no spans.
      const std::string database =
          first_of(arguments_.database_name_attributes, {&resource, &span.attributes});
      if (!database.empty()) {
        call->connection_type = "database";
        call->server = database;
        call->server_seconds = seconds;
      }
    } else {
      call->server = service->to_text();
      call->server_seconds = seconds;
    }
    const bool is_complete = !call->client.empty() && !call->server.empty();
    if (call == &fresh) {
      fresh.sender = sender;
      fresh.is_root = side == Side::server &&
                      span.parent_span_id.find_first_not_of('\0') == std::string_view::npos;
      // Only a call that still waits for its other span is stored.
      if (!is_complete) return wait_for_other_side(std::move(key), std::move(fresh));
      total_.add();
    }
    waiting_bytes_ -= call->counted_bytes;
    if (is_complete) {
      count(*call);
    } else if (call->text_bytes() <= call->counted_bytes || has_room_for_texts()) {
      // The call's client or server span has come a second time, perhaps with longer texts.
      call->counted_bytes = call->text_bytes();
      waiting_bytes_ += call->counted_bytes;
      return;
    } else {
      dropped_.add();
    }
    if (call != &fresh) waiting_.erase(waiting);
  }

  bool has_room_for_texts() REQUIRES(mutex_) {
    constexpr size_t waiting_bytes_max = 256 << 20;
    return waiting_bytes_ < waiting_bytes_max && !share_.is_used_up(0, 2 * waiting_bytes_);
  }

  static std::string first_of(const std::vector<std::string>& keys,
                              std::initializer_list<const Attributes*> places) {
    for (const std::string& key : keys) {
      for (const Attributes* place : places)
        if (const AnyValue* value = place->find(key)) return value->to_text();
    }
    return "";
  }
  static std::string key_of(const otlp::Span& span, Side side) {
    return std::string(span.trace_id)
        .append(side == Side::client ? span.span_id : span.parent_span_id);
  }

  void wait_for_other_side(std::string key, Call call) REQUIRES(mutex_) {
    const auto is_full = [this] {
      mutex_.assume_held();
      return static_cast<int64_t>(waiting_.size()) >= arguments_.store.max_items ||
             !has_room_for_texts();
    };
    if (is_full()) expire();
    if (is_full()) return dropped_.add();
    total_.add();
    call.expires = options().clock.steady() + arguments_.store.ttl;
    call.counted_bytes = call.text_bytes();
    waiting_bytes_ += call.counted_bytes;
    waiting_.emplace(std::move(key), std::move(call));
  }

  // Expires the calls whose other side sends no spans, or whose spans got lost.
  void expire() REQUIRES(mutex_) {
    const SteadyTime now = options().clock.steady();
    if (now < expires_next_) return;  // Avoids searching a full store for each span.
    expires_next_ = now + arguments_.store.ttl;
    for (auto each = waiting_.begin(); each != waiting_.end();) {
      if (each->second.expires > now) {
        expires_next_ = std::min(expires_next_, each->second.expires);
        ++each;
        continue;
      }
      expired_.add();
      count_virtual(each->second);
      waiting_bytes_ -= each->second.counted_bytes;
      each = waiting_.erase(each);
    }
  }

  void count_virtual(Call& call) REQUIRES(mutex_) {
    const bool is_lost = call.client.empty() && !call.is_root;
    if (arguments_.virtual_node_peer_attributes.empty() || is_lost) return;
    call.connection_type = "virtual_node";
    if (call.client.empty()) {
      call.client = "user";
      call.virtual_node = "client";
    } else {
      call.server = call.peer.empty() ? "unknown" : call.peer;
      call.virtual_node = "server";
    }
    count(call);
  }

  void count(const Call& call) REQUIRES(mutex_) {
    Scratch& scratch = scratch_of_call_;
    scratch.reset();
    const auto point = Lazy<otlp::NumberDataPoint>::create(scratch);
    Attributes& attributes = point.edit().attributes;
    const auto add = [&](std::string_view key, std::string_view text) {
      mutex_.assume_held();
      attributes.push_back(scratch, {key, AnyValue::text(text)});
    };
    add("client", call.client);
    add("server", call.server);
    add("connection_type", call.connection_type);
    attributes.push_back(scratch, {"failed", AnyValue::boolean(call.has_failed)});
    if (arguments_.virtual_node_extra_label) add("virtual_node", call.virtual_node);
    for (const auto& [key, text] : call.dimensions) add(key, text);
    const otlp::Digest key = otlp::Digest().add(attributes);
    if (series_count_ >= series_max || series_bytes_ >= series_bytes_max ||
        share_.is_used_up(series_count_, 5 * series_bytes_)) {
      const auto known = series_.find(call.sender);
      if (known == series_.end() || !known->second.contains(key)) return dropped_.add();
    }
    Series& series = series_[call.sender][key];
    if (series.total == 0) {
      point.append_to(series.attributes);
      ++series_count_;
      series_bytes_ += series.attributes.size();
      series.start = time_of_points();
    }
    series.seen = options().clock.steady();
    ++series.total;
    if (call.has_failed) ++series.failed;
    buckets_.record(series.client, shape_, call.client_seconds);
    buckets_.record(series.server, shape_, call.server_seconds);
  }

  // The lock is held while sending, so that totals leave in the order in which they were read.
  void flush(Flush kind) override {
    // The update that ended these series may change the tenant.
    send_all(std::exchange(retired_, {}));
    const MutexLock lock(mutex_);
    const SteadyTime now = options().clock.steady();
    expire();
    forget_old(now);
    if (kind != Flush::last && now - flushed_ < arguments_.metrics_flush_interval) return;
    flushed_ = now;
    send_all(encode_all());
    if (kind != Flush::last) return;
    waiting_.clear();
    waiting_bytes_ = 0;
    series_.clear();
    series_count_ = series_bytes_ = 0;
    buckets_.clear();
  }

  void forget_old(SteadyTime now) REQUIRES(mutex_) {
    buckets_.clear();
    for (auto& [sender, all] : series_) {
      series_count_ -= std::erase_if(all, [&](const auto& each) {
        mutex_.assume_held();
        const bool is_old = now - each.second.seen > series_age_max;
        if (is_old) series_bytes_ -= each.second.attributes.size();
        return is_old;
      });
      for (const auto& [key, series] : all) {
        buckets_.add(series.client);
        buckets_.add(series.server);
      }
    }
    std::erase_if(series_, [](const auto& each) { return each.second.empty(); });
  }

  void send_all(Encoded all) {
    for (auto& [sender, metrics] : all) send(std::move(metrics.encoded), metrics.items, sender);
  }

  Encoded encode_all() REQUIRES(mutex_) {
    Encoded encoded;
    for (const auto& [sender, all] : series_) {
      for (auto end = all.begin(); end != all.end();) {
        const auto begin = std::exchange(end, std::ranges::next(end, series_per_batch, all.end()));
        encoded.emplace(sender, encode({begin, end}));
      }
    }
    return encoded;
  }

  otlp::Part encode(Some all) REQUIRES(mutex_) {
    TelemetryBuilder<Metric> metrics;
    auto& scope = metrics.add_scope(metrics.add_resource());
    Scratch& scratch = metrics.scratch();
    scope.scope.edit().name = "traces_service_graph";
    add_counts(scope, "traces_service_graph_request_total", all, &Series::total, scratch);
    add_counts(scope, "traces_service_graph_request_failed_total", all, &Series::failed, scratch);
    add_durations(scope, "traces_service_graph_request_server", all, &Series::server, scratch);
    add_durations(scope, "traces_service_graph_request_client", all, &Series::client, scratch);
    return metrics.build();
  }

  void add_counts(otlp::ScopeItems<Metric>& scope, std::string_view name, Some all,
                  int64_t Series::* count, Scratch& scratch) REQUIRES(mutex_) {
    const auto metric = Lazy<Metric>::create(scratch);
    metric.edit().name = name;
    metric.edit().sum = Lazy<otlp::Sum>::create(scratch);
    otlp::Sum& sum = metric.edit().sum.edit();
    sum.temporality = Temporality::cumulative;
    sum.is_monotonic = true;
    for (const auto& [key, series] : all) {
      if (series.*count == 0) continue;
      const Lazy<otlp::NumberDataPoint> point(series.attributes, scratch);
      point.edit().start_time_unix_nano = series.start;
      point.edit().time_unix_nano = time_of_points();
      point.edit().value = otlp::NumberValue::of(series.*count);
      sum.points.push_back(scratch, point);
    }
    if (!sum.points.empty()) scope.items.push_back(scratch, metric);
  }

  uint64_t time_of_points() const REQUIRES(mutex_) {
    return unix_nano() - static_cast<uint64_t>(arguments_.metrics_timestamp_offset.count());
  }

  void add_durations(otlp::ScopeItems<Metric>& scope, std::string_view name, Some all,
                     RecordedHistogram Series::* durations, Scratch& scratch) REQUIRES(mutex_) {
    const auto metric = Lazy<Metric>::create(scratch);
    metric.edit().name = name;
    metric.edit().unit = "s";
    for (const auto& [key, series] : all) {
      otlp::HistogramDataPoint common;
      common.attributes = Lazy<otlp::NumberDataPoint>(series.attributes, scratch).read().attributes;
      common.start_time_unix_nano = series.start;
      common.time_unix_nano = time_of_points();
      (series.*durations).append_to(metric, shape_, Temporality::cumulative, common, scratch);
    }
    scope.items.push_back(scratch, metric);
  }

  SteadyTime flushed_;
  Encoded retired_;  // Old series, kept from configure() to on_configured().
  Counter& dropped_;
  Counter& expired_;
  Counter& total_;
  Mutex mutex_;
  std::optional<Arguments> given_ GUARDED_BY(mutex_);  // The arguments as written.
  Arguments arguments_ GUARDED_BY(mutex_);
  HistogramShape shape_ GUARDED_BY(mutex_);
  SteadyTime expires_next_ GUARDED_BY(mutex_);  // No call expires before this time.
  // The incomplete calls, keyed by trace, client span and sender.
  std::map<std::string, Call> waiting_ GUARDED_BY(mutex_);
  std::map<std::string, SeriesMap> series_ GUARDED_BY(mutex_);  // The key is the sender.
  size_t waiting_bytes_ GUARDED_BY(mutex_) = 0;
  SeriesShare share_ GUARDED_BY(mutex_);
  BucketRoom buckets_ GUARDED_BY(mutex_){options()};
  size_t series_count_ GUARDED_BY(mutex_) = 0;
  size_t series_bytes_ GUARDED_BY(mutex_) = 0;
  Scratch scratch_of_call_ GUARDED_BY(mutex_){size_t{4} << 10};
};

}  // namespace
}  // namespace alloy::otelcol::servicegraph

namespace alloy {

extern constexpr ComponentType otelcol_connector_servicegraph = {
    .name = "otelcol.connector.servicegraph",
    .doc = "Measures the calls between services.",
    .stability = Stability::generally_available,
    .supports_live_debugging = true,
    .is_pure = true,
    .arguments = &schema_of<otelcol::servicegraph::Arguments>,
    .exports = &schema_of<otelcol::ConsumerExports>,
    .create = create<otelcol::ProcessorComponent<otelcol::servicegraph::ServiceGraph>>,
};

}  // namespace alloy
