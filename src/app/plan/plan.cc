#include "app/plan/plan.h"

#include <algorithm>
#include <set>

#include "base/text.h"
#include "component/registry.h"
#include "component/role.h"

namespace alloy::app::plan {
namespace {

std::vector<ChangedArgument> changed_arguments(const OutlinedBlock& before,
                                               const OutlinedBlock& after) {
  std::vector<ChangedArgument> changed;
  for (const auto& [path, was] : before.settings) {
    const auto is = after.settings.find(path);
    if (is == after.settings.end())
      changed.push_back({path, was.shown, ""});
    else if (is->second.meaning != was.meaning)
      changed.push_back({path, was.shown, is->second.shown});
  }
  for (const auto& [path, is] : after.settings)
    if (!before.settings.contains(path)) changed.push_back({path, "", is.shown});
  std::ranges::sort(changed, {}, &ChangedArgument::path);
  return changed;
}

std::string_view first_name_of(std::string_view path) {
  return path.substr(0, path.find_first_of(".["));
}

bool reopens_port(const std::string& name, const std::vector<ChangedArgument>& changed) {
  const auto types = built_in_components();
  const auto type = std::ranges::find(types, name, &ComponentType::name);
  return type != types.end() && std::ranges::any_of(changed, [&](const ChangedArgument& argument) {
           return is_listening_argument(**type, first_name_of(argument.path));
         });
}

size_t count_endpoints(const OutlinedBlock& block) {
  std::set<std::string_view> endpoints;
  for (const auto& [path, setting] : block.settings)
    if (path.starts_with("endpoint["))
      endpoints.insert(std::string_view(path).substr(0, path.find('.')));
  return endpoints.size();
}

// Returns the ids of the blocks that lead to a running component, as an outline has them, the
// outermost first.
std::vector<std::string> blocks_above(std::string_view global_id) {
  std::vector<std::string> ids;
  std::string id;
  bool is_item = false;
  for (const std::string_view part : split(global_id, '/')) {
    id += is_item ? "*" : part;
    if (!is_item) ids.push_back(id);
    id += '/';
    is_item = !is_item && part.starts_with("foreach.");
  }
  return ids;
}

// Returns what becomes of the data that waits in a component; empty if it stays where it is.
std::string_view fate_of(const std::string& id, const Outline& before, const Outline& after) {
  std::string_view fate;
  for (const std::string& block : blocks_above(id)) {
    const auto was = before.find(block);
    if (was == before.end()) break;
    const auto is = after.find(block);
    if (is == after.end())
      return "it loses its owner, unless a new component has the same destination";
    if (count_endpoints(is->second) < count_endpoints(was->second))
      return "what waits for a removed endpoint loses its owner";
    for (const ChangedArgument& argument : changed_arguments(was->second, is->second)) {
      if (was->second.has_hidden_components || argument.path == "lifecycle.enabled" ||
          argument.path.ends_with(".for_each"))
        fate = "it may lose its owner; only the reload can tell";
      else if (was->second.name == "otelcol.processor.batch" && argument.path.starts_with("output"))
        fate = "what waits for an output loses its owner if none leads to the same destination";
    }
  }
  return fate;
}

}  // namespace

Plan make_plan(const Outline& before, const Outline& after, const Running& running) {
  std::map<std::string, Change> changes;
  for (const auto& [id, was] : before)
    if (!after.contains(id)) changes[id] = {.action = "remove", .id = id};
  for (const auto& [id, is] : after) {
    const auto was = before.find(id);
    const bool is_new = was == before.end();
    Change change{.action = is_new ? "add" : "change",
                  .id = id,
                  .arguments = changed_arguments(is_new ? OutlinedBlock() : was->second, is)};
    if (!is_new && reopens_port(is.name, change.arguments)) {
      change.action = "restart";
      change.reason = "its server starts anew";
    }
    if (is_new || !change.arguments.empty()) changes[id] = std::move(change);
  }
  Plan plan;
  for (const auto& [id, component] : running) {
    const bool stays = std::ranges::none_of(blocks_above(id), [&](const std::string& block) {
      return before.contains(block) && !after.contains(block);
    });
    if (component.has_ended && stays) {
      Change& change = changes[id];
      change = {"restart", id, std::move(change.arguments), "it has ended"};
    }
    if (component.waiting_items == 0) continue;
    if (const std::string_view fate = fate_of(id, before, after); !fate.empty())
      plan.data_at_risk.push_back({id, component.waiting_items, fate});
  }
  for (auto& [id, change] : changes) plan.changes.push_back(std::move(change));
  return plan;
}

}  // namespace alloy::app::plan
