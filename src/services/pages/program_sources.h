// The pages read the state of the program from these services.
#pragma once

#include <functional>
#include <string_view>

#include "base/clock.h"
#include "component/directory.h"
#include "services/cluster/cluster.h"
#include "services/scraped_targets.h"

namespace alloy::pages {

class RecentLog;

// The functions are called from any thread.
struct ProgramSources {
  Clock& clock;
  std::function<const ComponentDirectory*()> components;         // Null until components exist.
  std::function<const ComponentDirectory*()> remote_components;  // The components of remotecfg.
  RecentLog* log = nullptr;                                      // The log may be null.
  const ScrapedTargets* targets = nullptr;                       // This service may be null.
  const Cluster* cluster = nullptr;                              // Null without clustering.

  // Returns the directory that contains the component with this global id.
  const ComponentDirectory* directory_of(std::string_view id) const {
    return id.starts_with("remotecfg/") ? remote_components() : components();
  }
};

}  // namespace alloy::pages
