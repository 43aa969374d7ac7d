#include "components/otelcol/shared/arguments/storage_handler.h"

#include <filesystem>

#include <fmt/format.h>

#include "component/dry_run.h"
#include "components/shared/outgoing/storage/stored_data.h"
#include "queue/record.h"

namespace alloy::otelcol {

std::string StorageHandler::claim_folder(std::string_view name, const Options& user) const {
  // Neither a copy nor `alloy tools storage send` may open the files of the component that runs.
  const auto* const stored = user.services.find<outgoing::StoredData>();
  if (DryRun::includes(user) || (stored != nullptr && stored->sends_by_command()))
    return fmt::format("{}/{}.d", user.data_path, name);
  const std::string former = fmt::format("{}/{}", folder_, name);
  // Components of two modules can have the same name.
  const std::string own = user.module_path.empty() ? former + ".d"
                                                   : fmt::format("{}-{:016x}.d", former,
                                                                 queue::checksum(user.module_path));
  std::error_code error;
  bool keeps_former = false;
  if (std::filesystem::is_directory(former, error) && !std::filesystem::exists(own, error)) {
    std::filesystem::rename(former, own, error);
    keeps_former = static_cast<bool>(error);
  }
  const MutexLock lock(mutex_);
  return *claimed_.insert(keeps_former ? former : own).first;
}

std::set<std::string> StorageHandler::claimed_folders() const {
  const MutexLock lock(mutex_);
  return claimed_;
}

}  // namespace alloy::otelcol
