// The read-only view of the running components that the HTTP API, the UI and the health endpoint
// use.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "base/metrics.h"
#include "component/health.h"
#include "component/role.h"
#include "text/json/lazy_json.h"
#include "values/value.h"

namespace alloy {

struct ComponentInfo {
  std::string name;       // For example "prometheus.scrape".
  std::string local_id;   // For example "prometheus.scrape.a".
  std::string module_id;  // The id of the module that contains it; empty at the root.
  std::string label;      // The block's label, such as "a", or empty if it has none.
  Health health;
  // The latest health changes since the first problem, oldest first. Only listings fill this in.
  std::vector<Health> health_history = {};
  // The edges are given as local ids of components in the same module.
  std::vector<std::string> references_to;
  std::vector<std::string> referenced_by;
  std::vector<std::string> data_flow_edges_to;
  // The ids of the modules that the component contains.
  std::vector<std::string> created_module_ids;
  // Tells whether this kind of component can show the data that passes through it.
  bool supports_live_debugging = false;
  Role role = Role::other;  // Only component listings fill this in.

  // JSON arrays of attributes and blocks (see schema/json.h), which are only filled in when a
  // single component is requested.
  LazyJson arguments = "[]";
  LazyJson exports = "[]";
  LazyJson debug_info = "[]";

  std::string global_id() const {
    return module_id.empty() ? local_id : module_id + "/" + local_id;
  }
};

// The arguments and exports of a component, as expressions see them.
struct ComponentValues {
  Value arguments;
  Value exports;
};

// Every function may be called from any thread.
class ComponentDirectory {
 public:
  virtual ~ComponentDirectory() = default;

  // The components of a module, without arguments, exports and debug info. Fails with not_found,
  // "module not found", for a module that does not exist; the root's id is empty.
  virtual Result<std::vector<ComponentInfo>> list_components(std::string_view module_id) const = 0;
  // Everything about the component with this global id.
  virtual std::optional<ComponentInfo> find_component(std::string_view global_id) const = 0;
  // The names ("prometheus.scrape") of the unhealthy components at the root, one each. Those
  // that only suffer from a failing server are left out.
  virtual std::vector<std::string> unhealthy_components() const = 0;
  // Returns the unhealthy local values, imports and other blocks that are no components, also those
  // in modules.
  virtual std::vector<ComponentInfo> unhealthy_blocks() const { return {}; }
  // Tells whether the component exists.
  virtual bool has_component(std::string_view global_id) const = 0;
  // Returns nothing if the component doesn't exist or isn't a built-in one.
  virtual std::optional<ComponentValues> values_of(std::string_view /*global_id*/) const {
    return std::nullopt;
  }
  // Adds the metrics of all components with their labels, including metrics that aren't exposed.
  virtual void collect_component_metrics(MetricSink&) const {}
};

}  // namespace alloy
