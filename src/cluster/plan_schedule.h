// The plan that is in force on a node, and the next one, which takes effect on all nodes at the
// same announced moment.
#pragma once

#include <memory>

#include "base/clock.h"
#include "cluster/plan_messages.h"

namespace alloy::cluster {

struct PlanSchedule {
  std::shared_ptr<const Plan> current = std::make_shared<const Plan>();
  std::shared_ptr<const Plan> next = nullptr;  // Null if no plan is pending.
  WallTime next_from = {};

  const Plan& latest() const { return next ? *next : *current; }
  const std::shared_ptr<const Plan>& at(WallTime when) const {
    return next && when >= next_from ? next : current;
  }
  // Puts the next plan into force if its moment has come.
  void advance(WallTime now);
  // Receives a plan, or a new start time for the next plan. Fails if its base plan is unknown.
  Result<> receive(const PlanUpdate& update, WallTime now);

  bool operator==(const PlanSchedule&) const = default;
};

}  // namespace alloy::cluster
