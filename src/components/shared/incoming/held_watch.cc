#include "components/shared/incoming/held_watch.h"

#include <algorithm>

namespace alloy::incoming {
namespace {

constexpr uint64_t held_note_id = 0;
constexpr uint64_t held_crashes_max = 2;
constexpr uint64_t held_growth_bytes_max = 64 << 20;

}  // namespace

HeldWatch::HeldWatch(std::string crash_folder, uint64_t memory_limit)
    : crash_folder_(std::move(crash_folder)),
      growth_bytes_max_(memory_limit == 0 ? held_growth_bytes_max
                                          : std::min(held_growth_bytes_max, memory_limit / 4)) {}

std::shared_ptr<const CrashNote> HeldWatch::note() {
  const MutexLock lock(mutex_);
  if (!note_) note_ = std::make_shared<CrashNote>(crash_folder_, held_note_id, growth_bytes_max_);
  return note_;
}

bool HeldWatch::must_set_aside(const std::string& component_id) {
  if (note()->crashes() < held_crashes_max) return false;
  const MutexLock lock(mutex_);
  return emptied_sources_.insert(component_id).second;
}

std::shared_ptr<void> HeldWatch::take_in_hand() {
  ++*in_hand_;
  return {nullptr, [in_hand = in_hand_, of_all = note()](void*) {
            if (--*in_hand == 0) of_all->clear();
          }};
}

}  // namespace alloy::incoming
