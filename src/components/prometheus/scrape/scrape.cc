// prometheus.scrape reads the metrics of targets over HTTP and passes them on.
#include <atomic>

#include "component/component.h"
#include "components/prometheus/scrape/arguments.h"
#include "components/prometheus/scrape/loop_settings.h"
#include "components/prometheus/scrape/target_info.h"
#include "components/prometheus/scrape/target_set.h"
#include "components/prometheus/shared/live_metrics.h"
#include "components/shared/measure_load.h"
#include "components/shared/outgoing/storage/sample_route.h"
#include "components/shared/outgoing/storage/stored_data.h"
#include "components/shared/share_of_targets.h"
#include "components/shared/shared_http_clients.h"
#include "schema/encode.h"
#include "services/cluster/shared_work.h"

namespace alloy::prometheus::scrape {
namespace {

// Limits the last scrape at shutdown, so a slow target leaves the writers time to send the rest.
constexpr Duration last_scrape_time_max = 5s;

struct DebugInfo {
  std::vector<TargetInfo> targets;

  static constexpr auto schema() {
    return fields(blocks<&DebugInfo::targets>("target", "State of a target."));
  }
};

// Tells whether a job's settings have changed in a way that Prometheus counts as a reload of its
// pool. Changed targets or receivers don't count, and a renamed job gets a new pool.
bool is_reload(const Arguments& before, Arguments now) {
  now.targets = before.targets;
  now.forward_to = before.forward_to;
  now.clustering = before.clustering;
  return now.job_name == before.job_name && !equal(before, now);
}

// Reuses `former` if the rules are unchanged, because a new object would reset the series caches.
RelabelRulesPointer compiled(const std::vector<RelabelRule>& rules, RelabelRulesPointer former) {
  if (rules.empty()) return nullptr;
  if (former != nullptr && former->rules() == rules) return former;
  return std::make_shared<const RelabelRules>(rules);
}

// Components with different ids only produce the same series if their targets have the same jobs.
std::string first_job(const TargetList& targets, const std::string& default_job) {
  std::string first;
  for (const Target& target : targets) {
    const std::string_view job = target.get("job").empty() ? default_job : target.get("job");
    if (first.empty() || job < first) first = job;
  }
  return first.empty() ? default_job : first;
}

class Scrape final : public TakingArguments<Arguments, NoExports> {
 public:
  explicit Scrape(Options options);
  Task<Result<>> apply(std::shared_ptr<const void> arguments) override;
  Task<> run(StopToken stop) override;
  std::optional<Described> debug_info() const override;

 private:
  Result<> update(Arguments arguments);
  Result<std::shared_ptr<const LoopSettings>> make_settings(const Arguments& arguments,
                                                            const std::string& job);
  Result<std::shared_ptr<net::HttpClient>> make_client(const HttpClientArguments& arguments);
  TargetDefaults make_defaults(const Arguments& arguments, const std::string& job) const;
  void distribute();
  Task<> run_targets(StopToken stop);
  SteadyTime look();
  void follow_destinations();

  std::shared_ptr<const Arguments> applied_;  // Shares the runtime's copy of the arguments.
  MetricsFanout fanout_;
  outgoing::SampleRoute route_{options()};
  outgoing::OutputIdentity destinations_;  // The destinations at the end of the last load.
  std::optional<uint64_t> destinations_version_;
  ScrapeMetrics metrics_;
  const int64_t started_ms_;
  TargetSet targets_;
  // The data from the last update that is needed to redistribute the targets in the cluster.
  struct Shared {
    Cluster& cluster;
    TargetList targets;
    uint64_t target_limit;
    TargetDefaults defaults;
    std::shared_ptr<const LoopSettings> settings;
    Cluster::Subscription offer;
  };
  std::unique_ptr<const Shared> shared_;  // Null without clustering.
  TargetList own_targets_;                // The targets that belonged to this node.
  std::atomic<bool> is_clustered_ = false;
  std::atomic<bool> has_last_scrape_ = false;
  std::atomic<bool> cluster_has_changed_ = false;
  // The arguments that the HTTP client was made with.
  std::shared_ptr<const HttpClientArguments> client_arguments_;
  std::shared_ptr<net::HttpClient> client_;
  RelabelRulesPointer series_rules_;
  // Both subscriptions exist during run(). They come last, so they end before what they call.
  Cluster::Subscription subscription_;
  Cluster::Subscription measuring_;
};

Scrape::Scrape(Options options)
    : TakingArguments(std::move(options)),
      fanout_(this->options().metrics),
      metrics_(this->options().metrics),
      started_ms_(to_unix_milliseconds(clock().wall())),
      targets_(this->options().services.get<SeriesStore>(), fanout_, metrics_, this->options()) {
  fanout_.set_observer(
      [live = LiveMetrics(this->options(), this->options().services.get<SeriesStore>())](
          const MetricBatch& batch) { live.show(batch); });
}

Result<std::shared_ptr<net::HttpClient>> Scrape::make_client(const HttpClientArguments& arguments) {
  if (client_ && *client_arguments_ == arguments) return client_;
  const auto make = [&] { return make_scrape_client(arguments, options()); };
  if (auto* shared = options().services.find<SharedHttpClients>()) {
    TRY(client_, shared->get(arguments, make));
  } else {
    TRY(client_, make());
  }
  // Most components use the default client arguments, and share one copy of them.
  static const auto defaults = std::make_shared<const HttpClientArguments>();
  client_arguments_ =
      arguments == *defaults ? defaults : std::make_shared<const HttpClientArguments>(arguments);
  return client_;
}

Result<std::shared_ptr<const LoopSettings>> Scrape::make_settings(const Arguments& arguments,
                                                                  const std::string& job) {
  TRY(auto client, make_client(arguments.http));
  TRY(auto settings, make_loop_settings(arguments, job, std::move(client), started_ms_));
  const auto& rules = arguments.collector_rules;
  series_rules_ = rules ? compiled(rules->of_series, series_rules_) : nullptr;
  settings->ingest.relabel_rules = series_rules_;
  return settings;
}

TargetDefaults Scrape::make_defaults(const Arguments& arguments, const std::string& job) const {
  const auto& rules = arguments.collector_rules;
  return {.job = job,
          .interval = arguments.scrape_interval,
          .timeout = arguments.scrape_timeout,
          .metrics_path = arguments.metrics_path,
          .scheme = arguments.scheme,
          .params = arguments.params,
          .relabel_rules = rules ? compiled(rules->of_targets, nullptr) : nullptr,
          .names = LabelNameRules::utf8};
}

Task<Result<>> Scrape::apply(std::shared_ptr<const void> arguments) {
  auto typed = std::static_pointer_cast<const Arguments>(std::move(arguments));
  CO_TRY(update(*typed));
  follow_destinations();
  if (applied_ != nullptr && is_reload(*applied_, *typed)) metrics_.count_reload();
  applied_ = std::move(typed);
  co_return Result<>();
}

Result<> Scrape::update(Arguments arguments) {
  TRY(arguments.check_stability(options().stability_min));
  const std::string job = arguments.job_name.empty() ? options().global_id() : arguments.job_name;
  TRY(auto settings, make_settings(arguments, job));
  metrics_.set_job(job);
  route_.set(arguments.forward_to);
  fanout_.set_receivers(arguments.forward_to);
  const TargetDefaults defaults = make_defaults(arguments, job);
  auto* cluster = options().services.find<Cluster>();
  // The flag is set before the cluster is read, so that no change of the cluster is missed.
  is_clustered_ = arguments.clustering.enabled && cluster != nullptr;
  has_last_scrape_ =
      !is_clustered_ && arguments.collector_rules && arguments.collector_rules->scrape_on_shutdown;
  if (!is_clustered_) {
    shared_ = nullptr;
    own_targets_ = TargetList();
    targets_.update(arguments.targets, {}, defaults, settings, arguments.target_limit, {});
    return {};
  }
  auto offer = offer_work(options(), "prometheus.scrape " + first_job(arguments.targets, job));
  shared_ =
      std::make_unique<const Shared>(*cluster, std::move(arguments.targets), arguments.target_limit,
                                     defaults, std::move(settings), std::move(offer));
  distribute();
  return {};
}

void Scrape::distribute() {
  const Shared& all = *shared_;
  const ShareOfTargets share =
      share_of_targets_with_terms(all.targets, *view_for(options(), all.cluster));
  std::vector<Target> moved;
  for (const Target& target : own_targets_)
    if (share.others.contains(cluster_key(target))) moved.push_back(target);
  metrics_.count_moved(moved.size());
  own_targets_ = targets_at(all.targets, share.own);
  targets_.update(own_targets_, share.terms, all.defaults, all.settings, all.target_limit,
                  TargetList(std::move(moved)));
}

Task<> Scrape::run(StopToken stop) {
  if (auto* service = options().services.find<Cluster>()) {
    subscription_ = service->subscribe([this] {
      if (!is_clustered_) return;  // There may be thousands of components to wake.
      cluster_has_changed_ = true;
      targets_.wake();
    });
    measuring_ =
        measure_load(options(), is_clustered_, [this](const ClusterView& view, auto& costs) {
          targets_.add_costs(view, cluster_key, costs);
        });
  }
  return run_targets(std::move(stop));
}

// The targets are only asked to stop after their last scrape.
Task<> Scrape::run_targets(StopToken stop) {
  constexpr Duration look_interval = 10ms;
  StopSource end;
  TargetSet::LastTurns turns;
  std::optional<SteadyTime> deadline;
  const std::stop_callback on_stop(stop, [&] {
    if (has_last_scrape_) return targets_.wake();
    end.request_stop();
  });
  co_await targets_.run(end.get_token(), [&] {
    if (!stop.stop_requested() || end.stop_requested()) return look();
    const SteadyTime now = clock().steady();
    if (!deadline) deadline = now + last_scrape_time_max;
    if (!has_last_scrape_ || targets_.take_last_turns(turns) || now >= *deadline)
      end.request_stop();
    return now + look_interval;
  });
}

// The last scrape and the markers of a removed target would show its series to a new tenant.
void Scrape::follow_destinations() {
  const auto* const stored = options().services.find<outgoing::StoredData>();
  if (stored == nullptr || destinations_version_ == stored->destinations_version()) return;
  const uint64_t version = stored->destinations_version();
  const bool is_settled = !stored->is_loading();
  outgoing::OutputIdentity present = route_.destinations();
  if (outgoing::find_replaced(destinations_, present, stored) != outgoing::Replaced::none)
    targets_.silence_former_series();
  if (!is_settled) return;
  destinations_ = std::move(present);
  destinations_version_ = version;
}

SteadyTime Scrape::look() {
  follow_destinations();
  if (cluster_has_changed_.exchange(false) && shared_ != nullptr) distribute();
  return targets_.shed().report(options().host);
}

std::optional<Described> Scrape::debug_info() const {
  DebugInfo info;
  for (const TargetStatus& status : targets_.statuses())
    info.targets.push_back(make_target_info(status, std::string(status.labels.get("job"))));
  return described(std::move(info));
}

}  // namespace
}  // namespace alloy::prometheus::scrape

namespace alloy {

extern constexpr ComponentType prometheus_scrape = {
    .name = "prometheus.scrape",
    .doc = "Collects metrics from targets over HTTP.",
    .supports_live_debugging = true,
    .arguments = &schema_of<prometheus::scrape::Arguments>,
    .create = create<prometheus::scrape::Scrape>,
    .check_start =
        start_check<prometheus::scrape::Arguments, &prometheus::scrape::Arguments::check_stability>,
};

}  // namespace alloy
