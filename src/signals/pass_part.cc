#include "signals/pass_part.h"

#include <array>

namespace alloy {

Result<> pass_part(const DeliveryPointer& whole, PartName name,
                   const std::function<Result<>()>& send) {
  if (whole == nullptr) return send();
  // Their addresses stand for the numbers.
  static constexpr std::array<char, PartName::numbers_max> marks = {};
  const void* const mark = name.number < marks.size() ? &marks[name.number] : nullptr;
  if (mark != nullptr && whole->is_taken_by(name.receiver, mark)) return {};
  {
    // The receiver may be a fan-out, which numbers its outputs from the other end.
    const Delivery::Fork fork(whole.get(), name.receiver, SIZE_MAX - name.number);
    TRY(send());
  }
  if (mark != nullptr) whole->mark_taken_by(name.receiver, {std::shared_ptr<void>(), mark});
  return {};
}

}  // namespace alloy
