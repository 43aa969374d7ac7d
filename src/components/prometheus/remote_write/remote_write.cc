// prometheus.remote_write sends metrics to endpoints that speak Prometheus remote write, from a
// queue on disk: what was taken in is sent, also after an outage, a restart or a crash.
#include <algorithm>

#include <fmt/format.h>

#include "component/component.h"
#include "components/prometheus/remote_write/arguments.h"
#include "components/prometheus/remote_write/encoding/request_reader.h"
#include "components/prometheus/remote_write/endpoint.h"
#include "components/prometheus/remote_write/endpoint_observer.h"
#include "components/prometheus/remote_write/queue_metrics.h"
#include "components/prometheus/remote_write/writer_input.h"
#include "components/prometheus/shared/live_metrics.h"
#include "components/shared/outgoing/cluster/backlog_order.h"
#include "components/shared/outgoing/endpoint_set.h"
#include "components/shared/outgoing/sending_threads.h"
#include "components/shared/shown_url.h"
#include "services/cost/meter.h"
#include "signals/batch_target.h"
#include "signals/metrics/series_grouping.h"

namespace alloy::prometheus::remote_write {
namespace {

struct Endpoint : outgoing::RunningEndpoint<EndpointPlan, MetricBatch, Outbox> {
  std::shared_ptr<EndpointMetrics> metrics;
  std::shared_ptr<outgoing::BacklogOrder> order;  // Null unless clustering is on.
};

class RemoteWrite final : public ComponentWith<Arguments, Exports>,
                          private outgoing::EndpointSetOwner<Endpoint> {
 public:
  explicit RemoteWrite(Options options);

  Result<> update(Arguments arguments) override;
  Task<> run(StopToken stop) override;

 private:
  void fill_in(Arguments& arguments) const override;
  Logger logger_of(const EndpointPlan& plan) const override;
  std::shared_ptr<Outbox> make_outbox(const EndpointPlan& plan,
                                      std::shared_ptr<queue::Log> log) override;
  void observe(Endpoint& endpoint) override;
  void housekeep() override;
  void count_abandoned(const queue::Counts& counts) override {
    options()
        .metrics
        .counter("alloy_writer_abandoned_samples_total",
                 "The samples that waited for a removed endpoint.",
                 flow::lost(flow::metrics, "endpoint_removed"))
        .add(static_cast<double>(counts[samples_count] + counts[histograms_count]));
  }

  Task<> sweep_series(StopToken stop);
  Task<> order_backlogs(StopToken stop);
  Result<std::vector<EndpointPlan>> plan(const Arguments& arguments) const;

  SeriesStore& series_;
  std::shared_ptr<WriterInput> writer_input_;
  Executor& sending_;
  // Metrics are keyed by name and URL, so a new endpoint with the same two continues them.
  std::map<std::pair<std::string, std::string>, std::shared_ptr<EndpointMetrics>> metrics_;
  outgoing::EndpointSet<Endpoint> endpoint_set_;
  WalArguments wal_;
  Event updated_;
};

// The page "Cost" needs the metric types that an aggregation before this writer would see.
void note_misleading_names(const MetricBatch& batch, const SeriesStore& store, cost::Meter& meter) {
  using enum cost::Table::Declared;
  Label name{metric_name_label, ""};
  for (const auto& [series, time_ms, histogram] : batch.histograms) {
    const std::string_view own = store.label(*series, metric_name_label);
    if (is_stale_marker(histogram->sum) || std::exchange(name.value, own).data() == own.data())
      continue;
    const bool is_gauge = histogram->reset_hint == NativeHistogram::ResetHint::gauge;
    meter.items(cost::Signal::metrics)
        .note_type(own, has_counter_name({&name, 1}) == is_gauge ? otherwise : as_named);
  }
  for (const Sample& sample : batch.samples) {
    if (is_stale_marker(sample.value)) continue;
    const std::string_view own = store.label(*sample.series, metric_name_label);
    if (std::exchange(name.value, own).data() == own.data()) continue;
    using enum FamilyType;
    const FamilyType type =
        type_declared_by_target(store.label(sent_series(*sample.series), metric_name_label));
    if (type == unknown) continue;
    const bool misleads = has_counter_name({&name, 1}) ? type == gauge : type == counter;
    meter.items(cost::Signal::metrics).note_type(own, misleads ? otherwise : as_named);
  }
}

RemoteWrite::RemoteWrite(Options options)
    : ComponentWith(std::move(options)),
      series_(this->options().services.get<SeriesStore>()),
      writer_input_(std::make_shared<WriterInput>(this->options().global_id() + ".receiver",
                                                  series_, this->options().metrics,
                                                  this->options().services.find<MetricRegistry>())),
      sending_(outgoing::sending_executor(this->options().services, this->options().executor)),
      endpoint_set_(*this, *writer_input_, this->options(), sending_.any(), finish_open_request) {
  writer_input_->set_observer(
      [live = LiveMetrics(this->options(), series_), &store = series_,
       meter = this->options().services.find<cost::Meter>()](const MetricBatch& batch) {
        live.show(batch);
        if (meter != nullptr && meter->is_counting()) note_misleading_names(batch, store, *meter);
      });
}

Task<> RemoteWrite::run(StopToken stop) {
  TaskGroup tasks(options().strand, TaskGroup::Strands::shared);
  tasks.spawn(sweep_series(stop));
  tasks.spawn(order_backlogs(stop));
  co_await endpoint_set_.run(stop);
  co_await tasks.join();
}

Task<> RemoteWrite::order_backlogs(StopToken stop) {
  while (!stop.stop_requested()) {
    StopSource until_update;
    TaskGroup orders(sending_.any());
    for (const auto& endpoint : endpoint_set_.endpoints())
      if (endpoint->order)
        orders.spawn(outgoing::BacklogOrder::run(endpoint->order, until_update.get_token()));
    co_await updated_.wait(stop);
    until_update.request_stop();
    co_await orders.join();
  }
}

// Forgets old series as often as Grafana Alloy truncates its log, and by the same age, because
// dashboards show the number of active series.
Task<> RemoteWrite::sweep_series(StopToken stop) {
  constexpr Duration look_max = 5s;  // A changed frequency takes effect within this time.
  SteadyTime swept_at = clock().steady();
  while (!stop.stop_requested()) {
    co_await clock().sleep(std::min(wal_.truncate_frequency, look_max), stop);
    const SteadyTime now = clock().steady();
    if (now - swept_at < wal_.truncate_frequency) continue;
    swept_at = now;
    writer_input_->sweep(to_unix_milliseconds(clock().wall() - wal_.min_keepalive_time));
  }
}

Result<> RemoteWrite::update(Arguments arguments) {
  TRY(auto plans, plan(arguments));
  const bool is_first = endpoint_set_.store() == nullptr;
  const SteadyTime begin = clock().steady();
  TRY(endpoint_set_.update(std::move(plans)));
  updated_.notify();
  if (is_first)
    add_queue_metrics(options().metrics, endpoint_set_.store(), writer_input_,
                      clock().steady() - begin);
  wal_ = arguments.wal;
  endpoint_set_.set_age_max(wal_.max_keepalive_time);
  housekeep();
  set_exports({.receiver = writer_input_});
  return {};
}

Result<std::vector<EndpointPlan>> RemoteWrite::plan(const Arguments& arguments) const {
  static const Identity nobody;
  const Identity* identity = options().services.find<Identity>();
  std::vector<EndpointPlan> plans;
  for (const EndpointArguments& endpoint : arguments.endpoints) {
    // Grafana Alloy refuses duplicate endpoints, but our earlier releases accepted them.
    if (&*std::ranges::find(arguments.endpoints, endpoint) != &endpoint) {
      logger().warn("two endpoints are the same, so their server gets everything twice",
                    {{"url", shown_url(endpoint.url)}});
    }
    TRY(auto plan, plan_endpoint(endpoint, arguments.external_labels, identity ? *identity : nobody,
                                 options().stability_min, sending_, clock()));
    plan.identity.copy = outgoing::count_copies(plans, plan.identity);
    if (plan.identity.copy > 0) plan.remote_name += fmt::format("-{}", plan.identity.copy);
    plans.push_back(std::move(plan));
  }
  return plans;
}

void RemoteWrite::observe(Endpoint& endpoint) {
  const std::string& url = endpoint.plan.destination->shown_url;
  const std::string& name = endpoint.plan.remote_name;
  std::shared_ptr<EndpointMetrics>& known = metrics_[{name, url}];
  if (!known) known = std::make_shared<EndpointMetrics>(options().metrics, name, url);
  endpoint.metrics = known;
  known->view().set(endpoint.outbox, endpoint_set_.store(), endpoint.key, endpoint.plan.queue);
  endpoint.plan.destination->observer = std::make_shared<EndpointObserver>(
      endpoint.metrics, endpoint.plan, clock(), logger_of(endpoint.plan));
  auto* const poll = options().services.find<ClusterPoll>();
  std::string id =
      fmt::format("{}/backlog/{:x}", options().global_id(), queue::checksum(name + " " + url));
  if (poll == nullptr || (endpoint.order && endpoint.order->id() == id)) return;
  endpoint.order = std::make_shared<outgoing::BacklogOrder>(
      outgoing::BacklogOrder::Options{.cluster = options().services.get<Cluster>(),
                                      .poll = *poll,
                                      .clock = clock(),
                                      .logger = logger_of(endpoint.plan),
                                      .id = std::move(id)},
      endpoint.sender);
}

Logger RemoteWrite::logger_of(const EndpointPlan& plan) const {
  return logger().with({{"subcomponent", "rw"}, {"remote_name", plan.remote_name}});
}

std::shared_ptr<Outbox> RemoteWrite::make_outbox(const EndpointPlan& plan,
                                                 std::shared_ptr<queue::Log> log) {
  return std::make_shared<Outbox>(
      Outbox::Options{
          .log = std::move(log), .store = series_, .clock = clock(), .logger = logger()},
      plan.settings);
}

void RemoteWrite::fill_in(Arguments& arguments) const {
  if (arguments.wal.max_keepalive_time == WalArguments::max_keepalive_time_default)
    arguments.wal.max_keepalive_time.reset();
  const auto* identity = options().services.find<Identity>();
  if (identity == nullptr || identity->uid.empty()) return;
  for (EndpointArguments& endpoint : arguments.endpoints) {
    // Grafana Alloy sends the id header, but doesn't show it.
    if (endpoint.headers.empty()) continue;
    endpoint.headers.emplace("X-Agent-Id", identity->uid);
    endpoint.headers.emplace("X-Alloy-Id", identity->uid);
  }
}

// Metrics are only removed here, or a late request could remove those of a successor endpoint.
void RemoteWrite::housekeep() {
  std::erase_if(metrics_, [](const auto& each) { return each.second.use_count() == 1; });
  for (const auto& endpoint : endpoint_set_.endpoints())
    endpoint->metrics->view().set_shards(endpoint->sender->requests_allowed());
}

}  // namespace
}  // namespace alloy::prometheus::remote_write

namespace alloy {

extern constexpr ComponentType prometheus_remote_write = {
    .name = "prometheus.remote_write",
    .doc = "Sends metrics to Prometheus remote write endpoints.",
    .stability = Stability::generally_available,
    .supports_live_debugging = true,
    .arguments = &schema_of<prometheus::remote_write::Arguments>,
    .exports = &schema_of<prometheus::remote_write::Exports>,
    .create = create<prometheus::remote_write::RemoteWrite>,
    .check_start =
        start_check<prometheus::remote_write::Arguments, prometheus::remote_write::check_endpoints>,
};

}  // namespace alloy
