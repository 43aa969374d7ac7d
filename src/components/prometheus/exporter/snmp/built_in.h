// The modules and logins that need no file: those of Grafana Alloy.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/mutex.h"
#include "components/prometheus/exporter/snmp/modules.h"

namespace alloy::prometheus::exporter_snmp {

const std::map<std::string, Auth, std::less<>>& built_in_auths();
std::vector<std::string> built_in_module_names();

// Modules are read when they are first used: most of the fifty never are.
class BuiltInModules {
 public:
  // Returns null if there is no module of this name.
  std::shared_ptr<const Module> find(std::string_view name);

 private:
  Mutex mutex_;
  std::map<std::string, std::shared_ptr<const Module>, std::less<>> modules_ GUARDED_BY(mutex_);
};

// A module of the user's, or a built-in one. The error names all that there are.
Result<std::shared_ptr<const Module>> find_module(const Config& config, BuiltInModules& built_in,
                                                  const std::string& name);

}  // namespace alloy::prometheus::exporter_snmp
