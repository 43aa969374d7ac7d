#include "runtime/reload/pending_changes.h"

#include <ranges>

#include "runtime/imports/import_node.h"
#include "runtime/module.h"
#include "runtime/nodes/component_node.h"
#include "runtime/reload/outdated_blocks.h"

namespace alloy::runtime {
namespace {

// A sidecar requests the reload within seconds. If none comes, a new token must still be applied.
constexpr Duration reload_wait_max = 10s;
// Without this limit, overlapping requests to a server could delay a change for ever.
constexpr Duration server_wait_max = 1min;
constexpr int config_attempts_max = 100;

std::set<std::string> readers_in_mounts(const RunningNodes& all, const MountTest& is_wanted) {
  std::set<std::string> ids;
  for (const auto& [id, running] : all)
    if (const auto* const reader = dynamic_cast<const ComponentNode*>(running.member.node.get()))
      if (const std::string mount = reader->mount(); !mount.empty() && is_wanted(mount))
        ids.insert(id);
  return ids;
}

std::set<std::string> texts_in_mount(const TextOffers& texts, const std::string& mount) {
  std::set<std::string> ids;
  for (const auto& [id, offer] : texts)
    if (!offer.is_refused && offer.node->mount() == mount) ids.insert(id);
  return ids;
}

// The controller's reader isn't used, since it may convert the text and log warnings.
std::string hash_on_disk(const std::string& path) {
  const auto source = read_config(path);
  return source ? source->sha256() : "";
}

Task<ModuleContents> read_new_modules(RunningNodes all, FileSnapshotPointer files) {
  ModuleContents modules;
  for (const auto& [id, running] : all) {
    auto* const import = dynamic_cast<ImportNode*>(running.member.node.get());
    if (import == nullptr || import->mount().empty()) continue;
    if (auto content = co_await import->read_again(files)) modules.emplace(id, *std::move(content));
  }
  co_return modules;
}

}  // namespace

std::shared_ptr<void> PendingChanges::take_snapshot() {
  environment_.files.set(std::make_shared<FileSnapshot>());
  return {&environment_, [](Environment* environment) { environment->files.set(nullptr); }};
}

// The read function ignores snapshots, so the files are read again after a swap of the mount.
Task<Result<ConfigSource>> PendingChanges::read_config(std::string path) {
  config_path_ = std::move(path);
  awaits_reload_since_.reset();
  return run_blocking(environment_.options.executor.blocking(), [this] {
    const std::string mount = mount_of(config_path_);
    environment_.config_mount.set(mount.empty() ? nullptr : std::make_shared<std::string>(mount));
    for (int attempt = 1;; ++attempt) {
      const FileSnapshotPointer files = environment_.files.get();
      files->include(config_path_);
      auto source = environment_.options.read(config_path_);
      if (!mount.empty()) config_hash_ = hash_on_disk(config_path_);
      if (!mount.empty() && source && source->sha256() == config_hash_)
        for (const auto& file : source->files) config_files_.insert(file->name);
      if (attempt == config_attempts_max || !files->replaced_files(config_path_)) return source;
      environment_.files.set(std::make_shared<FileSnapshot>());
    }
  });
}

Task<TextOffers> PendingChanges::for_load(std::shared_ptr<Module> root, StopToken stop) {
  auto readers = readers_in_mounts(nodes_of(root), [](const std::string&) { return true; });
  return settle(std::move(root), std::move(readers), std::move(stop));
}

Task<TextOffers> PendingChanges::settle(std::shared_ptr<Module> root, std::set<std::string> readers,
                                        StopToken stop) {
  const FileSnapshotPointer files = environment_.files.get();
  const auto catch_up = [this, files] {
    return run_blocking(environment_.options.executor.blocking(),
                        [this, files] { files->catch_up(config_path_); });
  };
  TextOffers texts =
      co_await settled_offers_of(root, files, catch_up, std::move(readers), std::move(stop));
  if (!texts.empty())
    co_await run_blocking(environment_.options.executor.blocking(), [&] {
      tie_to_outdated_blocks(texts, nodes_of(root), config_files_, *files);
    });
  // By default, as in Grafana Alloy, a changed text applies even if related blocks aren't loaded.
  if (!environment_.options.keeps_on_failure)
    for (auto& [id, offer] : texts) offer.is_urgent = true;
  co_return texts;
}

std::set<std::string> PendingChanges::mounts_with_blocks(const RunningNodes& all) const {
  std::set<std::string> mounts;
  if (const auto mount = environment_.config_mount.get()) mounts.insert(*mount);
  for (const RunningNode& running : all | std::views::values)
    if (const auto* const import = dynamic_cast<const ImportNode*>(running.member.node.get()))
      mounts.insert(import->mount());
  return mounts;
}

bool PendingChanges::may_wait(std::optional<SteadyTime>& since, Duration limit) const {
  const SteadyTime now = environment_.options.clock.steady();
  if (!since) since = now;
  return now - *since < limit;
}

// The files on disk are at least as new as the snapshot, so no related change is missed.
Task<bool> PendingChanges::awaits_reload() {
  const std::string hash = co_await run_blocking(environment_.options.executor.blocking(),
                                                 [this] { return hash_on_disk(config_path_); });
  if (hash != config_hash_ && may_wait(awaits_reload_since_, reload_wait_max)) co_return true;
  config_hash_ = hash;
  awaits_reload_since_.reset();
  co_return false;
}

Task<TextChange> PendingChanges::take(std::shared_ptr<Module> root, StopToken stop) {
  const FileSnapshotPointer files = environment_.files.get();
  const RunningNodes all = nodes_of(root);
  const std::set<std::string> mounts = mounts_with_blocks(all);
  auto readers = readers_in_mounts(all, [&](const auto& mount) { return mounts.contains(mount); });
  TextChange change{co_await settle(root, std::move(readers), stop)};
  if (stop.stop_requested()) co_return change;
  change.modules = co_await read_new_modules(all, files);
  std::map<std::string, std::string> mount_by_import;
  for (const std::string& import : change.modules | std::views::keys) {
    mount_by_import[import] = find_node<ImportNode>(all, import)->mount();
    for (const auto& [id, offer] : change.texts)
      if (offer.ties.contains(import)) change.with_modules.insert(id);
  }

  std::set<std::string> waiting;  // The ids of the texts and imports that must wait.
  if (const auto mount = environment_.config_mount.get()) {
    waiting = texts_in_mount(change.texts, *mount);
    for (const auto& [id, own] : mount_by_import)
      if (own == *mount) waiting.insert(id);
    if (!waiting.empty() && !co_await awaits_reload()) waiting.clear();
    // All imports wait too, or a new file reader in them would see the mount's new version early.
    if (!waiting.empty())
      for (const std::string& id : mount_by_import | std::views::keys) waiting.insert(id);
  }
  // An evaluation that must wait for its module's load would block all others in that module.
  const OrderedTexts ordered = find_ordered_texts(root, change);
  change.with_modules.insert(ordered.for_imports.begin(), ordered.for_imports.end());
  for (const std::string& id : ordered.for_imports) {
    const std::set<std::string>& together = *change.texts.at(id).change;
    if (together.size() > 1 && !may_change_guard(together, all)) change.for_imports.insert(id);
  }
  if (ordered.texts.empty() || !ordered.module->is_asking_server()) {
    awaits_server_since_.reset();
  } else if (may_wait(awaits_server_since_, server_wait_max)) {
    for (const std::string& id : ordered.texts | std::views::keys) waiting.insert(id);
  }
  has_waiting_ = !waiting.empty();
  if (!has_waiting_) co_return change;
  std::erase_if(change.modules, [&](const auto& each) {
    return waiting.contains(each.first) ||
           !texts_in_mount(change.texts, mount_by_import.at(each.first)).empty();
  });
  waiting.merge(std::exchange(change.with_modules, {}));
  take_changes_of(change.texts, waiting);
  co_return change;
}

// An import that didn't change with a text applies its content itself, since that may take long.
Task<> PendingChanges::apply(std::shared_ptr<Module> root, TextChange change) {
  const RunningNodes all = change.modules.empty() ? RunningNodes() : nodes_of(root);
  // A module may wait for a server, so the texts that don't need it go first.
  TextOffers with_modules = take_changes_of(change.texts, change.with_modules);
  co_await export_texts(root, {.texts = std::exchange(change.texts, std::move(with_modules))});
  co_await export_texts(root, change);
  for (const auto& [id, content] : change.modules)
    if (auto* const import = find_node<ImportNode>(all, id)) import->permit(content);
}

// Applies changed texts, except those that a load may be about to apply together with another.
bool PendingChanges::export_lone_texts(const std::shared_ptr<Module>& root) const {
  std::optional<std::set<std::string>> mounts;
  return runtime::export_lone_texts(root, [&](const std::string& mount) {
    if (!mounts) mounts = mounts_with_blocks(nodes_of(root));
    return mounts->contains(mount) || environment_.files.get() != nullptr;
  });
}

}  // namespace alloy::runtime
