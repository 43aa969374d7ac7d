// The handler that otelcol.storage.* components export. It determines where queues are stored.
#pragma once

#include <memory>
#include <set>
#include <string>
#include <string_view>

#include "base/mutex.h"
#include "component/component.h"
#include "values/capsule.h"

namespace alloy::otelcol {

class StorageHandler {
 public:
  explicit StorageHandler(std::string folder, bool is_synced = false)
      : folder_(std::move(folder)), is_synced_(is_synced) {}
  const std::string& folder() const { return folder_; }
  // Tells whether each write waits for the disk.
  bool is_synced() const { return is_synced_; }

  // Returns the path of the folder for a component, without creating it. `name` is that of the file
  // that Grafana Alloy has for it. The folder has another name, so that both programs can use one
  // volume. Earlier releases used `name` itself; such a folder is renamed.
  std::string claim_folder(std::string_view name, const Options& user) const;
  // Returns the paths that claim_folder() has returned.
  std::set<std::string> claimed_folders() const;

 private:
  std::string folder_;
  bool is_synced_;
  mutable Mutex mutex_;
  mutable std::set<std::string> claimed_ GUARDED_BY(mutex_);
};
using StorageHandlerPointer = std::shared_ptr<StorageHandler>;

}  // namespace alloy::otelcol

namespace alloy {

template <>
struct CapsuleTraits<otelcol::StorageHandler> {
  static constexpr std::string_view name = "extension.ExtensionHandler";
};

}  // namespace alloy
