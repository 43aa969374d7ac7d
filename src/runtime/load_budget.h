// The budgets for evaluating blocks. All blocks of a load, also those of its modules, share one
// limit of memory. Each has some room of its own besides, so that their number alone is no problem.
// That room shrinks once the blocks together have filled as much of it as the shared limit.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "base/mutex.h"
#include "base/task.h"
#include "text/evaluation_budget.h"

namespace alloy::runtime {

// From any thread.
class LoadBudget {
 public:
  void begin_load();
  void end_load();
  // Returns the size that the program had when the present load began, or nothing between loads.
  std::optional<uint64_t> resident_bytes_before() const;

  // Between loads, the evaluations that one change sets off share a limit as long as one of them
  // holds this. Changes may overlap, so only what the heap grows by counts there.
  using Change = std::shared_ptr<void>;
  Change join_change();

  struct Share {
    std::shared_ptr<EvaluationBudget> budget;
    uint64_t bytes_of_others = 0;
    uint64_t input_bytes = 0;
  };
  // `input_bytes` is the size of the block's text and of what it gets from outside the language.
  Share share_for_block(uint64_t input_bytes, StopToken stop) const;
  // Leaves less for further blocks, because this one keeps its values.
  void keep(const Share& share);

 private:
  struct Growth {
    uint64_t made_bytes = 0;
    std::optional<uint64_t> heap_before;
    bool is_too_large = false;
  };

  mutable Mutex mutex_;
  std::optional<uint64_t> kept_bytes_ GUARDED_BY(mutex_);  // Nothing between loads.
  uint64_t resident_bytes_before_ GUARDED_BY(mutex_) = 0;
  Growth growth_ GUARDED_BY(mutex_);
  std::weak_ptr<void> change_ GUARDED_BY(mutex_);
};

}  // namespace alloy::runtime
