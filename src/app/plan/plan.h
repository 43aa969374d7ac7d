// What a reload would do. A prepared reload says which arguments of which components change, and
// the sketches of the two texts give the words for it. For a text that may not be prepared, they
// are all that there is.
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
  std::set<std::string> reader_keys;  // They name the destinations of its queues.
};
using Running = std::map<std::string, RunningComponent>;  // By global id.

struct ChangedArgument {
  std::string path;
  std::string before;  // Empty if it isn't set, like `after`.
  std::string after;
};

struct Change {
  std::string_view action;  // "add", "change", "restart" or "remove".
  std::string id;
  std::vector<ChangedArgument> arguments = {};
  std::string_view reason = {};  // It explains a restart, or warns.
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
