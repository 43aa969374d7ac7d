// The configuration as it was loaded, what is wrong with it and what has changed, and judging
// another text: /api/v1/configuration.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "app/output/masked_source.h"
#include "base/clock.h"
#include "base/mutex.h"
#include "runtime/controller.h"
#include "runtime/validation/validate.h"
#include "services/http/http_router.h"
#include "services/pages/client_evaluations.h"
#include "services/pages/json_writer.h"
#include "services/scraped_targets.h"

namespace alloy::app {

class ConfigurationApi {
 public:
  using Sources = std::vector<syntax::SourcePointer>;

  ConfigurationApi(Clock& clock, FindSchema find_schema, const ScrapedTargets& targets);

  // Notes how many targets each component has, so that the pages can show what a load did to them.
  void loading();
  // The pages show how the load ended, and the texts that are in force after it.
  void loaded(const runtime::LoadResult& result, Sources in_force);

  // Returns JSON for the overview: when the last load was, whether it succeeded, and if not, why.
  std::string summary() const;

  // Adds the routes below `api`, which ends with a slash. Must outlive them.
  void add_routes(HttpRouter& router, const std::string& api, runtime::ValidateOptions validation,
                  const pages::ClientEvaluations& evaluations);

 private:
  struct Load {
    WallTime time{};
    bool is_applied = true;  // If false, the previous configuration is still in force.
    std::string error;       // The error is empty if the load succeeded.
    syntax::Diagnostics diagnostics;
  };

  using TargetsByComponent = std::map<std::string, size_t>;

  TargetsByComponent count_targets() const;
  void write_changed_targets(pages::JsonWriter& json, const TargetsByComponent& before) const;
  net::ServerResponse show() const;

  Clock& clock_;
  const FindSchema find_schema_;
  const ScrapedTargets& targets_;

  mutable Mutex mutex_;
  Load last_ GUARDED_BY(mutex_);
  Sources in_force_ GUARDED_BY(mutex_);
  Sources before_ GUARDED_BY(mutex_);  // The sources that were in force before the last change.
  TargetsByComponent targets_before_load_ GUARDED_BY(mutex_);
  TargetsByComponent targets_before_change_ GUARDED_BY(mutex_);
};

}  // namespace alloy::app
