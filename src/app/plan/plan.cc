#include "app/plan/plan.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "base/text.h"
#include "component/registry.h"
#include "component/role.h"
#include "components/shared/outgoing/storage/served_by.h"

namespace alloy::app::plan {
namespace {

using Action = runtime::ReloadEffect::Action;
using Changes = std::map<std::string, Change>;

constexpr std::string_view loses_owner =
    "it loses its owner, unless a new component has the same destination";
constexpr std::string_view endpoint_loses_owner =
    "what waits for a removed endpoint loses its owner";

std::vector<ChangedArgument> changed_arguments(const BlockSettings& before,
                                               const BlockSettings& after) {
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

std::string_view name_in(std::string_view global_id) {
  const std::string_view id = global_id.substr(global_id.rfind('/') + 1);
  return id.substr(0, id.rfind('.'));
}

const ComponentType* type_named(std::string_view name) {
  const auto types = built_in_components();
  const auto type = std::ranges::find(types, name, &ComponentType::name);
  return type != types.end() ? *type : nullptr;
}

// The type is null for a block that is no built-in component.
Change change_of(const std::string& id, const ComponentType* type,
                 std::vector<ChangedArgument> arguments) {
  const bool reopens_port =
      type != nullptr && std::ranges::any_of(arguments, [&](const ChangedArgument& argument) {
        return is_listening_argument(*type, first_name_of(argument.path));
      });
  if (reopens_port) return {"restart", id, std::move(arguments), "its server starts anew"};
  return {"change", id, std::move(arguments)};
}

size_t count_endpoints(const BlockSettings& block) {
  std::set<std::string_view> endpoints;
  for (const auto& [path, setting] : block.settings)
    if (path.starts_with("endpoint["))
      endpoints.insert(std::string_view(path).substr(0, path.find('.')));
  return endpoints.size();
}

// Returns the ids of the blocks that enclose a running component, outermost first, in the form that
// a configuration's sketch uses.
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
std::string_view fate_of(const std::string& id, const Settings& before, const Settings& after) {
  std::string_view fate;
  for (const std::string& block : blocks_above(id)) {
    const auto was = before.find(block);
    if (was == before.end()) break;
    const auto is = after.find(block);
    if (is == after.end()) return loses_owner;
    if (count_endpoints(is->second) < count_endpoints(was->second)) return endpoint_loses_owner;
    for (const ChangedArgument& argument : changed_arguments(was->second, is->second)) {
      if (was->second.has_hidden_components || argument.path == "lifecycle.enabled" ||
          argument.path.ends_with(".for_each"))
        fate = "it may lose its owner; only the reload can tell";
      else if (argument.path.starts_with("output"))
        fate = "what waits for an output loses its owner if none leads to the same destination";
    }
  }
  return fate;
}

bool has_own_backends(const std::string& id) {
  const ComponentType* const type = type_named(name_in(id));
  return type != nullptr && role_of(*type) == Role::destination;
}

// Returns the items of foreach blocks that a component is in.
std::vector<std::string_view> items_above(std::string_view global_id) {
  std::vector<std::string_view> parts = split(global_id, '/');
  std::erase_if(parts, [](std::string_view part) { return !part.starts_with("foreach_"); });
  return parts;
}

// Returns a writer's or exporter's queue readers whose backlog no destination would take over.
std::vector<std::string> orphans_of(const std::string& id, const Running& running,
                                    const runtime::ReloadEffects& effects) {
  const auto keys_of = [](const RunningComponent& component) {
    return std::vector(component.reader_keys.begin(), component.reader_keys.end());
  };
  const std::vector<std::string> former = keys_of(running.at(id));
  std::vector<outgoing::NextOutput> own;
  std::vector<std::string> of_family;
  for (const auto& [other, effect] : effects) {
    if (name_in(other) != name_in(id)) continue;
    // A backlog only moves into or out of a foreach item if the writer gets a new destination.
    const auto is_new = [&](const std::string& key) {
      return !running.contains(other) || !outgoing::is_served_by(key, keys_of(running.at(other)));
    };
    if (items_above(other) != items_above(id) && std::ranges::none_of(effect.reader_keys, is_new))
      continue;
    const bool is_kept = effect.action == Action::keep && running.contains(other);
    for (const std::string& key : is_kept ? running.at(other).reader_keys : effect.reader_keys) {
      of_family.push_back(key);
      if (other == id) own.push_back({key, {}});
    }
  }
  // A destination that another component drops isn't this component's new address or token.
  for (const auto& [other, component] : running) {
    const auto effect = effects.find(other);
    if (other == id || effect == effects.end()) continue;
    const Action action = effect->second.action;
    const std::set<std::string>& keys = effect->second.reader_keys;
    if (action != Action::remove && (action != Action::change || keys.empty())) continue;
    std::erase_if(own, [&](const outgoing::NextOutput& next) {
      return outgoing::is_served_by(next.key, keys_of(component)) &&
             !outgoing::is_served_by(next.key, std::vector(keys.begin(), keys.end()));
    });
  }
  const auto heirs = outgoing::find_heirs(former, own, outgoing::Inheritance::same_owner);
  std::vector<std::string> orphans;
  for (size_t i = 0; i < former.size(); ++i)
    if (heirs[i].empty() && !outgoing::is_served_by(former[i], of_family))
      orphans.push_back(former[i]);
  return orphans;
}

// The backlog of a processor belongs to the destinations of the exporters behind it.
std::string_view fate_among(const std::vector<std::string>& orphans,
                            const RunningComponent& component) {
  const auto lost = std::ranges::count_if(component.reader_keys, [&](const std::string& key) {
    return std::ranges::any_of(orphans, [&](const std::string& orphan) {
      return outgoing::is_served_by(orphan, {&key, 1});
    });
  });
  if (lost == 0) return "";
  return lost < std::ssize(component.reader_keys) ? endpoint_loses_owner : "it loses its owner";
}

Changes changes_of_texts(const Settings& before, const Settings& after) {
  Changes changes;
  for (const auto& [id, was] : before)
    if (!after.contains(id)) changes[id] = {.action = "remove", .id = id};
  for (const auto& [id, is] : after) {
    const auto was = before.find(id);
    if (was == before.end()) {
      changes[id] = {"add", id, changed_arguments({}, is)};
    } else if (auto arguments = changed_arguments(was->second, is); !arguments.empty()) {
      changes[id] = change_of(id, type_named(is.name), std::move(arguments));
    }
  }
  return changes;
}

bool has_unknown_blocks(const BlockSettings& block) {
  return std::ranges::any_of(block.settings,
                             [](const auto& each) { return each.first.ends_with("].for_each"); });
}

std::vector<ChangedArgument> arguments_in_words(const runtime::ReloadEffect& effect,
                                                const BlockSettings& before,
                                                const BlockSettings& after) {
  // Blocks that come from a list with unknown content can't be numbered.
  const bool has_numbers = !has_unknown_blocks(before) && !has_unknown_blocks(after);
  std::set<std::string_view> paths;
  for (const std::string& path : effect.arguments)
    paths.insert(has_numbers ? std::string_view(path) : first_name_of(path));
  const std::vector<ChangedArgument> of_texts = changed_arguments(before, after);
  const auto is_real = [&](const ChangedArgument& argument) {
    for (std::string_view path = argument.path; !paths.contains(path);) {
      const size_t last = path.find_last_of(".[");
      if (last == std::string_view::npos) return false;
      path = path.substr(0, last);
    }
    return true;
  };
  std::map<std::string_view, ChangedArgument> listed;
  std::vector<const ChangedArgument*> others;
  for (const ChangedArgument& each : of_texts)
    is_real(each) ? (void)listed.emplace(each.path, each) : others.push_back(&each);
  for (const std::string_view path : paths) {
    const auto first = std::ranges::lower_bound(of_texts, path, {}, &ChangedArgument::path);
    if (first != of_texts.end() && first->path.starts_with(path) && is_real(*first)) continue;
    // Decoding moves some arguments within their block, such as bearer_token to authorization.
    const auto written = after.settings.find(std::string(path));
    bool is_moved = false;
    for (const ChangedArgument* each : others) {
      if (written != after.settings.end() ||
          !path.starts_with(each->path.substr(0, each->path.rfind('.') + 1)))
        continue;
      listed.emplace(each->path, *each);
      is_moved = true;
    }
    // A value can change although its text doesn't, as with another file or an imported module.
    const std::string shown = written != after.settings.end() ? written->second.shown : "...";
    if (!is_moved) listed.emplace(path, ChangedArgument{std::string(path), shown, shown});
  }
  std::vector<ChangedArgument> arguments;
  for (auto& [path, argument] : listed) arguments.push_back(std::move(argument));
  return arguments;
}

Changes changes_of_effects(const runtime::ReloadEffects& effects, const Changes& of_texts,
                           const Settings& before, const Settings& after) {
  const BlockSettings none;
  Changes changes;
  for (const auto& [id, effect] : effects) {
    const std::string block = blocks_above(id).back();
    const Change* const written = of_texts.contains(block) ? &of_texts.at(block) : nullptr;
    const BlockSettings& was = before.contains(block) ? before.at(block) : none;
    const BlockSettings& is = after.contains(block) ? after.at(block) : none;
    if (effect.action == Action::add) {
      changes[id] = {"add", id, changed_arguments({}, is)};
    } else if (effect.action == Action::remove) {
      changes[id] = {.action = "remove", .id = id};
    } else if (effect.action == Action::change) {
      changes[id] = change_of(id, effect.type, arguments_in_words(effect, was, is));
    } else if (effect.action == Action::unknown && written != nullptr) {
      changes[id] = {written->action, id, written->arguments, written->reason};
    }
    if (!effect.doubt.empty())
      changes.try_emplace(id, Change{.action = "change", .id = id}).first->second.reason =
          effect.doubt;
  }
  return changes;
}

// Ids contain the names of foreach items. A name that may come from the environment is shown as a
// number instead, and so are the names nested in it.
class ShownIds {
 public:
  // Both settings outlive this object.
  ShownIds(const Settings& before, const Settings& after) : before_(before), after_(after) {}

  std::string of(std::string_view global_id) {
    std::string shown;
    bool hides_names = false;
    std::string_view last = global_id.substr(0, 0);
    for (const std::string_view part : split(global_id, '/')) {
      const std::string_view above(global_id.data(), last.data() + last.size());
      const bool is_child = last.starts_with("foreach.") && part != "*";
      hides_names |= is_child && may_use_environment(above);
      if (!shown.empty()) shown += '/';
      if (is_child && hides_names) {
        auto& numbers = numbers_[std::string(above)];
        shown += fmt::format("#{}", numbers.emplace(part, numbers.size() + 1).first->second);
      } else {
        shown += part;
      }
      last = part;
    }
    return shown;
  }

 private:
  // The sketches don't have the blocks of imported modules.
  bool may_use_environment(std::string_view global_id) const {
    const std::string block = blocks_above(global_id).back();
    const auto does_in = [&](const Settings& settings) {
      return settings.contains(block) && settings.at(block).has_items_from_environment;
    };
    return does_in(before_) || does_in(after_) ||
           !(before_.contains(block) || after_.contains(block));
  }

  const Settings& before_;
  const Settings& after_;
  // Keyed by foreach block and item.
  std::map<std::string, std::map<std::string, size_t>> numbers_;
};

}  // namespace

Plan make_plan(const Settings& before, const Settings& after, const Running& running,
               const runtime::ReloadEffects* effects) {
  Plan plan{.is_prepared = effects != nullptr};
  Changes changes = changes_of_texts(before, after);
  if (plan.is_prepared) changes = changes_of_effects(*effects, changes, before, after);
  const auto is_removed = [&](const std::string& id) {
    return changes.contains(id) && changes.at(id).action == "remove";
  };
  std::vector<std::string> orphans;
  for (const auto& [id, component] : running)
    if (plan.is_prepared && changes.contains(id) && !component.reader_keys.empty() &&
        has_own_backends(id))
      std::ranges::move(orphans_of(id, running, *effects), std::back_inserter(orphans));
  for (const auto& [id, component] : running) {
    const bool stays = !is_removed(id) && std::ranges::none_of(blocks_above(id), is_removed);
    if (component.waiting_items > 0) {
      std::string_view fate = fate_among(orphans, component);
      // A processor's dry run only sees the present exporters, so its configuration text decides.
      if (fate.empty() && (!plan.is_prepared || (changes.contains(id) && !has_own_backends(id))))
        fate = stays ? fate_of(id, before, after) : loses_owner;
      if (!fate.empty()) plan.data_at_risk.push_back({id, component.waiting_items, fate});
    }
    if (component.has_ended && stays) {
      Change& change = changes[id];
      change = {"restart", id, std::move(change.arguments), "it has ended"};
    }
  }
  for (auto& [id, change] : changes) plan.changes.push_back(std::move(change));
  ShownIds shown(before, after);
  for (Change& change : plan.changes) change.id = shown.of(change.id);
  for (DataAtRisk& data : plan.data_at_risk) data.id = shown.of(data.id);
  return plan;
}

}  // namespace alloy::app::plan
