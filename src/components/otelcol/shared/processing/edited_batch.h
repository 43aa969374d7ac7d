// A batch whose telemetry a component looks into and changes item by item.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "base/clock.h"
#include "ottl/walk.h"
#include "signals/otlp/batch.h"
#include "signals/otlp/request_budget.h"

namespace alloy::otelcol {

class EditedBatch {
 public:
  // The batch isn't copied, so it must outlive this object.
  EditedBatch(const otlp::Batch& batch, Clock& clock);
  ~EditedBatch();
  EditedBatch(const EditedBatch&) = delete;
  EditedBatch& operator=(const EditedBatch&) = delete;

  // Calls `visit(context)` for each item of the level. `used` as in Telemetry::visit().
  // It fails as soon as the budget is exceeded. Its errors are those of data_error().
  Result<> visit(ottl::Level level, const ottl::Telemetry::Visit& visit,
                 ottl::Hollow hollow = ottl::Hollow::keep, const otlp::UsedFields* used = nullptr) {
    return walk(level, visit, hollow, used, nullptr);
  }
  // Visits the items, for a visitor that removes none and keeps no pointer into the telemetry. Its
  // scratch memory is freed during the walk, since it can be many times the batch's size.
  Result<> rewrite(ottl::Level level, const ottl::Telemetry::Visit& visit,
                   const otlp::UsedFields* used);
  // Returns the batch as it is now, and frees the decoded telemetry and the scratch memory. Fails
  // if the batch has grown beyond the budget.
  Result<otlp::Batch> result() &&;
  // Calls `next` with the result, and returns its number of items. The borrowed batch may be left
  // without bytes (see Offer::Terms::spare).
  using Next = std::function<Result<>(const otlp::Batch& batch, otlp::Batch* spare)>;
  Result<size_t> pass_to(const Next& next) &&;
  // Returns the budget, for other output that a component derives from the batch.
  otlp::RequestBudget& budget() { return budget_; }
  Scratch& scratch() { return room_->scratch; }

 private:
  struct Room {
    Scratch scratch;
    std::string encoded;
  };
  // Returns the buffers that earlier batches of this thread have left for reuse. Getting fresh
  // memory from the system for each batch would take longer than filling it.
  static std::vector<std::unique_ptr<Room>>& idle_rooms();
  static std::unique_ptr<Room> take_room();
  Result<> walk(ottl::Level level, const ottl::Telemetry::Visit& visit, ottl::Hollow hollow,
                const otlp::UsedFields* used, ottl::Progress* progress);
  bool try_to_free_scratch();
  void free_if_large();

  const otlp::Batch& batch_;
  Clock& clock_;
  otlp::RequestBudget budget_;
  std::unique_ptr<Room> room_;
  const size_t reused_scratch_bytes_;  // Scratch bytes that an earlier batch allocated.
  ottl::Telemetry telemetry_;
  std::shared_ptr<std::string> changed_;    // The bytes that result() has encoded.
  std::shared_ptr<std::string> rewritten_;  // If it is set, the telemetry borrows these bytes.
  size_t freeable_bytes_ = 0;
  size_t freed_bytes_ = 0;  // Freed bytes still count in part, as the limit also bounds CPU time.
};

}  // namespace alloy::otelcol
