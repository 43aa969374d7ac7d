#include "component/dry_run.h"

#include <cerrno>
#include <cstdlib>
#include <unistd.h>

#include <fmt/format.h>

namespace alloy {

void DryRun::note_failure(const Options& component, Error why) {
  auto* const self = component.services.find<DryRun>();
  if (self == nullptr) return;
  const MutexLock lock(self->mutex_);
  if (!self->failure_) self->failure_ = std::move(why);
}

Result<> DryRun::check_folder_of_original(const Options& component, std::string_view name) {
  const auto* const self = component.services.find<DryRun>();
  if (self == nullptr) return {};
  const std::string folder =
      fmt::format("{}/{}/{}", self->storage_path_, component.global_id(), name);
  if (::access(folder.c_str(), F_OK) != 0 && errno == ENOENT) return {};
  std::string trial = folder + "/XXXXXX";
  if (::mkdtemp(trial.data()) != nullptr) {
    ::rmdir(trial.c_str());
    return {};
  }
  // A full disk doesn't refuse the reload, which may be what lets a full queue drain.
  if (errno == ENOSPC || errno == EDQUOT) return {};
  return std::unexpected(Error::from_errno("making a folder in " + folder));
}

void DryRun::note_readers(const std::vector<std::string>& keys) {
  const MutexLock lock(mutex_);
  readers_.insert(keys.begin(), keys.end());
}

std::set<std::string> DryRun::take_readers() {
  const MutexLock lock(mutex_);
  return std::exchange(readers_, {});
}

Result<> DryRun::take_failure() {
  const MutexLock lock(mutex_);
  if (!failure_) return {};
  return std::unexpected(*std::exchange(failure_, std::nullopt));
}

}  // namespace alloy
