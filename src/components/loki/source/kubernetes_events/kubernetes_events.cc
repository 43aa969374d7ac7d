// loki.source.kubernetes_events makes log lines of the events of a Kubernetes cluster.
#include <set>

#include "base/error_context.h"
#include "base/mutex.h"
#include "components/loki/source/kubernetes_events/follower.h"
#include "components/shared/clustering_arguments.h"
#include "components/shared/cursors/saved_positions.h"
#include "services/cluster/shared_work.h"
#include "services/http/component_json.h"

namespace alloy::loki::source_kubernetes_events {

namespace {

struct Arguments {
  std::vector<LogsReceiverPointer> forward_to;
  std::string job_name = "loki.source.kubernetes_events";
  std::vector<std::string> namespaces;
  std::string log_format = "logfmt";
  kubernetes::ClientArguments client;
  ClusteringArguments clustering;

  static constexpr auto schema() {
    using A = Arguments;
    return fields(
        required<&A::forward_to>("forward_to", "Components that receive the events."),
        optional<&A::job_name>("job_name", "Value of the label job."),
        optional<&A::namespaces>("namespaces", "Namespaces to follow; all by default."),
        optional<&A::log_format>("log_format", "Format of the line: logfmt or json."),
        block<&A::client>("client", "How to connect to the API server."),
        block<&A::clustering>("clustering", "How the nodes of a cluster share the namespaces."));
  }
  Result<> validate() const {
    if (job_name.empty()) return fail("job_name must not be an empty string");
    if (log_format != "logfmt" && log_format != "json")
      return fail("supported values of log_format are logfmt and json");
    return {};
  }
};

struct FollowedInfo {
  std::string name_space;
  std::string last_event_timestamp;

  static constexpr auto schema() {
    using F = FollowedInfo;
    return fields(
        required<&F::name_space>("namespace", "Name of the namespace; empty means all."),
        required<&F::last_event_timestamp>("last_event_timestamp", "Time of the last event."));
  }
};

struct DebugInfo {
  std::vector<FollowedInfo> followed;

  static constexpr auto schema() {
    return fields(blocks<&DebugInfo::followed>("event_controller", "State of a namespace."));
  }
};

class Events final : public AwaitingComponentWith<Arguments> {
 public:
  explicit Events(Options options);
  Task<Result<>> update(Arguments arguments) override;
  Task<> run(StopToken stop) override;
  std::optional<Described> debug_info() const override;

 private:
  struct Running {
    std::unique_ptr<Follower> follower;
    StopSource stop;
    bool has_ended = false;
  };
  // The settings of followers. They are replaced as a whole.
  struct Setup {
    Arguments arguments;
    std::shared_ptr<kubernetes::ApiClient> client;
    bool follows_alike(const Setup& other) const {
      return client == other.client && arguments.job_name == other.arguments.job_name &&
             arguments.log_format == other.arguments.log_format;
    }
  };

  std::set<std::string> own_namespaces() const;
  Task<> reconcile(StopToken stop);
  void start(const std::string& name_space);
  Task<> follow(Running* running);
  // Only the strand removes followers, so it may use the pointers without the lock.
  std::map<std::string, Running*> all_running();

  SeriesStore& store_;
  const std::shared_ptr<Forwarder> forwarder_;
  PositionsOwner owner_{options()};
  std::shared_ptr<PositionsFile> positions_;
  std::shared_ptr<const Setup> setup_;
  std::shared_ptr<const Setup> running_setup_;  // The settings of the running followers.
  kubernetes::ApiHealth health_{options().host};
  TaskGroup tasks_;
  Cluster::Subscription offer_;
  Event changed_;
  Event ended_;

  mutable Mutex mutex_;
  std::map<std::string, Running> running_ GUARDED_BY(mutex_);
};

Events::Events(Options options)
    : AwaitingComponentWith(std::move(options)),
      store_(this->options().services.get<SeriesStore>()),
      forwarder_(Forwarder::create(this->options())),
      tasks_(this->options().strand, TaskGroup::Strands::shared) {}

Task<Result<>> Events::update(Arguments arguments) {
  if (positions_ == nullptr) {
    CO_TRY(positions_, co_await open_saved_positions(options()));
  }
  auto setup = std::make_shared<Setup>();
  if (setup_ != nullptr && setup_->arguments.client == arguments.client) {
    setup->client = setup_->client;
  } else {
    CO_TRY(setup->client, with_context(kubernetes::ApiClient::create(arguments.client, options()),
                                       "building Kubernetes client config"));
  }
  forwarder_->route().set_receivers(arguments.forward_to, outgoing::no_targets);
  offer_ = arguments.clustering.enabled ? offer_work(options(), "loki.source.kubernetes_events")
                                        : Cluster::Subscription();
  setup->arguments = std::move(arguments);
  setup_ = std::move(setup);
  changed_.notify();
  co_return Result<>();
}

// The namespaces that are this node's; "" is all of them at once.
std::set<std::string> Events::own_namespaces() const {
  const Arguments& arguments = setup_->arguments;
  std::set<std::string> names(arguments.namespaces.begin(), arguments.namespaces.end());
  if (names.empty()) names.emplace();
  const auto* cluster = arguments.clustering.enabled ? options().services.find<Cluster>() : nullptr;
  if (cluster == nullptr) return names;
  const auto view = view_for(options(), *cluster);
  std::erase_if(names,
                [&](const std::string& name) { return !view->owns(cluster::string_key(name)); });
  return names;
}

Task<> Events::run(StopToken stop) {
  co_await owner_.inherit(*positions_, stop);
  Cluster::Subscription subscription;
  if (auto* cluster = options().services.find<Cluster>())
    subscription = cluster->subscribe([this] { changed_.notify(); });
  TaskGroup upkeep(options().strand, TaskGroup::Strands::shared);
  upkeep.spawn(Forwarder::run(forwarder_, stop));
  upkeep.spawn(keep_saving(positions_, options().executor, clock(), logger(), stop));
  while (co_await changed_.wait(stop) == Wake::notified) co_await reconcile(stop);
  for (const auto& [name, running] : all_running()) running->stop.request_stop();
  co_await tasks_.join();
  co_await upkeep.join();
  co_await save_at_last(positions_, options().executor);
  owner_.leave();
}

// Stops the followers that are unwanted or have other settings, and starts the missing ones.
Task<> Events::reconcile(StopToken stop) {
  const auto setup = setup_;
  const auto wanted = own_namespaces();
  const bool is_alike = running_setup_ != nullptr && running_setup_->follows_alike(*setup);
  std::vector<std::string> ending;
  const auto all = all_running();
  for (const auto& [name, running] : all) {
    if (is_alike && wanted.contains(name)) continue;
    running->stop.request_stop();
    ending.push_back(name);
  }
  for (const std::string& name : ending) {
    // The position must be saved before another node continues from it.
    while (!all.at(name)->has_ended) co_await ended_.wait({});
    const MutexLock lock(mutex_);
    running_.erase(name);
  }
  running_setup_ = setup;
  if (stop.stop_requested()) co_return;
  const auto kept = all_running();
  for (const std::string& name : wanted)
    if (!kept.contains(name)) start(name);
}

void Events::start(const std::string& name_space) {
  const Arguments& arguments = running_setup_->arguments;
  const FollowerEnvironment environment = {.store = store_,
                                           .forwarder = forwarder_,
                                           .positions = positions_,
                                           .clock = clock(),
                                           .logger = logger(),
                                           .metrics = options().metrics,
                                           .health = health_};
  const Spelling spelling = {
      .job = arguments.job_name,
      .instance = options().global_id(),
      .format = arguments.log_format == "json" ? LineFormat::json : LineFormat::logfmt};
  const MutexLock lock(mutex_);
  Running& running = running_[name_space];
  running.follower =
      std::make_unique<Follower>(environment, running_setup_->client, name_space, spelling);
  tasks_.spawn(follow(&running));
}

std::map<std::string, Events::Running*> Events::all_running() {
  std::map<std::string, Running*> all;
  const MutexLock lock(mutex_);
  for (auto& [name, running] : running_) all.emplace(name, &running);
  return all;
}

Task<> Events::follow(Running* running) {
  co_await running->follower->run(running->stop.get_token());
  running->has_ended = true;
  ended_.notify();
}

std::optional<Described> Events::debug_info() const {
  if (positions_ == nullptr) return std::nullopt;
  DebugInfo info;
  const MutexLock lock(mutex_);
  for (const auto& [name, running] : running_) {
    const WallTime newest(std::chrono::microseconds(running.follower->newest_us()));
    info.followed.push_back(
        {.name_space = name, .last_event_timestamp = format_local_time(newest)});
  }
  return described(std::move(info));
}

}  // namespace
}  // namespace alloy::loki::source_kubernetes_events

namespace alloy {

extern constexpr ComponentType loki_source_kubernetes_events = {
    .name = "loki.source.kubernetes_events",
    .doc = "Turns the events of a Kubernetes cluster into log entries.",
    .arguments = &schema_of<loki::source_kubernetes_events::Arguments>,
    .create = create<loki::source_kubernetes_events::Events>,
};

}  // namespace alloy
