#include "app/storage/unowned_folders.h"

#include <filesystem>
#include <fstream>

#include "app/storage/component_folders.h"
#include "components/shared/outgoing/storage/queue_place.h"
#include "components/shared/outgoing/storage/refused_reserve.h"

namespace alloy::app {
namespace {

constexpr Duration look_interval = 1min;
// A module that is being loaded, or fetched from a server, has folders before it has components.
constexpr Duration owner_may_come = 50s;
// A renamed component takes over its backlog when it begins to run, which is soon after the load.
constexpr Duration settling_time_max = 5s;

// A crash record is kept for a day after its request is gone, since a source may still have a copy.
void expire_crash_notes(const std::string& folder) {
  const auto oldest = std::chrono::file_clock::now() - 24h;
  std::error_code problem;
  for (std::filesystem::directory_iterator note(folder, problem), end; !problem && note != end;
       note.increment(problem)) {
    if (note->last_write_time(problem) < oldest) std::filesystem::remove(*note, problem);
  }
  std::filesystem::remove(folder, problem);
}

}  // namespace

UnownedFolders::UnownedFolders(Options options)
    : options_(std::move(options)), started_(options_.clock.steady()) {
  // The series only exists while something waits, so a healthy program has Grafana Alloy's metrics.
  options_.metrics.collector([waiting = waiting_items_](MetricFamilies& out) {
    if (*waiting == 0) return;
    const std::string name = "alloy_storage_unowned_items";
    out[name] = {.name = name,
                 .help = "Items that wait in the folders of components that no longer exist.",
                 .samples = {{.name = name, .value = static_cast<double>(*waiting)}}};
  });
}

Task<> UnownedFolders::run(AnyExecutor blocking, StopToken stop) {
  // Queues hand backlogs over for a few seconds after a load.
  SteadyTime next_look{};
  uint64_t orphans = 0;
  for (Wake wake = Wake::notified; wake != Wake::stopped;
       wake = co_await loaded_.wait(stop, settling_time_max)) {
    const uint64_t former_orphans = std::exchange(orphans, options_.stored.orphans());
    if (wake == Wake::elapsed && orphans == former_orphans && options_.clock.steady() < next_look)
      continue;
    next_look =
        options_.clock.steady() + (wake == Wake::notified ? Duration::zero() : look_interval);
    const SteadyTime deadline = options_.clock.steady() + settling_time_max;
    while (!options_.stored.is_settled() && options_.clock.steady() < deadline)
      if (co_await options_.clock.sleep(20ms, stop) == Wake::stopped) co_return;
    co_await run_blocking(blocking, [this] { look(); });
  }
}

void UnownedFolders::look() {
  const bool remote_may_come = options_.clock.steady() - started_ < owner_may_come;
  const std::string refused_prefix = std::string(outgoing::refused_folder) + "/";
  std::map<std::string, Unowned> found;
  uint64_t waiting_items = 0;
  const std::vector<std::string> folders = find_component_folders(options_.storage_path);
  if (!folders.empty()) outgoing::fill_refused_reserve(options_.storage_path);
  for (const std::string& folder : folders) {
    if (folder.starts_with(refused_prefix)) {
      options_.stored.refused().expire(folder.substr(refused_prefix.size()));
      continue;
    }
    if (options_.has_component(folder)) {
      std::error_code ignored;
      std::filesystem::remove(std::filesystem::path(path_of(folder)) / unowned_mark, ignored);
      continue;
    }
    if (remote_may_come && folder.starts_with("remotecfg/")) continue;
    const auto known = unowned_.find(folder);
    const bool is_same =
        known != unowned_.end() && known->second.stamp == folder_stamp(path_of(folder));
    Unowned unowned = is_same ? known->second : report(folder);
    if (unowned.is_empty && options_.clock.steady() - unowned.since >= owner_may_come &&
        !options_.has_component(folder) && remove_component_folder(options_.storage_path, folder))
      continue;
    if (!unowned.is_removed && folder.contains('/') && is_removed(folder)) {
      std::ofstream(std::filesystem::path(path_of(folder)) / unowned_mark) << removal_note;
      unowned.is_removed = true;
    }
    waiting_items += unowned.waiting_items;
    found.emplace(folder, unowned);
  }
  unowned_ = std::move(found);
  *waiting_items_ = waiting_items;
  if (!remote_may_come) expire_crash_notes(options_.stored.crash_folder());
  is_first_look_ = false;
}

UnownedFolders::Unowned UnownedFolders::report(const std::string& folder) {
  const std::string path = path_of(folder);
  Unowned unowned{.since = options_.clock.steady(), .stamp = folder_stamp(path)};
  const auto contents = inspect_folder(path);
  if (!contents) {
    options_.logger.warn("can't tell what is in the folder of a component that no longer exists",
                         {{"folder", path}, {"err", contents.error()}});
    return unowned;
  }
  unowned.waiting_items = contents->waiting_items;
  unowned.is_empty = contents->is_empty();
  const std::ofstream mark(std::filesystem::path(path) / unowned_mark, std::ios::app);
  // The queue has already logged the backlog of a removed destination when it moved it here.
  const bool is_told = folder.contains(outgoing::removed_output_mark) && !is_first_look_;
  if (contents->waiting_items > 0 && !is_told) {
    options_.logger.warn(
        "data waits in the folder of a component that no longer exists; bring the component back, "
        "or send or delete the data with `alloy tools storage`",
        {{"folder", path}, {"items", contents->waiting_items}, {"bytes", contents->bytes}});
  }
  return unowned;
}

// Tells whether a missing component, or a module around it, is no longer in the configuration. It
// may also be missing because its module is switched off or hasn't come yet.
bool UnownedFolders::is_removed(std::string id) const {
  while (options_.has_module && !options_.has_component(id)) {
    const size_t slash = id.rfind('/');
    if (is_late_module(std::string_view(id).substr(slash + 1))) return false;
    if (slash == std::string::npos) return true;
    id.resize(slash);
    if (options_.has_module(id)) return true;
  }
  return false;
}

std::string UnownedFolders::path_of(const std::string& folder) const {
  return std::filesystem::path(options_.storage_path) / folder;
}

}  // namespace alloy::app
