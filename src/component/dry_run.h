// With --config.on-failure=keep, a reload first builds a copy of each component that it changes. A
// copy never runs, has a folder of its own, and takes no port. Only copies have this service.
//
// Most components needn't know of it. It is for those whose update() touches files outside their
// folder, or accepts arguments that only fail later.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/mutex.h"
#include "component/component.h"

namespace alloy {

// This class is thread-safe.
class DryRun {
 public:
  // The running components have their folders below this path.
  explicit DryRun(std::string storage_path) : storage_path_(std::move(storage_path)) {}

  static bool includes(const Options& component) {
    return component.services.find<DryRun>() != nullptr;
  }
  // Refuses the reload for a failure that update(), like Grafana Alloy, doesn't return as an error.
  // It does nothing unless the component is a dry-run copy.
  static void note_failure(const Options& component, Error why);
  // Fails if the running component has this folder, but can't make new ones in it.
  static Result<> check_folder_of_original(const Options& component, std::string_view name);

  // Records a queue's reader keys, so that a plan can tell what becomes of the current backlogs.
  void note_readers(const std::vector<std::string>& keys);

  // These two functions return what has been noted since their last call.
  Result<> take_failure();
  std::set<std::string> take_readers();

 private:
  const std::string storage_path_;
  Mutex mutex_;
  std::optional<Error> failure_ GUARDED_BY(mutex_);
  std::set<std::string> readers_ GUARDED_BY(mutex_);
};

}  // namespace alloy
