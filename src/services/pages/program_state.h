// Every component with what flows through it and what is wrong with it: what the pages are made of.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "component/directory.h"
#include "services/pages/flow_meter.h"
#include "services/pages/program_sources.h"
#include "services/pages/recent_log.h"
#include "services/pages/shared_look.h"
#include "services/pages/targets_state.h"
#include "services/scraped_targets.h"

namespace alloy::pages {

// The level says how urgently a component needs attention.
enum class Concern : unsigned char { none, notice, warning, failure };
std::string_view name_of(Concern concern);

struct ComponentState {
  ComponentInfo info;
  std::string id;  // The component's global id.
  std::vector<FlowRate> flows;
  std::optional<LogLine> problem;  // The last warning or error it logged.
  TargetCounts targets;            // The targets that the component scrapes.
  bool finds_nothing = false;      // The component looks for targets or files, but has none.
  Concern concern = Concern::none;
  std::string why;  // One sentence that explains `concern`.

  // Returns the items per second, summed over all signals.
  double rate(Part part) const;
};

struct ProgramState {
  WallTime time{};
  std::vector<ComponentState> components;  // Most troubled first, then by id.

  size_t count(Concern concern) const;
};

class ProgramWatch {
 public:
  explicit ProgramWatch(ProgramSources sources);

  // Keeps the history of what flows until asked to stop.
  Task<> run(StopToken stop);

  // These return the current state of the program, and of its scrape targets.
  std::shared_ptr<const ProgramState> look() { return state_.look(); }
  std::shared_ptr<const TargetsState> look_at_targets() { return targets_.look(); }

 private:
  ProgramState find_state();

  const ProgramSources sources_;
  FlowMeter meter_;
  SharedLook<ProgramState> state_;
  SharedLook<TargetsState> targets_;
};

}  // namespace alloy::pages
