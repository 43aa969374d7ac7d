#include "signals/pass_part.h"

#include <array>

namespace alloy {

Result<> pass_part(const DeliveryPointer& whole, PartName name,
                   const std::function<Result<>()>& send) {
  if (whole == nullptr) return send();
  // The address of each array element identifies one part number.
  static constexpr std::array<char, PartName::numbers_max> marks = {};
  const void* const mark = name.number < marks.size() ? &marks[name.number] : nullptr;
  if (mark != nullptr && whole->is_taken_by(name.receiver, mark)) return {};
  {
    // Parts are numbered down from SIZE_MAX, to not collide with a fan-out's branches (0, 1, ...).
    const Delivery::Fork fork(whole.get(), name.receiver, SIZE_MAX - name.number);
    TRY(send());
  }
  if (mark != nullptr) whole->mark_taken_by(name.receiver, {std::shared_ptr<void>(), mark});
  return {};
}

}  // namespace alloy
