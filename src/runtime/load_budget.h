// The budgets for evaluating blocks. All blocks of a load, also those of its modules, share one
// limit of memory and one of steps. Each block also has its own allowance, so that many small
// blocks are no problem. The allowances of memory shrink once their total use exceeds the shared
// limit.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>

#include "base/mutex.h"
#include "base/task.h"
#include "text/evaluation_budget.h"

namespace alloy::runtime {

// This class is thread-safe.
class LoadBudget {
 public:
  void begin_load();
  void end_load();
  bool is_loading() const;
  // Returns the resident memory when the current load began, or when the current change first
  // called this function. Outside of both, it returns `now`.
  uint64_t resident_bytes_before(uint64_t now) const;

  // Between loads, the evaluations that one change triggers share a limit while any of them holds
  // this handle. Changes may overlap, so only the growth of the heap counts against that limit.
  using Change = std::shared_ptr<void>;
  Change join_change();

  struct Share {
    std::shared_ptr<EvaluationBudget> budget;
    uint64_t bytes_of_others = 0;
    uint64_t input_bytes = 0;
  };
  // `input_bytes` is the size of the block's text and of what it gets from outside the language.
  Share share_for_block(uint64_t input_bytes, StopToken stop) const;
  // Charges a block's memory to the shared limit, because the block keeps its values.
  void keep(const Share& share);

 private:
  struct Growth {
    uint64_t made_bytes = 0;
    std::optional<uint64_t> heap_before;
    bool is_too_large = false;
    // Each budget adds its steps when it is deleted, so blocks that fail count too.
    std::shared_ptr<std::atomic<uint64_t>> steps = std::make_shared<std::atomic<uint64_t>>(0);
  };

  mutable Mutex mutex_;
  std::optional<uint64_t> kept_bytes_ GUARDED_BY(mutex_);  // Empty between loads.
  mutable std::optional<uint64_t> resident_bytes_before_ GUARDED_BY(mutex_);
  Growth growth_ GUARDED_BY(mutex_);
  std::weak_ptr<void> change_ GUARDED_BY(mutex_);
};

}  // namespace alloy::runtime
