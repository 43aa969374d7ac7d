#include "components/loki/shared/saved_positions.h"

#include <fmt/format.h>

#include "base/system/private_storage.h"
#include "components/shared/outgoing/storage/stored_data.h"

namespace alloy::loki {
namespace {

constexpr Duration save_interval = 1s;

}  // namespace

Task<Result<std::shared_ptr<PositionsFile>>> open_saved_positions(const Options& component) {
  return run_blocking(
      component.executor.blocking(),
      [folder = component.data_path, stored = component.services.find<outgoing::StoredData>()]()
          -> Result<std::shared_ptr<PositionsFile>> {
        TRY(make_private_folder(folder));
        return PositionsFile::open(folder + "/positions.yml", stored);
      });
}

Task<> keep_saving(std::shared_ptr<PositionsFile> positions, Executor& executor, Clock& clock,
                   StopToken stop) {
  while (co_await clock.sleep(save_interval, stop) == Wake::elapsed)
    co_await save_at_last(positions, executor);
}

Task<> save_at_last(std::shared_ptr<PositionsFile> positions, Executor& executor) {
  (void)co_await run_blocking(executor.blocking(), [positions] { return positions->save(); });
}

}  // namespace alloy::loki
