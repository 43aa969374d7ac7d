// Passes on the entries of a log source; see incoming::Forwarder.
#pragma once

#include <memory>
#include <span>
#include <vector>

#include "component/component.h"
#include "components/loki/shared/held_batches.h"
#include "components/shared/incoming/forwarder.h"
#include "signals/logs_receiver.h"

namespace alloy::loki {

class Forwarder final : public incoming::Forwarder {
 public:
  // For a component, in its data directory; one for each.
  static std::shared_ptr<Forwarder> create(const Options& options);
  // `held_bytes_max` is how much may wait on disk; beyond, callers of deliver() do.
  Forwarder(Clock& clock, Executor& executor, Logger logger, MetricRegistry& metrics,
            SeriesStore& store, std::string folder, uint64_t held_bytes_max,
            outgoing::StoredData* stored);

  void set_receivers(std::vector<LogsReceiverPointer> receivers) {
    fanout_.set_receivers(std::move(receivers));
  }

  // Hands the batch on, again as long as receivers refuse it or lose it, for at most `timeout` or
  // until asked to stop; the last error then. `memory` keeps alive what the entries point to.
  static Task<Result<>> deliver(std::shared_ptr<Forwarder> self, std::span<const LogEntry> entries,
                                std::shared_ptr<const void> memory, Duration timeout,
                                StopToken stop);

 private:
  class Entries;

  Result<incoming::OwnedBatchPointer> open(std::string packed) override;

  SeriesStore& store_;
  LogsFanout fanout_;
};

}  // namespace alloy::loki
