// Describes what a reload would do. A prepared reload tells which arguments change, and outlines
// (sketches) of the two configurations supply the wording. If the reload may not be prepared, the
// plan comes from the sketches alone.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "app/plan/settings.h"
#include "runtime/reload/reload_effects.h"

namespace alloy::app::plan {

struct RunningComponent {
  bool has_ended = false;
  uint64_t waiting_items = 0;
  std::set<std::string> reader_keys;  // Identify the destinations of its queues.
};
using Running = std::map<std::string, RunningComponent>;  // Keyed by global component id.

struct ChangedArgument {
  std::string path;
  std::string before;  // `before` and `after` are empty if the argument isn't set.
  std::string after;
};

struct Change {
  std::string_view action;  // "add", "change", "restart" or "remove".
  std::string id;
  std::vector<ChangedArgument> arguments = {};
  std::string_view reason = {};  // The reason for a restart, or a warning.
};

struct DataAtRisk {
  std::string id;
  uint64_t waiting_items = 0;
  std::string_view fate;
};

struct Plan {
  bool is_prepared = false;
  std::vector<Change> changes;
  std::vector<DataAtRisk> data_at_risk;
};

// `effects` is null if the reload hasn't been prepared.
Plan make_plan(const Settings& before, const Settings& after, const Running& running,
               const runtime::ReloadEffects* effects);

}  // namespace alloy::app::plan
