#include "app/storage/component_folders.h"

#include <algorithm>
#include <filesystem>
#include <set>

#include <fmt/format.h>

#include "app/storage_lock.h"
#include "base/file.h"
#include "component/component.h"
#include "component/registry.h"
#include "components/shared/outgoing/storage/queue_store.h"
#include "components/shared/outgoing/storage/refused_requests.h"
#include "queue/inspect.h"

namespace alloy::app {
namespace {

namespace fs = std::filesystem;

// The storage path may be shared with other programs, whose folders are none of our business.
bool may_be_module(std::string_view name) {
  if (name.starts_with("import.") || name.starts_with('.')) return false;
  return name.contains('.') || name.starts_with("foreach_") || name == "remotecfg" ||
         name == sending_folder || name == outgoing::refused_folder;
}

void add_component_folders(const fs::path& storage, const fs::path& below,
                           std::vector<std::string>& out) {
  std::error_code problem;
  for (fs::directory_iterator entry(storage / below, problem), end; !problem && entry != end;
       entry.increment(problem)) {
    std::error_code ignored;
    if (!fs::is_directory(entry->symlink_status(ignored))) continue;
    const std::string name = entry->path().filename();
    // The backends of a load balancer have ids of their own.
    const bool is_refused_log = has_refused_requests(below.string()) &&
                                fs::exists(entry->path() / queue::end_file_name, ignored);
    if (!component_name_of(name).empty() || is_refused_log)
      out.push_back(below / name);
    else if (below == sending_folder ? !StorageLock::is_taken(entry->path()) : may_be_module(name))
      add_component_folders(storage, below / name, out);
  }
}

// The file `note` names the folder of a queue that is kept in an otelcol.storage.file.
void add_queues_elsewhere(const fs::path& note, const std::string& own, FolderContents& contents) {
  const auto folder = read_file(note);
  if (!folder || folder->empty() || folder->starts_with(own) || own.starts_with(*folder)) return;
  if (const auto stored = inspect_folder(*folder)) {
    contents.waiting_items += stored->waiting_items;
    contents.bytes += stored->bytes;
  }
}

}  // namespace

std::vector<std::string> find_component_folders(const std::string& storage_path) {
  std::vector<std::string> folders;
  add_component_folders(storage_path, {}, folders);
  std::ranges::sort(folders);
  return folders;
}

std::string_view component_name_of(std::string_view folder) {
  const std::string_view id = folder.substr(folder.rfind('/') + 1);
  const std::string_view name = id.substr(0, id.rfind('.'));
  if (name == id) return {};
  const bool exists = std::ranges::count(built_in_components(), name, &ComponentType::name) > 0 ||
                      std::ranges::count(components_left_out(), name) > 0;
  return exists ? name : std::string_view();
}

bool has_refused_requests(std::string_view folder) {
  const fs::path path = folder;
  return std::ranges::count(path, fs::path(outgoing::refused_folder)) > 0;
}

uint64_t folder_stamp(const std::string& path) {
  uint64_t stamp = 0;
  std::error_code problem;
  for (fs::recursive_directory_iterator entry(path, problem), end; !problem && entry != end;
       entry.increment(problem)) {
    std::error_code gone;
    if (entry->path().filename() != unowned_mark)
      stamp += static_cast<uint64_t>(entry->last_write_time(gone).time_since_epoch().count());
  }
  return stamp;
}

Result<FolderContents> inspect_folder(const std::string& path) {
  FolderContents contents;
  std::set<std::string> queues;
  std::error_code problem;
  for (fs::recursive_directory_iterator entry(path, problem), end; !problem && entry != end;
       entry.increment(problem)) {
    std::error_code gone;
    if (entry->is_directory(gone)) continue;
    if (const auto size = entry->file_size(gone); !gone) contents.bytes += size;
    const std::string name = entry->path().filename();
    const fs::path parent = entry->path().parent_path();
    if (name.ends_with(".storage")) add_queues_elsewhere(entry->path(), path, contents);
    if (queue::is_queue_file_name(name))
      queues.insert(parent);
    else if (parent.filename() == "held" || parent.filename() == "unsent")
      ++contents.waiting_items;
    else if (name != unowned_mark)
      contents.has_other_files = true;
  }
  if (problem) return fail(fmt::format("read {}: {}", path, problem.message()));
  for (const std::string& folder : queues) {
    TRY(const uint64_t items, queue::count_waiting_items(queue::real_file_system(), folder));
    contents.waiting_items += items;
  }
  return contents;
}

Result<> remove_queues_elsewhere(const std::string& path) {
  std::error_code problem;
  for (fs::recursive_directory_iterator entry(path, problem), end; !problem && entry != end;
       entry.increment(problem)) {
    if (entry->path().extension() != ".storage") continue;
    TRY(std::string folder, read_file(entry->path()));
    if (folder.empty()) continue;
    outgoing::QueueStore store({std::move(folder), real_clock()});
    TRY(store.open());
    store.destroy();
  }
  return problem ? fail(fmt::format("read {}: {}", path, problem.message())) : Result<>();
}

Result<> remove_folder(const std::string& path) {
  // Removal is retried, because a running program may put a marker file into the folder meanwhile.
  constexpr int attempts_max = 10;
  std::error_code problem;
  for (int attempt = 0; attempt < attempts_max; ++attempt) {
    fs::remove_all(path, problem);
    if (problem != std::errc::directory_not_empty) break;
  }
  return problem ? fail(fmt::format("remove {}: {}", path, problem.message())) : Result<>();
}

Result<> remove_component_folder(const std::string& storage_path, const std::string& folder) {
  const fs::path storage = storage_path;
  TRY(remove_folder(storage / folder));
  std::error_code problem;
  for (fs::path module = fs::path(folder).parent_path(); !module.empty();
       module = module.parent_path()) {
    if (!fs::remove(storage / module, problem)) break;
  }
  return {};
}

}  // namespace alloy::app
