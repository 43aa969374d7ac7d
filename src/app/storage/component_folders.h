// Finds the folders of components below --storage.path, and tells what is stored in them.
// Everything here blocks.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "services/unowned_mark.h"

namespace alloy::app {

// `alloy tools storage send` works in folders below this one.
inline constexpr std::string_view sending_folder = "sending";

// Returns the paths relative to the storage folder, sorted. They equal the components' global ids,
// with "refused/" before those of refused requests.
std::vector<std::string> find_component_folders(const std::string& storage_path);

// Returns "loki.write" for "module.a/loki.write.b", or nothing if no such component exists.
std::string_view component_name_of(std::string_view folder);

// Tells whether the folder has the refused requests of a component in place of its queues.
bool has_refused_requests(std::string_view folder);

// Returns a number that changes when anything in the folder does. It reads no file.
uint64_t folder_stamp(const std::string& path);

struct FolderContents {
  uint64_t bytes = 0;
  // Samples, lines, spans or profiles that haven't been sent. A held batch counts as one.
  uint64_t waiting_items = 0;
  // The folder has more than queues, such as read positions or Grafana Alloy's files.
  bool has_other_files = false;

  bool is_empty() const { return waiting_items == 0 && !has_other_files; }
};

Result<FolderContents> inspect_folder(const std::string& path);

// Removes the queues that a component's folder has in the directory of an otelcol.storage.file.
Result<> remove_queues_elsewhere(const std::string& path);
// Removes the folder of a component, and those of its modules if nothing else is in them.
Result<> remove_component_folder(const std::string& storage_path, const std::string& folder);
// Removes the folder and its content, but no parent folders.
Result<> remove_folder(const std::string& path);

}  // namespace alloy::app
