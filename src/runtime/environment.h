// State that all modules of a controller share.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <unordered_map>

#include "base/current.h"
#include "component/file_snapshot.h"
#include "runtime/controller.h"
#include "runtime/guarded_ports.h"
#include "runtime/load_budget.h"
#include "runtime/module_room.h"
#include "runtime/reload/text_offers.h"

namespace alloy::runtime {

struct Preparation;
struct RunningNode;
class Sketch;
using RunningNodes = std::map<std::string, RunningNode>;     // The key is the global id.
using ModuleContents = std::map<std::string, ConfigSource>;  // The key is the import's global id.
// The key is the global id.
using InheritedExports = std::map<std::string, std::shared_ptr<const void>>;

// A component's trial copy stores here what it has read, so the commit needn't read it again.
struct Reading {
  std::shared_ptr<const void> arguments;
  std::shared_ptr<const void> result;
};
using Readings = std::map<std::string, Reading>;  // The key is the global id.

struct Environment {
  ControllerOptions options;
  std::unordered_map<std::string_view, const ComponentType*> components;
  // True during the first load, whose failure ends the program before anything has run.
  std::atomic<bool> is_first_load_of_program = false;
  // Only set in the trial copy of the graph that prepares a reload (load_or_keep.h).
  Preparation* preparation = nullptr;
  // The running nodes; only set in a graph that merely decodes components (port_forecast.h).
  const RunningNodes* forecast_of = nullptr;
  Sketch* sketch = nullptr;  // Only set in a graph whose values may be unknown (sketch.h).
  LoadBudget load_budget;
  GuardedPorts guarded_ports;
  // Counts the updates of processors and writers, after each of which data may go elsewhere.
  std::atomic<uint64_t> pipeline_updates = 0;
  const ModuleRoom::Total blocks_in_modules = std::make_shared<std::atomic<size_t>>(0);
  // With --config.on-failure=keep, a node notifies this event instead of using new content.
  Event content_offered;
  Event text_offered;  // Signals new content of a text source, unless --config.on-failure=keep.
  // While a prepared load is committed, the nodes use the contents that their trial copies used.
  Current<ModuleContents> prepared_modules;
  Current<TextOffers> prepared_texts;  // Also set while several files change together.
  Current<InheritedExports> inherited_exports;
  Current<Readings> prepared_readings;
  // The controller sets this for each load or change, so that all nodes read the same file
  // versions.
  Current<FileSnapshot> files;
  Current<std::string> config_mount;  // Only set if the configuration is in a mount.

  explicit Environment(ControllerOptions o) : options(std::move(o)) {
    for (const ComponentType* type : options.components) components.emplace(type->name, type);
  }
};

// Joins module and component ids: "mod.a" and "local.file.b".
inline std::string join_path(std::string_view module, std::string_view id) {
  if (module.empty()) return std::string(id);
  return fmt::format("{}/{}", module, id);
}

}  // namespace alloy::runtime
