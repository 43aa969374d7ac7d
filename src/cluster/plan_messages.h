// Reports and plans on the wire, as protocol buffers. Unknown fields are skipped.
#pragma once

#include <optional>

#include "base/error.h"
#include "cluster/plan.h"

namespace alloy::cluster {

// A plan as its difference from an earlier one, so that small changes make small messages.
struct PlanUpdate {
  uint64_t base = 0;  // The id of the earlier plan.
  Plan changes;       // Only the new or changed members and pinned work items.
  std::vector<std::string> removed_members = {};
  std::vector<uint64_t> removed_pins = {};
  int64_t at_ms = 0;  // When the plan takes effect, as in an Announcement.
  int64_t in_ms = 0;

  static PlanUpdate between(const Plan& base, const Plan& plan);
  Plan applied_to(const Plan& earlier) const;
  bool operator==(const PlanUpdate&) const = default;
};

// A message with neither a report nor an update asks for a report.
struct PlanMessage {
  std::string sender;
  std::optional<LoadReport> report = {};
  std::optional<PlanUpdate> update = {};

  bool operator==(const PlanMessage&) const = default;
};

std::string encode(const PlanMessage& message);
Result<PlanMessage> decode_plan_message(std::string_view body);

}  // namespace alloy::cluster
