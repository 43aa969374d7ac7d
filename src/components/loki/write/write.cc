// loki.write sends logs to endpoints that speak the push protocol of Loki, from a queue on disk:
// what was taken in is sent, also after an outage, a restart or a crash.
#include <algorithm>
#include <map>

#include <fmt/format.h>

#include "component/component.h"
#include "components/loki/write/arguments.h"
#include "components/loki/write/endpoint.h"
#include "components/loki/write/queue_metrics.h"
#include "components/loki/write/request.h"
#include "components/loki/write/writer_input.h"
#include "components/shared/outgoing/endpoint_set.h"
#include "components/shared/outgoing/sending_threads.h"
#include "components/shared/shown_url.h"

namespace alloy::loki::write {
namespace {

struct Endpoint : outgoing::RunningEndpoint<EndpointPlan, LogBatch, Outbox> {
  std::shared_ptr<EndpointMetrics> metrics;
};
using EndpointSet = outgoing::EndpointSet<Endpoint>;

class Write final : public ComponentWith<Arguments, Exports>,
                    private outgoing::EndpointSetOwner<Endpoint> {
 public:
  explicit Write(Options options);

  Result<> update(Arguments arguments) override;
  Task<> run(StopToken stop) override { return endpoint_set_.run(stop); }

 private:
  void fill_in(Arguments& arguments) const override;
  Logger logger_of(const EndpointPlan& plan) const override;
  std::shared_ptr<Outbox> make_outbox(const EndpointPlan& plan,
                                      std::shared_ptr<queue::Log> log) override;
  void share(Outbox& outbox, const std::vector<Endpoint*>& endpoints) override;
  void observe(Endpoint& endpoint) override;
  void housekeep() override;
  void count_abandoned(const queue::Counts& counts) override {
    options()
        .metrics
        .counter("alloy_writer_abandoned_entries_total",
                 "The entries that waited for a removed endpoint.",
                 flow::lost(flow::logs, "endpoint_removed"))
        .add(static_cast<double>(counts[entries_count]));
  }

  Result<std::vector<EndpointPlan>> plan(const Arguments& arguments) const;
  void show_queues(bool as_wal);

  SeriesStore& series_;
  std::map<std::string, std::shared_ptr<EndpointMetrics>> metrics_by_host_;
  std::shared_ptr<WriterInput> writer_input_;
  QueueMetrics queue_metrics_;
  const AnyExecutor sending_;
  EndpointSet endpoint_set_;
};

Duration drain_time_of(const Arguments& arguments) {
  const WalArguments wal = arguments.wal.value_or(WalArguments());
  Duration longest = wal.enabled ? wal.drain_timeout : 0s;
  for (const EndpointArguments& endpoint : arguments.endpoints) {
    if (endpoint.queue) longest = std::max(longest, endpoint.queue->drain_timeout);
  }
  return longest > 0s ? longest : outgoing::Sender::drain_time_default;
}

Write::Write(Options options)
    : ComponentWith(std::move(options)),
      series_(this->options().services.get<SeriesStore>()),
      writer_input_(std::make_shared<WriterInput>(this->options().global_id() + ".receiver",
                                                  this->options().services.find<MemoryBudget>(),
                                                  clock(), this->options().metrics)),
      queue_metrics_(this->options().metrics),
      sending_(
          outgoing::sending_executor(this->options().services, this->options().executor).any()),
      endpoint_set_(*this, *writer_input_, this->options(), sending_, finish_open_request) {}

Result<> Write::update(Arguments arguments) {
  TRY(auto plans, plan(arguments));
  const WalArguments wal = arguments.wal.value_or(WalArguments());
  TRY(endpoint_set_.update(std::move(plans)));
  endpoint_set_.set_age_max(wal.enabled ? wal.max_segment_age : std::nullopt);
  endpoint_set_.set_drain_time(drain_time_of(arguments));
  show_queues(wal.enabled);
  set_exports({.receiver = writer_input_});
  return {};
}

Result<std::vector<EndpointPlan>> Write::plan(const Arguments& arguments) const {
  if (arguments.endpoints.empty())
    return fail("failed to create cliens: at least one endpoint config must be provided");
  static const Identity nobody;
  const Identity* identity = options().services.find<Identity>();
  std::vector<EndpointPlan> plans;
  for (const EndpointArguments& endpoint : arguments.endpoints) {
    if (endpoint.queue && !endpoint.queue->has_defaults() &&
        options().stability_min != Stability::experimental) {
      return fail("changing queue_config requires stability.level flag to be experimental");
    }
    TRY(auto plan, plan_endpoint(endpoint, arguments, identity ? *identity : nobody, sending_));
    // Grafana Alloy refuses duplicate endpoints, but an earlier release accepted them.
    const auto first = std::ranges::find(arguments.endpoints, endpoint);
    if (&*first != &endpoint) {
      logger().warn("two endpoints are the same, so their server gets everything twice",
                    {{"url", plan.destination->shown_url}});
    }
    const bool has_name_of_other =
        !endpoint.name.empty() &&
        std::ranges::any_of(arguments.endpoints, [&](const EndpointArguments& other) {
          return other.name == endpoint.name && other != endpoint;
        });
    if (has_name_of_other) {
      return fail(fmt::format(
          "failed to create cliens: duplicate endpoint configs are not allowed, found duplicate "
          "for name: {}",
          endpoint.name));
    }
    plan.identity.copy = outgoing::count_copies(plans, plan.identity);
    plans.push_back(std::move(plan));
  }
  return plans;
}

// Grafana Alloy sends these with all requests, but shows them only beside other headers.
void Write::fill_in(Arguments& arguments) const {
  if (arguments.wal && arguments.wal->max_segment_age == WalArguments::max_segment_age_default)
    arguments.wal->max_segment_age.reset();
  for (EndpointArguments& endpoint : arguments.endpoints)
    if (endpoint.queue && endpoint.queue->has_defaults()) endpoint.queue.reset();
  for (EndpointArguments& endpoint : arguments.endpoints) endpoint.url = shown_url(endpoint.url);
  const auto* identity = options().services.find<Identity>();
  if (identity == nullptr || identity->uid.empty()) return;
  for (EndpointArguments& endpoint : arguments.endpoints) {
    if (endpoint.headers.empty()) continue;
    endpoint.headers.emplace("X-Agent-Id", identity->uid);
    endpoint.headers.emplace("X-Alloy-Id", identity->uid);
  }
}

void Write::observe(Endpoint& endpoint) {
  std::shared_ptr<EndpointMetrics>& known = metrics_by_host_[endpoint.plan.host];
  if (!known)
    known = std::make_shared<EndpointMetrics>(options().metrics, clock(), endpoint.plan.host);
  endpoint.metrics = known;
  endpoint.plan.destination->observer =
      std::make_shared<EndpointObserver>(endpoint.metrics, clock(), logger_of(endpoint.plan));
}

// Series are only removed here, or a late request could remove those of a newer endpoint.
void Write::housekeep() {
  std::erase_if(metrics_by_host_, [](const auto& each) { return each.second.use_count() == 1; });
  for (const auto& endpoint : endpoint_set_.endpoints()) endpoint->metrics->forget_silent();
}

Logger Write::logger_of(const EndpointPlan& plan) const {
  return logger().with({{"subcomponent", "endpoint"}, {"host", plan.host}});
}

std::shared_ptr<Outbox> Write::make_outbox(const EndpointPlan& plan,
                                           std::shared_ptr<queue::Log> log) {
  return std::make_shared<Outbox>(
      Outbox::Options{
          .log = std::move(log), .store = series_, .clock = clock(), .logger = logger()},
      plan.settings);
}

void Write::share(Outbox& outbox, const std::vector<Endpoint*>& endpoints) {
  std::vector<Outbox::Member> members;
  for (const Endpoint* endpoint : endpoints)
    members.push_back({endpoint->key, endpoint->metrics, endpoint->sender});
  outbox.set_members(std::move(members));
}

void Write::show_queues(bool as_wal) {
  QueueMetrics::Subject subject{.store = endpoint_set_.store(), .shows_wal = as_wal};
  for (const auto& endpoint : endpoint_set_.endpoints()) {
    const outgoing::EndpointIdentity& identity = endpoint->plan.identity;
    const std::string& name = identity.destination.name;
    const std::string hash = fmt::format("{:016x}", queue::checksum(identity.released_key()));
    const std::string copy = identity.copy > 0 ? fmt::format("-{}", identity.copy) : "";
    subject.endpoints.push_back({name.empty() ? hash.substr(0, 6) : name + copy, endpoint->key});
  }
  queue_metrics_.set(std::move(subject));
}

}  // namespace
}  // namespace alloy::loki::write

namespace alloy {

extern constexpr ComponentType loki_write = {
    .name = "loki.write",
    .doc = "Sends logs to Loki.",
    .stability = Stability::generally_available,
    .arguments = &schema_of<loki::write::Arguments>,
    .exports = &schema_of<loki::write::Exports>,
    .create = create<loki::write::Write>,
};

}  // namespace alloy
