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

}  // namespace alloy
