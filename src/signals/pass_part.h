// Passes a batch on in several parts. Each part has a way of its own, and the delivery remembers
// which parts were taken. So a batch that comes again because a later part was refused doesn't
// repeat the earlier ones.
#pragma once

#include <functional>

#include "signals/delivery.h"

namespace alloy {

struct PartName {
  // Parts with higher numbers aren't remembered.
  static constexpr size_t numbers_max = 32 << 10;

  const void* receiver = nullptr;
  size_t number = 0;
};

// Calls `send`, unless the part has been taken.
Result<> pass_part(const DeliveryPointer& whole, PartName name,
                   const std::function<Result<>()>& send);

// Once a part has been taken, this lets the queues take the rest beyond their size. A batch that is
// only partly taken would be repeated by its client, or after a reload or a stop.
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
