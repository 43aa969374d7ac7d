#include "components/loki/shared/pod_tail/pod_tailers.h"

#include <charconv>

#include "base/backoff.h"
#include "base/linux/file_info.h"
#include "components/shared/kubernetes/api/informer.h"
#include "services/http/component_json.h"
#include "text/json_document.h"

namespace alloy::loki {
namespace {

constexpr Duration version_timeout = 30s;
constexpr Duration version_retry = 30s;
// A container that is missing for less time continues where it was: discovery may have begun anew,
// or a resource may be wrong for a moment.
constexpr Duration gone_timeout = 1h;
constexpr Duration gone_interval = 10min;
// After a restart, discovery usually lists the previously read containers within this time.
constexpr Duration discovery_wait = 3s;
constexpr Duration look_timeout = 30s;
// Targets that come later than this after the first one weren't missed because of a stop.
constexpr Duration first_targets_wait = 1min;
// A position entry whose path has this prefix records that the log is being read, and for which
// destinations.
constexpr std::string_view open_prefix = "cursor-open:";

PositionKey open_key(const PositionKey& key) {
  return {std::string(open_prefix) + key.path, key.labels};
}

std::vector<PodTarget> find_open(const PositionsFile& positions) {
  std::vector<PodTarget> open;
  for (const auto& [key, value] : positions.all()) {
    if (!key.path.starts_with(open_prefix)) continue;
    if (auto target = pod_target_of({key.path.substr(open_prefix.size()), key.labels}))
      open.push_back(*std::move(target));
  }
  return open;
}

// Returns the paths of this container in other pods that have had the name of its pod.
std::set<std::string> find_namesakes(const PositionsFile& positions, const PodTarget& target) {
  const std::string own = target.position_key().path;
  const std::string prefix = own.substr(0, own.size() - target.uid.size());
  std::set<std::string> paths;
  for (const auto& [key, value] : positions.all()) {
    std::string_view path = key.path;
    if (path.starts_with(open_prefix)) path.remove_prefix(open_prefix.size());
    if (path.starts_with(prefix) && path != own) paths.emplace(path);
  }
  return paths;
}

}  // namespace

struct PodTailers::Running {
  std::unique_ptr<PodTailer> tailer;
  StopSource stop;
  std::atomic<bool> has_ended = false;
  std::atomic<bool> is_leaving = false;
};

std::map<std::string, std::string> as_map(const LabelSet& labels) {
  std::map<std::string, std::string> map;
  for (const Label& label : labels.labels()) map.emplace(label.name, label.value);
  return map;
}

bool misses_rotation(std::string_view git_version) {
  if (git_version.starts_with('v')) git_version.remove_prefix(1);
  int major = 0;
  int minor = 0;
  const char* end = git_version.data() + git_version.size();
  const auto first = std::from_chars(git_version.data(), end, major);
  if (first.ec != std::errc() || first.ptr == end || *first.ptr != '.') return false;
  if (std::from_chars(first.ptr + 1, end, minor).ec != std::errc()) return false;
  return major < 1 || (major == 1 && minor < 29);
}

PodTailers::PodTailers(const Options& options, std::shared_ptr<Forwarder> forwarder,
                       std::string metric)
    : executor_(options.executor),
      strand_(options.strand),
      health_(options.host),
      environment_{.store = options.services.get<SeriesStore>(),
                   .forwarder = std::move(forwarder),
                   .positions = nullptr,
                   .clock = options.clock,
                   .logger = options.logger,
                   .dropped_lines = options.metrics.counter(
                       std::move(metric), "Total number of lines that were left out.",
                       flow::lost(flow::logs), {{"reason", "out_of_order"}}),
                   .health = health_,
                   .room = std::make_unique<StreamRoom>(options.services.find<MemoryBudget>(),
                                                        options.clock, size_t{256} << 10),
                   .gaps = [&metrics = options.metrics](std::string reason) -> Counter& {
                     return metrics.counter("loki_source_kubernetes_log_gaps_total",
                                            "Number of places where a log may lack lines.",
                                            {{"reason", std::move(reason)}});
                   },
                   .unseen_starts = [&metrics = options.metrics]() -> Counter& {
                     return metrics.counter(
                         "loki_source_kubernetes_unseen_starts_total",
                         "Number of log files that follow either silence or an unread file.");
                   },
                   .has_namesake = std::bind_front(&PodTailers::has_namesake, this),
                   .take_over = std::bind_front(&PodTailers::take_over, this)},
      room_(options, {.count_gap = [this] { environment_.gaps("memory").add(); },
                      .set_problem = std::bind_front(&kubernetes::ApiHealth::set_own, &health_)}),
      tasks_(options.executor.any()),
      positions_path_(options.data_path + "/positions.yml") {}

PodTailers::~PodTailers() = default;

void PodTailers::set_positions(std::shared_ptr<PositionsFile> positions) {
  environment_.positions = std::move(positions);
}

std::vector<PositionsOwner::File> PodTailers::files() const {
  const auto explain = [](const PositionKey& key) {
    const std::string_view path = key.path;
    if (path.starts_with(open_prefix))
      return PositionsOwner::Entry{path.substr(open_prefix.size()), true};
    return PositionsOwner::Entry{path.substr(is_exact(key) ? exact_key({}).path.size() : 0)};
  };
  return {{.positions = environment_.positions.get(), .explain = explain}};
}

void PodTailers::update(std::shared_ptr<kubernetes::ApiClient> client, bool tail_from_end) {
  if (client != settings_.client) settings_ = {.client = std::move(client)};
  settings_.tail_from_end = tail_from_end;
  changed_.notify();
}

void PodTailers::update(WantedPods wanted) {
  if (!wanted.pending) wanted.pending = wanted_.pending;
  wanted_ = std::move(wanted);
  changed_.notify();
}

Task<> PodTailers::run(StopToken stop) {
  // Each new target touches the positions file. 1 s is taken off, as pod creation times are
  // floored.
  const auto saved =
      co_await run_blocking(executor_.blocking(), [this] { return inspect(positions_path_); });
  if (saved) stopped_ns_ = saved->modified_ns - Duration(1s).count();
  TaskGroup saving(strand_, TaskGroup::Strands::shared);
  saving.spawn(keep_saving(environment_.positions, executor_, environment_.clock,
                           environment_.logger, stop));
  saving.spawn(look_again(stop));
  if (auto former = find_open(*environment_.positions); !former.empty())
    saving.spawn(finish_ended(std::move(former), stop));
  while (co_await room_.await_pass(&changed_, stop)) co_await reconcile(stop);
  note_route();
  for (const auto& [key, running] : all_running()) running->stop.request_stop();
  asking_.request_stop();
  co_await saving.join();
  co_await tasks_.join();
  co_await save_at_last(environment_.positions, executor_);
}

Task<> PodTailers::reconcile(StopToken stop) {
  if (settings_.client == nullptr) co_return;
  const bool restarts_all = std::exchange(running_client_, settings_.client) != settings_.client;
  if (restarts_all) {
    asking_.request_stop();
    asking_ = StopSource();
    tasks_.spawn(learn_version(settings_, asking_.get_token()));
  }
  const WantedPods wanted = wanted_;
  // The copy in `wanted` keeps the targets pending until readers are updated.
  wanted_.pending.reset();
  std::map<Key, const PodTarget*> by_key;
  for (const PodTarget& target : wanted.own) by_key.emplace(target.position_key(), &target);

  co_await end_unwanted(by_key, wanted.elsewhere, restarts_all);
  if (stop.stop_requested()) co_return;
  // Readers start before old positions are dropped, since relabelled targets continue from those.
  const auto kept = all_running();
  room_.begin(kept.size());
  for (const auto& [key, target] : by_key) {
    if (kept.contains(key)) continue;
    if (const auto since = room_.admit(key.path)) start(*target, *since, stop);
  }
  room_.end(std::bind_front(&PodTailers::is_read, this));
  forget_gone(by_key, wanted.elsewhere);
  note_route();
}

// A writer may get another tenant without an update of this component.
void PodTailers::note_route() {
  const std::string present = environment_.forwarder->route().key();
  for (const auto& [key, running] : all_running())
    if (environment_.positions->get(open_key(key)))
      environment_.positions->put(open_key(key),
                                  running->tailer->route().last_owner().value_or(present));
}

// Forgets positions that nobody has wanted for long, or that others have continued from.
void PodTailers::forget_gone(const std::map<Key, const PodTarget*>& wanted,
                             const std::set<std::string>& elsewhere) {
  // Before the API server has answered, containers only seem to be gone.
  has_known_any_ |= !wanted.empty() || !elsewhere.empty();
  if (!has_known_any_) return;
  std::set<std::string_view> paths;
  for (const auto& [key, target] : wanted) paths.insert(key.path);
  const SteadyTime now = environment_.clock.steady();
  std::map<Key, SteadyTime> gone;
  for (const auto& [key, position] : environment_.positions->all()) {
    if (is_exact(key) || key.path.starts_with(open_prefix) || wanted.contains(key)) continue;
    if (elsewhere.contains(key.path)) {
      // Restarts whose logs another node reads must not count as missed when the container returns
      // here.
      const auto stored = find_position(*environment_.positions, key);
      if (wanted_.has_peers && stored && stored->progress)
        store_position(*environment_.positions, key, {stored->position});
      continue;
    }
    const auto known = gone_.find(key);
    const SteadyTime since = known != gone_.end() ? known->second : now;
    // A reader with other labels takes the path's position over, unless it still waits for memory.
    if (paths.contains(key.path) ? is_read(key.path) : now - since >= gone_timeout) {
      forget(key);
    } else {
      gone.emplace(key, since);
    }
  }
  gone_ = std::move(gone);
}

// Wakes up periodically, since entries of removed containers expire even if nothing changes.
Task<> PodTailers::look_again(StopToken stop) {
  while (co_await environment_.clock.sleep(gone_interval, stop) == Wake::elapsed) changed_.notify();
}

// Stops the tailers whose containers get another reader, and waits for them, because two readers
// must never write the same position. `paths` are the positions that other nodes read.
Task<> PodTailers::end_unwanted(std::map<Key, const PodTarget*> wanted, std::set<std::string> paths,
                                bool restarts_all) {
  for (const auto& [key, target] : wanted) paths.insert(key.path);
  std::vector<Key> ending;
  const auto all = all_running();
  for (const auto& [key, running] : all) {
    if (!restarts_all && wanted.contains(key) && !running->is_leaving) continue;
    if (!restarts_all && !paths.contains(key.path) && !running->has_ended) {
      if (!running->is_leaving.exchange(true)) running->tailer->leave();
      continue;
    }
    running->stop.request_stop();
    ending.push_back(key);
  }
  for (const Key& key : ending) {
    while (!all.at(key)->has_ended) co_await ended_.wait({});
    const MutexLock lock(mutex_);
    running_.erase(key);
  }
}

void PodTailers::start(const PodTarget& target, SteadyTime wanted_since, StopToken stop) {
  auto running = std::make_unique<Running>();
  running->tailer = std::make_unique<PodTailer>(environment_, settings_, target, wanted_since,
                                                take_unread_since(target, wanted_since));
  if (stop.stop_requested()) return;
  environment_.positions->put(open_key(target.position_key()),
                              environment_.forwarder->route().key());
  const MutexLock lock(mutex_);
  auto& place = running_[target.position_key()];
  place = std::move(running);
  tasks_.spawn(follow(place.get(), std::move(stop)));
}

// Returns since when a container's log is unread, only once per container. In a cluster it returns
// nothing, since other nodes may have read the log.
std::optional<int64_t> PodTailers::take_unread_since(const PodTarget& target,
                                                     SteadyTime wanted_since) {
  if (!first_target_at_) first_target_at_ = wanted_since;
  if (wanted_.has_peers || settings_.tail_from_end) stopped_ns_.reset();
  if (wanted_since - *first_target_at_ > first_targets_wait) return std::nullopt;
  return stopped_ns_ && first_paths_.insert(target.position_key().path).second ? stopped_ns_
                                                                               : std::nullopt;
}

bool PodTailers::has_namesake(const PodTarget& target) const {
  return !find_namesakes(*environment_.positions, target).empty();
}

// Returns how far a static pod's container, which has existed since `since_ns`, was read under
// other uids. The kubelet never runs two static pods of one name, so later lines were this one's.
Task<std::optional<StoredPosition>> PodTailers::take_over(PodTarget target, int64_t since_ns,
                                                          StopToken stop) {
  // Readers under former uids are stopped, since their requests outlive the mirror pod.
  for (std::vector<StopSource> readers;
       !(readers = find_former_readers(target, since_ns)).empty();) {
    for (StopSource& reader : readers) reader.request_stop();
    if (co_await environment_.clock.sleep(10ms, stop) != Wake::elapsed) co_return std::nullopt;
  }
  PositionsFile& positions = *environment_.positions;
  std::optional<StoredPosition> furthest;
  for (const std::string& path : find_namesakes(positions, target)) {
    const Key key{path, target.position_key().labels};
    const auto stored = find_position(positions, key);
    if (!stored || stored->position.last_ns < since_ns) continue;
    if (!furthest || stored->position.last_ns > furthest->position.last_ns) furthest = stored;
    if (!is_running(key)) positions.remove(open_key(key));
  }
  co_return furthest;
}

std::vector<StopSource> PodTailers::find_former_readers(const PodTarget& target,
                                                        int64_t since_ns) const {
  std::vector<StopSource> readers;
  const MutexLock lock(mutex_);
  for (const auto& [key, running] : running_) {
    const PodTarget& other = running->tailer->target();
    if (!running->is_leaving || running->has_ended || other.uid == target.uid ||
        other.id() != target.id())
      continue;
    const auto stored = find_position(*environment_.positions, key);
    if (stored ? stored->position.last_ns >= since_ns
               : running->tailer->run_started_ns() >= since_ns)
      readers.push_back(running->stop);
  }
  return readers;
}

std::map<PodTailers::Key, PodTailers::Running*> PodTailers::all_running() const {
  std::map<Key, Running*> all;
  const MutexLock lock(mutex_);
  for (const auto& [key, running] : running_) all.emplace(key, running.get());
  return all;
}

void PodTailers::forget(const Key& key) {
  environment_.logger.info("removing entry from positions file",
                           {{"path", key.path}, {"labels", key.labels}});
  environment_.positions->remove(key);
  environment_.positions->remove(exact_key(key));
  environment_.positions->remove(open_key(key));
}

// Discovery may never report a container that ended during downtime, so its last target is used.
Task<> PodTailers::finish_ended(std::vector<PodTarget> former, StopToken stop) {
  for (Backoff backoff(discovery_wait, 1min); !former.empty();) {
    if (co_await environment_.clock.sleep(backoff.next(), stop) != Wake::elapsed) break;
    for (PodTarget& target : std::exchange(former, {}))
      if (!co_await try_to_finish(target, stop)) former.push_back(std::move(target));
  }
}

// Returns false if the server hasn't said what has become of the container.
Task<bool> PodTailers::try_to_finish(PodTarget target, StopToken stop) {
  const Key key = target.position_key();
  const auto client = settings_.client;
  Result<std::string> pod;
  if (!is_read(key.path))
    pod = co_await client->get(kubernetes::core_path(target.name_space, "pods", target.pod),
                               look_timeout, stop);
  if (stop.stop_requested()) co_return false;
  if (is_running(key) || !environment_.positions->get(open_key(key))) co_return true;
  if (!pod && pod.error().kind() != ErrorKind::not_found) co_return false;
  const std::string route = environment_.positions->get(open_key(key)).value_or("");
  environment_.positions->remove(open_key(key));
  if (is_read(key.path)) co_return true;
  if (!pod || is_another_pod(*pod, target.uid)) {
    environment_.gaps("removed").add();
    environment_.logger.warn("a pod was removed during a stop, and its log may have had a rest",
                             {{"target", target.id()}});
  } else if (!read_container_runs(*pod, target.container).value_or(ContainerRuns{}).has_stopped) {
    co_return true;
  } else if (environment_.forwarder->route().replaces(route)) {
    environment_.gaps("other_tenant").add();
    environment_.logger.warn(
        "the rest of an ended container's log is left, since its destination is gone",
        {{"target", target.id()}});
  } else {
    start(target, environment_.clock.steady(), stop);
    changed_.notify();  // The next reconciliation asks this unwanted tailer to finish.
  }
  co_return true;
}

bool PodTailers::is_running(const Key& key) const {
  const MutexLock lock(mutex_);
  return running_.contains(key);
}

// Tells whether this node or another one reads the container, with any labels.
bool PodTailers::is_read(const std::string& path) const {
  const MutexLock lock(mutex_);
  const auto next = running_.lower_bound({path, ""});
  return (next != running_.end() && next->first.path == path) || wanted_.elsewhere.contains(path);
}

Task<> PodTailers::follow(Running* running, StopToken stop) {
  co_await running->tailer->run(running->stop.get_token());
  if (!stop.stop_requested())
    environment_.positions->remove(open_key(running->tailer->target().position_key()));
  const bool frees_place = running->is_leaving && room_.is_short();
  running->has_ended = true;
  ended_.notify();
  if (frees_place) changed_.notify();
}

// Fetches the server's version once it has served a log. Only old versions need special care.
Task<> PodTailers::learn_version(PodTailSettings settings, StopToken stop) {
  co_await settings.opened->wait(stop);
  while (!stop.stop_requested()) {
    const auto body = co_await settings.client->get("/version", version_timeout, stop);
    if (body) {
      if (const auto document = JsonDocument::parse(*body))
        *settings.misses_rotation = misses_rotation(document->root()["gitVersion"].text());
      co_return;
    }
    co_await environment_.clock.sleep(version_retry, stop);
  }
}

void PodTailers::add_costs(const ClusterView& view, uint64_t (*key_of)(const Target&),
                           std::vector<cluster::TargetCost>& costs) const {
  const MutexLock lock(mutex_);
  for (const auto& [key, running] : running_) {
    if (running->has_ended || running->is_leaving) continue;
    const PodTarget& target = running->tailer->target();
    const std::optional<uint64_t> load = running->tailer->load();
    costs.push_back({.key = key_of(target.discovered),
                     .zone = std::string(view.zone_of(target.discovered)),
                     .name = target.id(),
                     .load = load.value_or(0),
                     .is_pending = !load});
  }
}

std::vector<PodTargetInfo> PodTailers::infos() const {
  std::vector<PodTargetInfo> infos;
  const MutexLock lock(mutex_);
  for (const auto& [key, running] : running_) {
    if (running->is_leaving) continue;
    const PodTailer::Status status = running->tailer->status();
    const PodTarget& target = running->tailer->target();
    infos.push_back({.labels = as_map(target.labels),
                     .discovery_labels = as_map(target.discovered),
                     .last_error = status.last_error,
                     .update_time = format_local_time(status.last_entry)});
  }
  return infos;
}

}  // namespace alloy::loki
