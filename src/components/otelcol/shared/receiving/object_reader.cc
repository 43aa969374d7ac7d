#include "components/otelcol/shared/receiving/object_reader.h"

#include <algorithm>
#include <set>

#include "base/backoff.h"
#include "base/system/private_storage.h"
#include "components/shared/outgoing/storage/stored_data.h"
#include "components/shared/positions.h"

namespace alloy::otelcol {
namespace {

using kubernetes::ApiResource;
using kubernetes::ObjectFeed;

// After a crash, the changes of this much time are sent again.
constexpr Duration position_save_interval = 1s;
// The previous leader may have died this long before its lease is taken over.
constexpr Duration leader_overlap = 1min;

std::set<std::string> namespaces_of(const WantedObjects& wanted) {
  const std::set<std::string> names(wanted.namespaces.begin(), wanted.namespaces.end());
  return names.empty() || names.contains("") ? std::set<std::string>{""} : names;
}

// Watches that differ in their objects or their starting point store separate positions.
PositionKey position_key(const WantedObjects& wanted, std::string_view name_space) {
  return {fmt::format("cursor-{}/{}/{}", wanted.group, wanted.plural, name_space),
          fmt::format("labels={};fields={};version={};all={}", wanted.selectors.label,
                      wanted.selectors.field, wanted.version, wanted.lists_all)};
}

// A reader lives for one term in which this process is the leader.
class ObjectReader {
 public:
  ObjectReader(const Options& options, PositionsOwner& owner,
               const ObjectReaderArguments& arguments, std::span<const WantedObjects> wanted)
      : options_(options), owner_(owner), arguments_(arguments), wanted_(wanted) {}

  Task<> run(StopToken stop);

 private:
  Task<Result<>> prepare();
  Result<> open_positions();
  std::set<PositionKey> wanted_keys() const;
  Task<> start_feeds(StopToken stop);
  Task<Result<std::optional<ApiResource>>> find(const WantedObjects* wanted,
                                                kubernetes::ResourceFinder* finder, StopToken stop);
  void report_missing(const WantedObjects& wanted, bool is_first_search);
  Task<> feed(const WantedObjects* wanted, ApiResource resource, std::string name_space,
              std::optional<WallTime> changed_since, StopToken stop);
  Task<> keep_saving(StopToken stop);
  Task<> save();

  const Options& options_;
  PositionsOwner& owner_;
  const ObjectReaderArguments& arguments_;
  const std::span<const WantedObjects> wanted_;  // read_objects() owns the elements.
  const WallTime began_ = options_.clock.wall();
  kubernetes::ApiHealth health_{options_.host};
  TaskGroup tasks_{options_.strand, TaskGroup::Strands::shared};
  std::shared_ptr<kubernetes::ApiClient> client_;
  std::string folder_;
  std::unique_ptr<PositionsFile> positions_;
  Event has_moved_;
};

Task<> ObjectReader::run(StopToken stop) {
  Backoff backoff(1s, 30s);
  for (auto prepared = co_await prepare(); !prepared; prepared = co_await prepare()) {
    options_.logger.error("objects can't be read", {{"err", prepared.error()}});
    health_.set_own(prepared.error().message());
    if (co_await options_.clock.sleep(backoff.next(), stop) == Wake::stopped) co_return;
  }
  health_.set_own("");
  const std::string_view type = std::string_view(options_.id).substr(0, options_.id.rfind('.') + 1);
  owner_.set_folder(folder_, fmt::format("receiver_{}", type));
  std::vector<PositionsOwner::File> files(1);
  files[0] = {.positions = positions_.get(), .wanted = wanted_keys()};
  co_await owner_.inherit(std::move(files), stop);
  if (stop.stop_requested()) co_return;
  tasks_.spawn(keep_saving(stop));
  co_await start_feeds(stop);
  co_await tasks_.join();
  co_await save();
}

Task<Result<>> ObjectReader::prepare() {
  CO_TRY(client_, arguments_.api.connect(options_));
  co_return co_await run_blocking(options_.executor.blocking(),
                                  [this] { return open_positions(); });
}

// The file is reread on becoming leader, since another leader may have shared the volume.
Result<> ObjectReader::open_positions() {
  folder_ = arguments_.storage
                ? arguments_.storage->claim_folder("receiver_" + options_.id, options_)
                : options_.data_path;
  TRY(positions_, PositionsFile::open(folder_ + "/positions.yml",
                                      options_.services.find<outgoing::StoredData>()));
  const std::set<PositionKey> keys = wanted_keys();
  for (const auto& [key, position] : positions_->all())
    if (!keys.contains(key)) positions_->remove(key);
  return {};
}

std::set<PositionKey> ObjectReader::wanted_keys() const {
  std::set<PositionKey> keys;
  for (const WantedObjects& wanted : wanted_)
    for (const std::string& name_space : namespaces_of(wanted))
      if (!wanted.pull_interval) keys.insert(position_key(wanted, name_space));
  return keys;
}

// Searches until all kinds exist, since custom resources may be installed later than this program.
Task<> ObjectReader::start_feeds(StopToken stop) {
  std::vector<const WantedObjects*> missing;
  for (const WantedObjects& wanted : wanted_) missing.push_back(&wanted);
  std::optional<WallTime> changed_since;
  if (arguments_.leadership != nullptr) changed_since = began_ - leader_overlap;
  std::set<const WantedObjects*> reported;
  for (Backoff backoff(1s, 1min); !missing.empty();) {
    kubernetes::ResourceFinder finder(client_);
    for (const WantedObjects* wanted : std::exchange(missing, {})) {
      const auto resource = co_await find(wanted, &finder, stop);
      if (stop.stop_requested()) co_return;
      if (!resource || !*resource) {
        missing.push_back(wanted);
        if (resource) report_missing(*wanted, reported.insert(wanted).second);
        continue;
      }
      for (const std::string& name_space : namespaces_of(*wanted)) {
        tasks_.spawn(feed(wanted, **resource, name_space, changed_since, stop));
        if (!(*resource)->is_namespaced) break;
      }
    }
    // A receiver without anything to read isn't healthy, whatever the error mode is.
    const bool is_idle = missing.size() == wanted_.size() && reported.size() == wanted_.size();
    health_.set_own(is_idle ? "resource not found: " + missing.front()->plural : "");
    if (missing.empty() || co_await options_.clock.sleep(backoff.next(), stop) == Wake::stopped)
      break;
    changed_since = changed_since.value_or(began_);
  }
}

Task<Result<std::optional<ApiResource>>> ObjectReader::find(const WantedObjects* wanted,
                                                            kubernetes::ResourceFinder* finder,
                                                            StopToken stop) {
  if (wanted->resource) co_return wanted->resource;
  auto found = co_await finder->find(wanted->plural, wanted->group, stop);
  if (stop.stop_requested()) co_return found;
  if (!found) {
    options_.logger.warn("failed to ask for a kind of object",
                         {{"resource", wanted->plural}, {"err", found.error()}});
    health_.fail(wanted, found.error().message());
    co_return found;
  }
  if (*found || wanted->if_missing != MissingKind::propagate) health_.recover(wanted);
  if (*found && !wanted->group.empty() && (*found)->group() != wanted->group) {
    options_.logger.warn(
        "the group lacks the kind of object, so that of another group is read",
        {{"resource", wanted->plural}, {"group", wanted->group}, {"read", (*found)->api_version}});
  }
  co_return found;
}

void ObjectReader::report_missing(const WantedObjects& wanted, bool is_first_search) {
  const std::string problem = "resource not found: " + wanted.plural;
  if (wanted.if_missing == MissingKind::propagate) health_.fail(&wanted, problem);
  if (!is_first_search) return;
  if (wanted.if_missing == MissingKind::propagate) options_.logger.error(problem);
  if (wanted.if_missing == MissingKind::ignore) options_.logger.info(problem);
}

Task<> ObjectReader::feed(const WantedObjects* wanted, ApiResource resource, std::string name_space,
                          std::optional<WallTime> changed_since, StopToken stop) {
  ObjectFeed objects({.client = client_,
                      .resource = resource,
                      .name_space = name_space,
                      .selectors = wanted->selectors,
                      .clock = options_.clock,
                      .logger = options_.logger,
                      .health = health_,
                      .take = std::bind_front(wanted->take, &resource)});
  if (wanted->pull_interval) {
    if (co_await options_.clock.sleep(wanted->initial_delay, stop) == Wake::elapsed)
      co_await objects.pull(*wanted->pull_interval, wanted->version, stop);
    co_return;
  }
  const PositionKey key = position_key(*wanted, name_space);
  const ObjectFeed::Beginning beginning = {.position = positions_->get(key).value_or(""),
                                           // To the server, version 0 means "any".
                                           .version = wanted->version == "0" ? "" : wanted->version,
                                           .lists_all = wanted->lists_all,
                                           .changed_since = changed_since};
  const auto note_position = [this, &key](const std::string& position) {
    positions_->put(key, position);
    has_moved_.notify();
  };
  co_await objects.watch(beginning, note_position, stop);
}

Task<> ObjectReader::keep_saving(StopToken stop) {
  while (co_await has_moved_.wait(stop) == Wake::notified) {
    co_await save();
    co_await options_.clock.sleep(position_save_interval, stop);
  }
}

Task<> ObjectReader::save() {
  const auto saved = co_await run_blocking(options_.executor.blocking(), [this]() -> Result<> {
    if (!positions_->all().empty()) TRY(make_private_folder(folder_));
    return positions_->save();
  });
  if (saved) co_return health_.recover(&positions_);
  options_.logger.error("the positions can't be saved", {{"err", saved.error()}});
  health_.fail(&positions_, "the positions can't be saved: " + saved.error().message());
  has_moved_.notify();
}

Task<> read_for_a_term(const Options* options, PositionsOwner* owner,
                       const ObjectReaderArguments* arguments,
                       std::span<const WantedObjects> wanted, StopToken term) {
  ObjectReader reader(*options, *owner, *arguments, wanted);
  co_await reader.run(std::move(term));
}

}  // namespace

Task<> read_objects(const Options* options, PositionsOwner* owner, ObjectReaderArguments arguments,
                    std::vector<WantedObjects> wanted, StopToken stop) {
  const auto read = [&](StopToken term) {
    return read_for_a_term(options, owner, &arguments, wanted, std::move(term));
  };
  co_await run_while_leader(arguments.leadership, options, read, std::move(stop));
  owner->leave();
}

}  // namespace alloy::otelcol
