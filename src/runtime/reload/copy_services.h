// Provides services to the trial copies of components that a reload builds. The copies can read the
// program's state, but are never registered with its real services.
#pragma once

#include <memory>
#include <string>

#include "component/dry_run.h"
#include "component/load_stop.h"
#include "services/cluster/cluster.h"
#include "services/http/component_http.h"

namespace alloy::runtime {

class CopyServices {
 public:
  CopyServices(const Services& of_program, std::string storage_path, StopToken stop);

  const Services& services() const { return services_; }
  DryRun& dry_run() { return dry_run_; }

 private:
  DryRun dry_run_;
  LoadStop stop_;
  std::unique_ptr<Cluster> cluster_;
  std::unique_ptr<ComponentHttp> http_;
  Services services_;
};

}  // namespace alloy::runtime
