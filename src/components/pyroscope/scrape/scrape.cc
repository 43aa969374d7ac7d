// pyroscope.scrape asks targets for their profiles, as Go programs offer them, and passes them on.
#include <map>

#include "base/formats/url_credentials.h"
#include "base/memory/target_room.h"
#include "base/time/time_text.h"
#include "component/component.h"
#include "components/pyroscope/scrape/target_loop.h"
#include "components/pyroscope/shared/profiles_thread.h"
#include "components/pyroscope/shared/profiling_loops.h"
#include "components/shared/measure_load.h"
#include "components/shared/share_of_targets.h"
#include "services/cluster/shared_work.h"
#include "services/http/component_http.h"
#include "services/identity.h"

namespace alloy::pyroscope::scrape {
namespace {

struct TargetInfo {
  std::string job;
  std::string url;
  std::string health;
  std::map<std::string, std::string> labels;
  std::string last_error;
  std::string last_scrape;
  std::string last_scrape_duration;

  static constexpr auto schema() {
    using T = TargetInfo;
    return fields(
        required<&T::job>("job", "Job of the target."),
        required<&T::url>("url", "URL of the target."),
        required<&T::health>("health", "Health of the target: up, down or unknown."),
        required<&T::labels>("labels", "Labels of the target."),
        optional<&T::last_error>("last_error", "Why the last scrape failed."),
        required<&T::last_scrape>("last_scrape", "Time of the last scrape."),
        optional<&T::last_scrape_duration>("last_scrape_duration", "Duration of the last scrape."));
  }
};

struct DebugInfo {
  std::vector<TargetInfo> targets;

  static constexpr auto schema() {
    return fields(blocks<&DebugInfo::targets>("target", "State of a target's profile."));
  }
};

class Scrape final : public ComponentWith<Arguments> {
 public:
  explicit Scrape(Options options)
      : ComponentWith(std::move(options)),
        fanout_(this->options().metrics),
        executor_(profiles_executor(this->options().services, this->options().executor).any()),
        loops_(executor_) {}

  Result<> update(Arguments arguments) override;
  Task<> run(StopToken stop) override;
  std::optional<Described> debug_info() const override;

 private:
  Result<std::shared_ptr<net::HttpClient>> make_client(const HttpClientArguments& arguments) const;
  TargetList own_targets() const;
  void distribute();
  SteadyTime look_after_waiting();

  ProfilesFanout fanout_;
  Counter& dropped_ = options().metrics.counter("pyroscope_scrape_profiles_dropped_total",
                                                "Profiles that the next components refused.",
                                                flow::lost(flow::profiles, "refused"));
  const AnyExecutor executor_;
  Arguments arguments_;
  std::shared_ptr<const LoopSettings> settings_;
  WakeSignal wake_;
  ShedScrapes shed_{logger(), clock(), wake_};
  std::atomic<bool> cluster_has_changed_ = false;
  ProfilingLoops<std::string, TargetLoop> loops_;  // The loops are indexed by ProfileTarget::key().
  static constexpr size_t loop_bytes = 4 << 10;
  TargetRoom room_{loop_bytes};
  std::atomic<bool> is_clustered_ = false;
  Cluster::Subscription offer_;
  // Both subscriptions exist during run(). They come last, so they end before what they call.
  Cluster::Subscription subscription_;
  Cluster::Subscription measuring_;
};

Result<std::shared_ptr<net::HttpClient>> Scrape::make_client(
    const HttpClientArguments& arguments) const {
  const auto* identity = options().services.find<Identity>();
  auto client_options = arguments.options(identity ? identity->user_agent : "Alloy");
  // Unreadable certificates are reported as a failure of the target.
  client_options.checks_tls_at_once = false;
  if (auto* http = options().services.find<ComponentHttp>()) {
    client_options.in_memory.emplace(http->memory_address(), [http](net::ServerRequest request) {
      return http->call(std::move(request));
    });
  }
  return net::HttpClient::create(executor_, std::move(client_options));
}

Result<> Scrape::update(Arguments arguments) {
  auto settings = std::make_shared<LoopSettings>();
  if (settings_ && arguments_.http == arguments.http) {
    settings->client = settings_->client;
  } else {
    TRY(settings->client, make_client(arguments.http));
  }
  settings->job = arguments.job_name;
  settings->interval = arguments.scrape_interval;
  settings->timeout = arguments.scrape_timeout;
  settings_ = std::move(settings);
  fanout_.set_receivers(arguments.forward_to);
  arguments_ = std::move(arguments);
  is_clustered_ = arguments_.clustering.enabled;
  offer_ = is_clustered_ ? offer_work(options(), "pyroscope.scrape") : Cluster::Subscription();
  distribute();
  return {};
}

TargetList Scrape::own_targets() const {
  auto* cluster = options().services.find<Cluster>();
  if (!arguments_.clustering.enabled || cluster == nullptr) return arguments_.targets;
  return targets_at(arguments_.targets,
                    share_of_targets(arguments_.targets, *view_for(options(), *cluster)).own);
}

// Starts loops for new targets, ends those of removed targets, and leaves the others running.
void Scrape::distribute() {
  const auto* identity = options().services.find<Identity>();
  const std::string version = identity != nullptr ? identity->version : "";
  const auto wanted = arguments_.profiling.wanted();
  room_.begin(loops_.size());
  decltype(loops_)::Choice choice(loops_);
  for (const Target& target : own_targets()) {
    for (const WantedProfile& profile : wanted) {
      auto made = make_profile_target(target, profile, arguments_, version);
      if (!made) {
        logger().error("creating targets failed",
                       {{"target", target.describe()}, {"err", made.error()}});
        break;
      }
      made->discovered = target;
      const std::string key = made->key();
      if (choice.has(key)) continue;
      if (TargetLoop* known = choice.keep(key)) {
        known->update(settings_);
        continue;
      }
      if (!room_.admit()) continue;
      const TargetLoop::Environment environment = {
          .receivers = fanout_,
          .dropped = dropped_,
          .metrics = options().metrics,
          .shed = shed_,
          .memory = options().services.find<MemoryBudget>(),
          .clock = clock(),
          .logger = logger(),
          .calculating = options().executor.any()};
      choice.add(key, std::make_shared<TargetLoop>(environment, *std::move(made), settings_));
    }
  }
  if (room_.waiting() > 0) wake_.notify();
}

// Returns the time of the next call.
SteadyTime Scrape::look_after_waiting() {
  const Duration interval = settings_->interval;
  return room_.look_after_waiting(
      clock(), loops_.size(), interval, [this] { distribute(); },
      [&](size_t missed) { count_skipped_scrapes(options().metrics, shed_, interval, missed); });
}

Task<> Scrape::run(StopToken stop) {
  if (auto* cluster = options().services.find<Cluster>())
    subscription_ = cluster->subscribe([this] {
      cluster_has_changed_ = true;
      wake_.notify();
    });
  measuring_ = measure_load(options(), is_clustered_, [this](const ClusterView& view, auto& costs) {
    loops_.for_each(
        [&](const std::string&, const TargetLoop& loop) { costs.push_back(loop.cost(view)); });
  });
  loops_.start();
  const std::stop_callback on_stop(stop, [this] { wake_.notify(); });
  for (StopToken woken = wake_.listen(); !stop.stop_requested(); woken = wake_.listen()) {
    if (cluster_has_changed_.exchange(false) && arguments_.clustering.enabled) distribute();
    const SteadyTime next_pass = look_after_waiting();
    co_await clock().sleep_until(std::min(next_pass, shed_.report(options().host)), woken);
  }
  co_await loops_.stop();
}

std::optional<Described> Scrape::debug_info() const {
  DebugInfo info;
  loops_.for_each([&](const std::string&, const TargetLoop& loop) {
    const TargetStatus status = loop.status();
    TargetInfo& target = info.targets.emplace_back(
        TargetInfo{.job = status.job,
                   .url = status.url,
                   .health = status.health,
                   .last_error = status.last_error,
                   .last_scrape = format_rfc3339(status.last_scrape),
                   .last_scrape_duration = format_duration(status.last_duration)});
    for (const Label& label : status.labels.labels()) {
      const bool is_secret = label.name.starts_with("__param_") && names_credentials(label.name);
      target.labels.emplace(label.name, is_secret ? "xxxxx" : label.value);
    }
  });
  return described(std::move(info));
}

}  // namespace
}  // namespace alloy::pyroscope::scrape

namespace alloy {

extern constexpr ComponentType pyroscope_scrape = {
    .name = "pyroscope.scrape",
    .doc = "Fetches profiles from targets over HTTP.",
    .stability = Stability::generally_available,
    .arguments = &schema_of<pyroscope::scrape::Arguments>,
    .create = create<pyroscope::scrape::Scrape>,
};

}  // namespace alloy
