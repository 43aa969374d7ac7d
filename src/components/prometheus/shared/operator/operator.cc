#include "components/prometheus/shared/operator/operator.h"

#include <atomic>
#include <set>

#include "base/mutex.h"
#include "base/text.h"
#include "components/shared/kubernetes/object_ceiling.h"
#include "components/shared/measure_load.h"
#include "services/cluster/shared_work.h"
#include "services/http/component_json.h"

namespace alloy::prometheus::operators {
namespace {

// Changes of secrets aren't reported, so they are requested again this often.
constexpr Duration secrets_interval = 5min;
// Jobs that have ended are removed this often.
constexpr Duration reap_interval = 1min;
// While new jobs get their targets in turns, the running scrapes have this time between two turns.
constexpr Duration pause_for_scrapes = 10ms;

Monitor decode_monitor(JsonNode object) {
  Monitor monitor;
  monitor.meta = kubernetes::decode_meta(object);
  monitor.version = object["metadata"]["resourceVersion"].text();
  const JsonNode spec = object["spec"];
  monitor.spec = spec ? spec.minified() : "{}";
  return monitor;
}

constexpr kubernetes::ObjectType monitor_type(std::string_view name, std::string_view prefix,
                                              std::string_view plural) {
  return kubernetes::object_type<Monitor, decode_monitor>(name, prefix, plural);
}

constexpr std::string_view stable = "/apis/monitoring.coreos.com/v1";
constexpr std::string_view alpha = "/apis/monitoring.coreos.com/v1alpha1";
constinit const auto pod_monitor_type = monitor_type("podmonitor", stable, "podmonitors");
constinit const auto service_monitor_type =
    monitor_type("servicemonitor", stable, "servicemonitors");
constinit const auto probe_type = monitor_type("probe", stable, "probes");
constinit const auto scrape_config_type = monitor_type("scrapeconfig", alpha, "scrapeconfigs");

// Old jobs run on until the new monitors are listed, unless they'd feed another pipeline.
bool is_other_pipeline(const OperatorArguments& former, const OperatorArguments& next) {
  return former.forward_to != next.forward_to &&
         (former.namespaces != next.namespaces || former.selector != next.selector ||
          former.client != next.client);
}

ClusterLoad::Measure costs_of(const ScrapePools& pools) {
  return [&pools](const ClusterView& view, auto& costs) { pools.add_costs(view, costs); };
}

}  // namespace

constinit const MonitorKind pod_monitors = {"podMonitor", "pod monitor", &pod_monitor_type,
                                            jobs_of_pod_monitor};
constinit const MonitorKind service_monitors = {"serviceMonitor", "service monitor",
                                                &service_monitor_type, jobs_of_service_monitor};
constinit const MonitorKind probes = {"probe", "probe", &probe_type, jobs_of_probe};
constinit const MonitorKind scrape_configs = {"scrapeConfig", "scrape config", &scrape_config_type,
                                              jobs_of_scrape_config};

struct Operator::Session {
  std::shared_ptr<const Setup> setup;
  Event news;  // Notified about changes of targets or of the cluster.
  std::shared_ptr<kubernetes::ApiClient> client;
  kubernetes::Secrets secrets{client};
  kubernetes::ObjectWatch watch;
  std::unique_ptr<TargetSources> sources;
  std::map<std::string, Known> known;
  SteadyTime secrets_read{};
  bool has_reconciled = false;
  std::atomic<bool> has_new_peers = false;
};

// The state that other threads can read.
struct Operator::Shown {
  Mutex mutex;
  std::vector<MonitorInfo> monitors GUARDED_BY(mutex);
  std::map<std::string, std::string> yaml GUARDED_BY(mutex);  // The key is "namespace/name".
};

Operator::Operator(const MonitorKind& kind, const Options& options)
    : kind_(kind),
      options_(options),
      logger_(options.logger.with({{"kind", std::string(kind.name)}})),
      health_(options.host),
      pools_(options),
      discovery_metrics_(options.metrics, options.id),
      shown_(std::make_shared<Shown>()) {}

Result<> Operator::update(OperatorArguments arguments, bool allows_files) {
  TRY(arguments.check_stability(options_.stability_min));
  auto setup = std::make_shared<Setup>();
  offer_ =
      arguments.clustering.enabled ? offer_work(options_, kind_.name) : Cluster::Subscription();
  setup->arguments = std::move(arguments);
  setup->allows_files = allows_files;
  setup_ = std::move(setup);
  changed_.notify();
  return {};
}

Task<> Operator::run(StopToken stop) {
  health_.set_own("");
  ComponentHttp::Registration registration;
  if (auto* http = options_.services.find<ComponentHttp>())
    registration = http->serve(options_.global_id(), make_handler());
  for (auto setup = setup_; co_await changed_.wait(stop) == Wake::notified;) {
    if (is_other_pipeline(setup->arguments, setup_->arguments)) co_await pools_.close();
    if (setup->arguments.client != setup_->arguments.client) last_secrets_.reset();
    setup = setup_;
    pools_.set_receivers(setup->arguments.forward_to);
    StopSource other;
    const std::stop_callback pass_on(stop, [&other] { other.request_stop(); });
    TaskGroup tasks(options_.strand, TaskGroup::Strands::shared);
    tasks.spawn(follow(setup, other.get_token()));
    if (co_await changed_.wait(stop) == Wake::notified) changed_.notify();
    other.request_stop();
    co_await tasks.join();
  }
  co_await pools_.close();
}

namespace {

// The API client of the operator, and the objects that it watches.
struct Access {
  std::shared_ptr<kubernetes::ApiClient> client;
  kubernetes::LabelSelector selector;
};

std::string describe_timeout(const kubernetes::ObjectWatch& watch) {
  return fmt::format(
      "failed to configure informers: timeout exceeded while configuring informers. Check the "
      "connection to the Kubernetes API is stable and that Alloy has appropriate RBAC "
      "permissions for {}",
      watch.missing());
}

Result<Access> make_access(const OperatorArguments& arguments, const Options& options) {
  auto client = kubernetes::ApiClient::create(arguments.client, options);
  if (!client) {
    return std::unexpected(std::move(client).error().with_context(
        "creating kubernetes client and cache factory: creating rest config"));
  }
  if (!arguments.selector) return Access{*client, {}};
  auto selector = kubernetes::LabelSelector::create(*arguments.selector);
  if (!selector)
    return std::unexpected(std::move(selector).error().with_context("building label selector"));
  return Access{*client, *std::move(selector)};
}

}  // namespace

// Watches the cluster with one version of the arguments.
Task<> Operator::follow(std::shared_ptr<const Setup> setup, StopToken stop) {
  const auto access = make_access(setup->arguments, options_);
  if (!access) {
    logger_.error("error running crd manager", {{"err", access.error()}});
    health_.set_own(access.error().message());
    co_return;
  }
  const auto& [client, selector] = *access;
  std::vector<kubernetes::ObjectWatch::Wanted> wanted;
  for (const std::string& name : setup->arguments.namespaces)
    wanted.push_back({.type = kind_.type,
                      .name_space = name,
                      .selectors = {.label = selector.text(), .field = {}},
                      .filter = [matcher = selector](const kubernetes::ClusterObject& object) {
                        return matcher.matches(object.meta.labels);
                      }});
  Session session{.setup = setup,
                  .news = {},
                  .client = client,
                  .watch = {client, std::move(wanted), options_.clock, logger_, &health_},
                  .sources = nullptr,
                  .known = {},
                  .secrets_read = options_.clock.steady()};
  if (last_secrets_) session.secrets.inherit(*last_secrets_);
  session.sources = std::make_unique<TargetSources>(options_, client, health_, [this, &session] {
    discovery_metrics_.count_received();
    session.news.notify();
  });
  auto* cluster = setup->arguments.clustering.enabled ? options_.services.find<Cluster>() : nullptr;
  const std::atomic<bool> is_clustered = cluster != nullptr;
  const auto measuring = measure_load(options_, is_clustered, costs_of(pools_));
  Cluster::Subscription subscription;
  if (cluster != nullptr)
    subscription = cluster->subscribe([&session] {
      session.has_new_peers = true;
      session.news.notify();
    });
  TaskGroup tasks(options_.strand, TaskGroup::Strands::shared);
  tasks.spawn(session.watch.run(stop));
  tasks.spawn(tend(&session, stop));
  const Duration timeout = setup->arguments.informer_sync_timeout;
  const SteadyTime deadline = options_.clock.steady() + timeout;
  bool has_started = false;
  bool has_told = false;  // True once the sync timeout has been logged.
  while (!stop.stop_requested()) {
    const Duration left = std::max<Duration>(deadline - options_.clock.steady(), 0s);
    const Duration pause = has_started || has_told ? reap_interval : left;
    if (!co_await session.watch.next(stop, pause)) break;
    if (!session.watch.is_complete()) {
      if (has_told || options_.clock.steady() < deadline) continue;
      // The watch continues, and the component becomes healthy when the server answers.
      has_told = true;
      const std::string message = describe_timeout(session.watch);
      logger_.error("error running crd manager", {{"err", message}});
      health_.set_own(message);
      continue;
    }
    if (!std::exchange(has_started, true)) {
      logger_.info("informers started");
      health_.set_own("");
    }
    co_await reconcile(&session, stop);
    pools_.drop_ended();
  }
  co_await tasks.join();
  co_await session.sources->close();
  last_secrets_.emplace(session.secrets);
}

// Passes changes of targets on to the scrapers.
Task<> Operator::tend(Session* session, StopToken stop) {
  while (co_await session->news.wait(stop) == Wake::notified) {
    const SteadyTime began = options_.clock.steady();
    const bool has_new_peers = session->has_new_peers.exchange(false);
    distribute(*session,
               has_new_peers ? TargetSources::Wanted::all : TargetSources::Wanted::changed);
    if (session->sources->has_waiting_jobs())
      co_await sleep_for(pause_for_scrapes, stop);
    else
      co_await kubernetes::rest_after_work(&options_.clock, began, stop);
  }
}

Task<> Operator::reconcile(Session* session, StopToken stop) {
  const kubernetes::ObjectTable& table = session->watch.objects(*kind_.type);
  const Duration interval = session->secrets.has_failed() ? reap_interval : secrets_interval;
  if (options_.clock.steady() - session->secrets_read >= interval) {
    session->secrets.forget();
    session->secrets_read = options_.clock.steady();
    for (auto& [key, known] : session->known) known.waits_for_secrets = true;
  }
  bool has_changed = !std::exchange(session->has_reconciled, true);
  if (std::erase_if(session->known,
                    [&](const auto& entry) { return !table.contains(entry.first); }) > 0)
    has_changed = true;
  for (const auto& [key, object] : table) {
    Known& known = session->known[key];
    const auto monitor = std::static_pointer_cast<const Monitor>(object);
    if (known.monitor != nullptr && *known.monitor == *monitor && !known.waits_for_secrets)
      continue;
    if (known.monitor == nullptr)
      logger_.info(fmt::format("found {}", kind_.shown_name), {{"name", monitor->meta.name}});
    known.monitor = monitor;
    known.waits_for_secrets = true;
    has_changed = true;
  }
  if (!has_changed) co_return;
  session->secrets.expire();
  for (auto& [key, known] : session->known) {
    while (known.waits_for_secrets && !stop.stop_requested()) {
      make_jobs(*session, known);
      if (known.waits_for_secrets) co_await kubernetes::Secrets::fetch(&session->secrets, stop);
    }
  }
  if (stop.stop_requested()) co_return;
  std::vector<ScrapeJob> jobs;
  for (const auto& [key, known] : session->known)
    jobs.insert(jobs.end(), known.jobs.begin(), known.jobs.end());
  session->sources->update(jobs);
  pools_.update(jobs, session->setup->arguments.scrape);
  distribute(*session, TargetSources::Wanted::all);
  show(*session);
}

void Operator::make_jobs(Session& session, Known& known) {
  auto within_ceiling = kubernetes::for_one_object([&] {
    MadeJobs made = kind_.make_jobs(*known.monitor, {.arguments = session.setup->arguments,
                                                     .secrets = session.secrets,
                                                     .allows_files = session.setup->allows_files});
    // The static targets are made later, and each of them repeats the labels of its group.
    MemoryCeiling::require(bytes_of_static_targets(made.jobs));
    return made;
  });
  MadeJobs made = within_ceiling ? *std::move(within_ceiling)
                                 : MadeJobs{.errors = {std::move(within_ceiling).error()}};
  known.waits_for_secrets = session.secrets.has_missing();
  if (known.waits_for_secrets) return;
  const auto& meta = known.monitor->meta;
  known.jobs = std::move(made.jobs);
  known.info = {.name_space = meta.name_space,
                .name = meta.name,
                .last_reconcile = format_local_time(options_.clock.wall()),
                .reconcile_error = {},
                .scrape_configs_url = {}};
  if (const auto* http = options_.services.find<ComponentHttp>())
    known.info.scrape_configs_url =
        fmt::format("{}{}scrapeConfig/{}/{}", http->listen_address(),
                    http->path_of(options_.global_id()), meta.name_space, meta.name);
  for (const Error& error : made.errors) {
    logger_.error(fmt::format("error generating scrapeconfig from {}", kind_.name),
                  {{"name", meta.name}, {"err", error}});
    if (!known.info.reconcile_error.empty()) known.info.reconcile_error += '\n';
    known.info.reconcile_error += error.message();
  }
}

void Operator::distribute(Session& session, TargetSources::Wanted wanted) {
  const auto* cluster =
      session.setup->arguments.clustering.enabled ? options_.services.find<Cluster>() : nullptr;
  const auto view = cluster != nullptr ? view_for(options_, *cluster) : nullptr;
  discovery_metrics_.begin();
  for (const TargetSources::JobNews& news : session.sources->take_news(wanted)) {
    if (news.kept) pools_.set_targets(news.job, *news.kept, view.get());
    discovery_metrics_.set_targets(news.job, news.discovered, options_.clock.wall());
  }
  discovery_metrics_.end();
  if (session.sources->has_waiting_jobs()) session.news.notify();
}

void Operator::show(const Session& session) {
  const kubernetes::ClientArguments& client = session.setup->arguments.client;
  // The debug output shows the Kubernetes client with redirects and HTTP/2 turned off.
  ShownServer server{
      .api_server = client.api_server.text, .kubeconfig_file = client.kubeconfig_file, .http = {}};
  server.http.basic_auth = client.http.basic_auth;
  server.http.authorization = client.http.authorization;
  server.http.tls = client.http.tls;
  server.http.follow_redirects = false;
  server.http.enable_http2 = false;
  std::vector<MonitorInfo> monitors;
  std::map<std::string, std::string> yaml;
  for (const auto& [key, known] : session.known) {
    monitors.push_back(known.info);
    if (!known.jobs.empty()) yaml.emplace(key, to_yaml(known.jobs, server));
  }
  const MutexLock lock(shown_->mutex);
  shown_->monitors = std::move(monitors);
  shown_->yaml = std::move(yaml);
}

// Answers /scrapeConfig/<namespace>/<name>.
net::Handler Operator::make_handler() const {
  struct Answer {
    static Task<net::ServerResponse> make(std::shared_ptr<Shown> shown, std::string path) {
      constexpr std::string_view prefix = "/scrapeConfig/";
      net::ServerResponse response{.status = 404};
      while (path.ends_with('/')) path.pop_back();
      if (path.starts_with(prefix)) {
        const MutexLock lock(shown->mutex);
        if (const auto found = shown->yaml.find(path.substr(prefix.size()));
            found != shown->yaml.end()) {
          response.status = 200;
          response.headers.set("Content-Type", "text/plain; charset=utf-8");
          response.body = found->second;
        }
      }
      co_return response;
    }
  };
  return [shown = shown_](net::ServerRequest request) {
    return Answer::make(shown, std::move(request.path));
  };
}

OperatorInfo Operator::info() const {
  OperatorInfo info{.monitors = {}, .targets = pools_.infos()};
  const MutexLock lock(shown_->mutex);
  info.monitors = shown_->monitors;
  return info;
}

}  // namespace alloy::prometheus::operators
