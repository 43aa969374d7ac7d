// The receiver of loki.relabel: relabels the streams of a batch and passes it on.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/metrics.h"
#include "base/mutex.h"
#include "components/loki/shared/lines_relay.h"
#include "components/loki/shared/live_logs.h"
#include "signals/relabel_cache.h"

namespace alloy::loki::relabel {

class Receiver final : public LinesRelay {
 public:
  // The component owns the metrics, and must call close() before it destroys them.
  Receiver(SeriesStore& store, const Options& component);

  void configure(RelabelRulesPointer rules, std::vector<LogsReceiverPointer> forward_to,
                 size_t cache_size_max);
  // Gives up results that were not asked for since the call before the last.
  void forget_unused();

 private:
  using Entries = std::vector<LogEntry>;

  Result<> take_part(const LogBatch& batch, BatchPart) override;
  bool send_held() override { return false; }
  // Relabels entries until their labels are too many for one part, and gives the result to `send`,
  // with the number of entries that it was made of.
  Result<> relabel_part(const LogBatch& rest,
                        const std::function<Result<>(const LogBatch&, size_t)>& send);
  size_t relabel(const LogBatch& batch, Entries& out) REQUIRES(mutex_);
  void show(std::span<const LogEntry> entries) REQUIRES(mutex_);
  void limit_cache() REQUIRES(mutex_);

  SeriesStore& store_;
  const size_t part_bytes_max_;  // The labels of one part; SIZE_MAX without a memory limit.
  const LiveLogs live_;
  Counter& processed_;
  Counter& written_;
  Counter& hits_;
  Counter& misses_;
  Gauge& size_;

  Mutex mutex_;
  RelabelCache cache_ GUARDED_BY(mutex_);
  RelabelRulesPointer rules_ GUARDED_BY(mutex_);
  size_t cache_size_max_ GUARDED_BY(mutex_) = 0;
  size_t in_flight_ GUARDED_BY(mutex_) = 0;  // Batches whose labels must stay valid.
  std::vector<std::unique_ptr<Entries>> free_ GUARDED_BY(mutex_);
};

}  // namespace alloy::loki::relabel
