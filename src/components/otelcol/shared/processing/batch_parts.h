// Passes a batch on in several parts. Each part has a delivery of its own, and the whole remembers
// which parts were taken. So a batch that comes again because a later part was refused doesn't
// repeat the earlier ones.
#pragma once

#include <array>

#include "base/error.h"
#include "signals/delivery.h"

namespace alloy::otelcol {

// A processor may have joined many requests, and their senders can't be asked for smaller ones any
// more. So a stored batch may become as much as this many requests.
inline constexpr size_t requests_per_stored_batch = 16;

class BatchParts {
 public:
  // Calls `send` with the delivery of the part that has this number, unless it has been taken.
  Result<> pass(const DeliveryPointer& whole, size_t number, const auto& send) const {
    if (whole == nullptr) return send(nullptr);
    const void* const mark = number < marks_.size() ? &marks_[number] : nullptr;
    if (mark != nullptr && whole->is_taken_by(mark, nullptr)) return {};
    auto part = Delivery::create([whole](const Delivery::Settlement& settlement) {
      if (settlement.outcome == Delivery::Outcome::failed) whole->fail(settlement.refusal);
    });
    if (whole->is_stored()) part->mark_stored();
    part->set_admit(whole->admit());
    TRY(send(std::move(part)));
    if (mark != nullptr) whole->mark_taken_by(mark, nullptr);
    return {};
  }

 private:
  const std::array<char, 256> marks_ = {};  // Their addresses stand for the parts.
};

}  // namespace alloy::otelcol
