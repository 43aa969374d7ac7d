// loki.source.docker follows the logs of containers of a Docker engine.
#include <algorithm>
#include <map>

#include <fmt/format.h>

#include "base/backoff.h"
#include "base/mutex.h"
#include "base/system/private_storage.h"
#include "base/text.h"
#include "component/log_readers.h"
#include "components/loki/shared/container_room.h"
#include "components/loki/source/docker/container_tail.h"
#include "components/shared/outgoing/storage/stored_data.h"
#include "net/url.h"
#include "services/identity.h"
#include "signals/targets.h"

namespace alloy::loki::source_docker {
namespace {

struct Arguments {
  std::string host;
  TargetList targets;
  std::vector<LogsReceiverPointer> forward_to;
  std::map<std::string, std::string> labels;
  RelabelRulesPointer relabel_rules;
  // The block is always set; it is an optional only so that it is shown even with default values.
  std::optional<HttpClientArguments> client = HttpClientArguments();
  Duration refresh_interval = 1min;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        required<&T::host>("host", "Address of the engine, such as unix:///var/run/docker.sock."),
        required<&T::targets>(
            "targets",
            "Containers to read, each identified by the label __meta_docker_container_id."),
        required<&T::forward_to>("forward_to", "Components that receive the entries."),
        optional<&T::labels>("labels", "Labels to add to every entry."),
        optional<&T::relabel_rules>("relabel_rules",
                                    "Relabelling rules for the labels of each target."),
        block<&T::client>("http_client_config", "HTTP client for the engine."),
        optional<&T::refresh_interval>("refresh_interval",
                                       "Timeout for responses of the engine, except for logs."));
  }
  Result<> validate() {
    if (auto url = net::parse_url(host); !url)
      return std::unexpected(std::move(url).error().with_context(
          fmt::format("failed to parse Docker host {}", quote(host))));
    if (refresh_interval <= 0s)
      return fail(fmt::format("refresh_interval must be positive, got \"{}\"",
                              format_duration(refresh_interval)),
                  ErrorKind::invalid);
    return client->validate();
  }
};

// Among the stored labels of a target, this entry says where its lines went.
constexpr const char* route_entry = " route";
constexpr Duration save_interval = 1s;
constexpr Duration forget_interval = 10min;
constexpr std::string_view id_label = "__meta_docker_container_id";

// Grafana Alloy identifies label sets by 64 bits of FNV-1a. A container has a target for each port,
// and the one with the smallest value is used.
uint64_t fingerprint(const LabelSet& labels) {
  uint64_t hash = 14695981039346656037U;
  const auto add = [&](std::string_view text) {
    for (const char c : text) hash = (hash ^ static_cast<uint8_t>(c)) * 1099511628211U;
    hash = (hash ^ 0xffU) * 1099511628211U;
  };
  for (size_t i = 0; i < labels.size(); ++i) {
    add(labels[i].name);
    add(labels[i].value);
  }
  return hash;
}

// The labels of each container, by its id.
std::map<std::string, LabelSet> containers_of(const Arguments& arguments) {
  std::map<std::string, LabelSet> containers;
  for (const Target& target : arguments.targets) {
    const LabelSet labels(target.labels());
    std::string id(labels.get(id_label));
    if (id.empty()) continue;
    const auto [at, is_new] = containers.try_emplace(std::move(id), labels);
    if (!is_new && fingerprint(labels) < fingerprint(at->second)) at->second = labels;
  }
  for (auto& [id, labels] : containers) {
    LabelBuilder builder;
    builder.reset(labels.labels());
    for (const auto& [name, value] : arguments.labels) builder.put(name, value);
    labels = builder.build();
  }
  return containers;
}

struct TargetInfo {
  std::string id;
  std::string last_error;
  std::string labels;
  bool is_running = false;
  std::string read_offset;

  static constexpr auto schema() {
    using T = TargetInfo;
    return fields(required<&T::id>("id", "Id of the container."),
                  required<&T::last_error>("last_error", "Why the logs can't be read."),
                  required<&T::labels>("labels", "Labels of the target."),
                  required<&T::is_running>("is_running", "Whether the logs are being read."),
                  required<&T::read_offset>("read_offset", "Unix time of the last line."));
  }
};

struct DebugInfo {
  std::vector<TargetInfo> targets;

  static constexpr auto schema() {
    return fields(blocks<&DebugInfo::targets>("targets_info", "State of the containers."));
  }
};

class Docker final : public AwaitingComponentWith<Arguments> {
 public:
  explicit Docker(Options options);
  Task<Result<>> update(Arguments arguments) override;
  Task<> run(StopToken stop) override;
  std::optional<Described> debug_info() const override;

 private:
  struct Followed {
    explicit Followed(AnyExecutor strand) : tasks(strand, TaskGroup::Strands::shared) {}
    std::shared_ptr<ContainerTail> tail;
    std::shared_ptr<const Arguments> arguments;
    StopSource stop;
    bool is_over = false;  // The engine doesn't know the container.
    TaskGroup tasks;
  };

  Task<Result<>> open_places();
  Task<> reconcile();
  Task<> end(std::string id);
  void begin(const std::string& id, const LabelSet& labels);
  Task<> follow(Followed* followed);
  Task<> save_places(StopToken stop);
  Task<> save_new_targets(StopToken stop);
  Task<> forget_removed(StopToken stop);
  Task<> finish_ended(std::set<std::string> ids, StopToken stop);
  void note_route();
  void forget_target(const std::string& id);
  Result<> save();
  // Only the strand removes containers, so it may use the pointers without the lock.
  std::map<std::string, Followed*> all_followed() const;
  Followed* find_followed(const std::string& id) const;

  SeriesStore& store_;
  const std::shared_ptr<Forwarder> forwarder_;
  Counter& entries_;
  Counter& parsing_errors_;
  Counter& empty_lines_ = options().metrics.counter("loki_source_docker_empty_lines_total",
                                                    "Number of empty lines, which are skipped.");
  Counter& split_lines_ = options().metrics.counter(
      "loki_source_docker_split_lines_total",
      "Number of pieces that were passed on before their line had ended.");
  StreamRoom room_{options().services.find<MemoryBudget>(), clock()};
  ContainerRoom containers_{options(),
                            {.count_gap = [this] { count_gap(options().metrics, "memory"); },
                             .set_problem =
                                 [this](std::string problem) {
                                   problem.empty() ? report_healthy("")
                                                   : report_unhealthy(std::move(problem));
                                 }}};
  PositionsOwner owner_{options()};
  std::shared_ptr<Places> places_;
  // Stores the targets that are being read: a value for each id and name of a label.
  std::unique_ptr<PositionsFile> targets_;
  std::shared_ptr<const Arguments> arguments_;
  std::shared_ptr<DockerEngine> engine_;
  outgoing::PendingTargets pending_;
  Event changed_;
  Event has_new_target_;
  mutable Mutex mutex_;
  std::map<std::string, std::unique_ptr<Followed>> followed_ GUARDED_BY(mutex_);
};

Docker::Docker(Options options)
    : AwaitingComponentWith(std::move(options)),
      store_(this->options().services.get<SeriesStore>()),
      forwarder_(Forwarder::create(this->options())),
      entries_(this->options().metrics.counter(
          "loki_source_docker_target_entries_total",
          "Total number of successful entries sent to the Docker target", flow::in(flow::logs))),
      parsing_errors_(this->options().metrics.counter(
          "loki_source_docker_target_parsing_errors_total",
          "Total number of parsing errors while receiving Docker messages",
          flow::lost(flow::logs, "malformed"))) {}

Task<Result<>> Docker::open_places() {
  struct Opener {
    std::string folder;
    outgoing::StoredData* stored;
    Result<std::shared_ptr<Places>> operator()() const {
      TRY(make_private_folder(folder));
      return Places::open(folder, stored);
    }
  };
  CO_TRY(places_, co_await run_blocking(options().executor.blocking(),
                                        Opener{options().data_path,
                                               options().services.find<outgoing::StoredData>()}));
  CO_TRY(targets_, co_await run_blocking(options().executor.blocking(), [this] {
           return PositionsFile::open(options().data_path + "/targets.yml", nullptr);
         }));
  co_return Result<>();
}

Task<Result<>> Docker::update(Arguments arguments) {
  if (targets_ == nullptr) CO_TRY(co_await open_places());
  const auto* identity = options().services.find<Identity>();
  const bool is_other_engine = !engine_ || arguments.host != arguments_->host ||
                               arguments.client != arguments_->client ||
                               arguments.refresh_interval != arguments_->refresh_interval;
  if (is_other_engine) {
    auto engine = DockerEngine::create(
        arguments.host, *arguments.client, arguments.refresh_interval,
        identity ? identity->user_agent : std::string(), options().executor.any());
    if (!engine)
      co_return std::unexpected(
          std::move(engine).error().with_context("failed to create docker client"));
    engine_ = std::make_shared<DockerEngine>(*std::move(engine));
  }
  forwarder_->route().set_receivers(arguments.forward_to, &pending_);
  arguments_ = std::make_shared<const Arguments>(std::move(arguments));
  changed_.notify();
  co_return Result<>();
}

// Starts and stops tails so that exactly the containers in the arguments are followed.
Task<> Docker::reconcile() {
  const auto arguments = arguments_;
  const auto engine = engine_;
  const auto pending = std::exchange(pending_, nullptr);
  const auto wanted = containers_of(*arguments);
  std::vector<std::string> ending;
  for (const auto& [id, followed] : all_followed()) {
    const auto found = wanted.find(id);
    if (found == wanted.end() && !followed->is_over) {
      followed->tail->route().leave();
      if (!followed->tail->is_leaving())
        followed->tasks.spawn(ContainerTail::leave(followed->tail, followed->stop.get_token()));
      continue;
    }
    const Arguments& old = *followed->arguments;
    // discovery.relabel exports its rules anew with each change of its targets.
    const bool has_same_rules = old.relabel_rules && arguments->relabel_rules
                                    ? *old.relabel_rules == *arguments->relabel_rules
                                    : old.relabel_rules == arguments->relabel_rules;
    const bool is_same = found != wanted.end() && found->second == followed->tail->labels() &&
                         !followed->is_over && !followed->tail->is_leaving() &&
                         old.host == arguments->host && old.client == arguments->client &&
                         old.refresh_interval == arguments->refresh_interval && has_same_rules;
    if (!is_same) ending.push_back(id);
  }
  for (const std::string& id : ending) find_followed(id)->stop.request_stop();
  std::set<std::string> settled;  // Containers whose logs were read or counted as gaps.
  for (const std::string& id : ending) {
    const auto tail = find_followed(id)->tail;
    co_await end(id);
    if (!tail->has_rest()) settled.insert(id);
    forget_target(id);
  }
  containers_.begin(all_followed().size());
  for (const auto& [id, labels] : wanted) {
    if (find_followed(id) != nullptr || !containers_.admit(id)) continue;
    // For targets stored before the restart, finish_ended() counts the unread logs instead.
    const bool has_rest = !settled.contains(id) && targets_->all_of(id).empty();
    begin(id, labels);
    if (has_rest) find_followed(id)->tail->expect_rest();
  }
  containers_.end([this](const std::string& id) { return find_followed(id) != nullptr; });
}

Task<> Docker::end(std::string id) {
  Followed& followed = *find_followed(id);
  followed.stop.request_stop();
  co_await followed.tasks.join();
  const MutexLock lock(mutex_);
  followed_.erase(id);
}

void Docker::begin(const std::string& id, const LabelSet& labels) {
  forget_target(id);
  for (const Label& label : labels.labels())
    targets_->put({id, std::string(label.name)}, std::string(label.value));
  targets_->put({id, route_entry}, forwarder_->route().key());
  has_new_target_.notify();
  auto followed = std::make_unique<Followed>(options().strand);
  followed->arguments = arguments_;
  followed->tail = std::make_shared<ContainerTail>(
      Environment{.clock = clock(),
                  .store = store_,
                  .forwarder = forwarder_,
                  .places = places_,
                  .entries = entries_,
                  .parsing_errors = parsing_errors_,
                  .empty_lines = empty_lines_,
                  .split_lines = split_lines_,
                  .metrics = options().metrics,
                  .room = room_,
                  .memory = options().services.find<MemoryBudget>()},
      logger().with({{"component", "tailer"}, {"container", "docker/" + id}}), engine_, id, labels,
      arguments_->relabel_rules);
  followed->tasks.spawn(follow(followed.get()));
  const MutexLock lock(mutex_);
  followed_.emplace(id, std::move(followed));
}

Task<> Docker::follow(Followed* followed) {
  co_await ContainerTail::run(followed->tail, followed->stop.get_token());
  followed->is_over = true;
  if (!followed->stop.stop_requested()) forget_target(followed->tail->container_id());
  // The engine's response may be older than the targets.
  if (followed->arguments != arguments_) changed_.notify();
}

Task<> Docker::run(StopToken stop) {
  auto* const readers = options().services.find<LogReaders>();
  if (readers != nullptr) ++readers->docker_sources;
  std::vector<PositionsOwner::File> files = places_->files();
  const auto explain = [](const PositionKey& key) { return PositionsOwner::Entry{key.path, true}; };
  files.insert(files.begin(),
               {.positions = targets_.get(), .name = "targets.yml", .explain = explain});
  co_await owner_.inherit(std::move(files), stop);
  TaskGroup tasks(options().strand, TaskGroup::Strands::shared);
  tasks.spawn(Forwarder::run(forwarder_, stop));
  tasks.spawn(save_places(stop));
  tasks.spawn(save_new_targets(stop));
  tasks.spawn(forget_removed(stop));
  std::set<std::string> former;
  for (const auto& [key, value] : targets_->all()) former.insert(key.path);
  tasks.spawn(finish_ended(std::move(former), stop));
  while (!stop.stop_requested()) {
    co_await reconcile();
    co_await containers_.await_pass(&changed_, stop);
  }
  note_route();
  for (const auto& [id, followed] : all_followed()) followed->stop.request_stop();
  for (auto left = all_followed(); !left.empty(); left = all_followed())
    for (const auto& [id, followed] : left) co_await end(id);
  co_await tasks.join();
  (void)co_await run_blocking(options().executor.blocking(), [this] { return save(); });
  owner_.leave();
  if (readers != nullptr) --readers->docker_sources;
}

// A writer may get another tenant without an update of this component.
void Docker::note_route() {
  const std::string present = forwarder_->route().key();
  for (const auto& [id, followed] : all_followed())
    if (!followed->is_over)
      targets_->put({id, route_entry}, followed->tail->route().last_owner().value_or(present));
}

void Docker::forget_target(const std::string& id) {
  for (const auto& [key, value] : targets_->all_of(id)) targets_->remove(key);
}

// Discovery omits containers that ended while we were down, so their stored targets are used.
Task<> Docker::finish_ended(std::set<std::string> ids, StopToken stop) {
  for (const std::string& id : ids) {
    Result<JsonDocument> about = fail("the engine hasn't answered");
    for (Backoff backoff(1s, 1min); !about && about.error().kind() != ErrorKind::not_found;) {
      const auto engine = engine_;
      about = co_await engine->get(fmt::format("/containers/{}/json", id), stop);
      if (!about && about.error().kind() != ErrorKind::not_found)
        co_await clock().sleep(backoff.next(), stop);
      if (stop.stop_requested()) co_return;
    }
    if (!about) {
      count_gap(options().metrics, "removed");
      logger().warn("a container was removed during a stop, and its log may have had a rest",
                    {{"container", "docker/" + id}});
    }
    if (find_followed(id) != nullptr || (about && about->root()["State"]["Running"].boolean()))
      continue;
    const Positions stored = targets_->all_of(id);
    forget_target(id);
    if (stored.empty() || !about) continue;
    LabelBuilder labels;
    for (const auto& [key, value] : stored)
      if (key.labels != route_entry) labels.put(key.labels, value);
    const auto route = stored.find({id, route_entry});
    if (route != stored.end() && forwarder_->route().replaces(route->second)) {
      count_gap(options().metrics, "other_tenant");
      logger().warn("the rest of an ended container's log is left, since its destination is gone",
                    {{"container", "docker/" + id}});
      continue;
    }
    begin(id, labels.build());
    find_followed(id)->tail->expect_rest();
    changed_.notify();
  }
  // Stored targets of running containers are kept until discovery has had time to list them.
  constexpr Duration discovery_time = 15s;
  if (ids.empty() || co_await clock().sleep(discovery_time, stop) != Wake::elapsed) co_return;
  for (const std::string& id : ids)
    if (find_followed(id) == nullptr) forget_target(id);
}

std::map<std::string, Docker::Followed*> Docker::all_followed() const {
  std::map<std::string, Followed*> all;
  const MutexLock lock(mutex_);
  for (const auto& [id, followed] : followed_) all.emplace(id, followed.get());
  return all;
}

Docker::Followed* Docker::find_followed(const std::string& id) const {
  const MutexLock lock(mutex_);
  const auto found = followed_.find(id);
  return found == followed_.end() ? nullptr : found->second.get();
}

Result<> Docker::save() {
  TRY(places_->save());
  return targets_->save();
}

Task<> Docker::save_places(StopToken stop) {
  while (co_await clock().sleep(save_interval, stop) == Wake::elapsed) {
    note_route();
    const auto saved =
        co_await run_blocking(options().executor.blocking(), [this] { return save(); });
    if (!saved) logger().error("error writing positions file", {{"error", saved.error()}});
  }
}

// Saves new targets at once: after a kill, nothing else would name a container that has ended.
// Failures are reported by save_places().
Task<> Docker::save_new_targets(StopToken stop) {
  while (co_await has_new_target_.wait(stop) != Wake::stopped)
    (void)co_await run_blocking(options().executor.blocking(), [this] { return targets_->save(); });
}

// A container that is no longer a target may be started again with its old logs. So a position is
// only forgotten once the engine no longer knows its container.
Task<> Docker::forget_removed(StopToken stop) {
  while (co_await clock().sleep(forget_interval, stop) == Wake::elapsed) {
    const auto engine = engine_;
    for (const std::string& id : places_->containers()) {
      if (find_followed(id) != nullptr) continue;
      const auto about = co_await engine->get(fmt::format("/containers/{}/json", id), stop);
      if (stop.stop_requested()) co_return;
      if (!about && about.error().kind() == ErrorKind::not_found && find_followed(id) == nullptr)
        places_->forget(id);
    }
  }
}

std::optional<Described> Docker::debug_info() const {
  DebugInfo info;
  const MutexLock lock(mutex_);
  for (const auto& [id, followed] : followed_) {
    ContainerTail::Status status = followed->tail->status();
    info.targets.push_back({.id = id,
                            .last_error = std::move(status.last_error),
                            .labels = followed->tail->labels().describe(),
                            .is_running = status.is_running,
                            .read_offset = std::move(status.position)});
  }
  return described(std::move(info));
}

}  // namespace
}  // namespace alloy::loki::source_docker

namespace alloy {

extern constexpr ComponentType loki_source_docker = {
    .name = "loki.source.docker",
    .doc = "Follows the logs of Docker containers.",
    .stability = Stability::generally_available,
    .arguments = &schema_of<loki::source_docker::Arguments>,
    .create = create<loki::source_docker::Docker>,
};

}  // namespace alloy
