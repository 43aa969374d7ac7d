#include "cluster/plan_schedule.h"

#include <utility>

#include "cluster/handover.h"
#include "cluster/limits.h"

namespace alloy::cluster {

void PlanSchedule::advance(WallTime now) {
  if (next && now >= next_from) current = std::exchange(next, nullptr);
}

Result<> PlanSchedule::receive(const PlanUpdate& update, WallTime now) {
  advance(now);
  if (update.changes.id == current->id) {
    next = nullptr;
    return {};
  }
  if (update.changes.id != latest().id) {
    const Plan none;
    const Plan* base = &none;
    if (update.base == current->id) base = current.get();
    if (update.base == latest().id) base = &latest();
    if (base->id != update.base)
      return fail("the plan builds on an unknown one", ErrorKind::not_found);
    Plan plan = update.applied_to(*base);
    if (plan.members.size() > plan_members_max || plan.pins.size() > plan_pins_max)
      return fail("the plan is too large", ErrorKind::full);
    // The coordinator builds on a plan only when that one is in force, so this node's clock is
    // late.
    if (base == next.get()) current = next;
    next = std::make_shared<const Plan>(std::move(plan));
  }
  next_from = announced_moment(update.at_ms, update.in_ms, now);
  advance(now);
  return {};
}

}  // namespace alloy::cluster
