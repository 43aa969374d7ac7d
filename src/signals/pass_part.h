// Forwards a batch in several parts. Its acknowledgement records which parts were accepted, so a
// retry after a later part was refused doesn't repeat the earlier ones.
#pragma once

#include <functional>

#include "signals/delivery.h"

namespace alloy {

struct PartName {
  // Parts of a batch with higher numbers aren't tracked.
  static constexpr size_t numbers_max = 32 << 10;

  const void* receiver = nullptr;
  size_t number = 0;
};

// Calls `send`, unless this part of the batch was accepted in an earlier attempt.
Result<> pass_part(const DeliveryPointer& whole, PartName name,
                   const std::function<Result<>()>& send);

// Once part of a batch is accepted, this lets queues take the rest even beyond their size limit. A
// partly accepted batch would be repeated by its client, or after a reload or a stop.
class RestOfBatch {
 public:
  explicit RestOfBatch(Delivery* whole)
      : whole_(whole != nullptr && whole->admit() == Admit::within_size ? whole : nullptr) {}
  ~RestOfBatch() {
    if (is_admitted_) whole_->set_admit(Admit::within_size);
  }
  RestOfBatch(const RestOfBatch&) = delete;
  RestOfBatch& operator=(const RestOfBatch&) = delete;

  void admit() {
    is_admitted_ = whole_ != nullptr;
    if (is_admitted_) whole_->set_admit(Admit::beyond_size);
  }

 private:
  Delivery* const whole_;
  bool is_admitted_ = false;
};

}  // namespace alloy
