#include "components/loki/shared/saved_positions.h"

#include <fmt/format.h>

#include "base/system/private_storage.h"

namespace alloy::loki {
namespace {

constexpr Duration save_interval = 1s;

Result<std::shared_ptr<PositionsFile>> open_in(const std::string& folder) {
  TRY(make_private_folder(folder));
  return PositionsFile::open(folder + "/positions.yml");
}

}  // namespace

Task<Result<std::shared_ptr<PositionsFile>>> open_saved_positions(Executor& executor,
                                                                  std::string folder) {
  co_return co_await run_blocking(executor.blocking(), [folder] { return open_in(folder); });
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
