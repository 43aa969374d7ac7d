#include "runtime/reload/preparation.h"

#include <cstdlib>
#include <filesystem>
#include <unistd.h>

#include "component/role.h"
#include "runtime/imports/import_node.h"
#include "runtime/module.h"
#include "runtime/nodes/component_node.h"
#include "runtime/reload/update_order.h"
#include "schema/encode.h"
#include "schema/find_field.h"
#include "schema/guards/guards.h"

namespace alloy::runtime {
namespace {

using Action = ReloadEffect::Action;

void add_differing(std::span<const Field> fields, const void* before, const void* after,
                   const std::string& prefix, std::vector<std::string>& paths);

// A block that was added or removed, or that has a label, is reported as a whole.
void add_differing_blocks(const MemberType& type, void* before, void* after, std::string path,
                          std::vector<std::string>& paths) {
  const bool are_both_there = before != nullptr && after != nullptr;
  if (are_both_there && equal_members(type, before, after)) return;
  if (are_both_there && type.kind == MemberKind::optional) {
    add_differing_blocks(*type.element, type.optional->get(before), type.optional->get(after),
                         std::move(path), paths);
  } else if (are_both_there && type.kind == MemberKind::list) {
    const auto element = [&](void* list, size_t i) {
      return i < type.list->size(list) ? type.list->element(list, i) : nullptr;
    };
    for (size_t i = 0; element(before, i) != nullptr || element(after, i) != nullptr; ++i)
      add_differing_blocks(*type.element, element(before, i), element(after, i),
                           fmt::format("{}[{}]", path, i), paths);
  } else if (are_both_there && type.kind == MemberKind::structure &&
             !find_label(type.schema(), nullptr)) {
    add_differing(type.schema().fields, before, after, path + ".", paths);
  } else {
    paths.push_back(std::move(path));
  }
}

void add_differing(std::span<const Field> fields, const void* before, const void* after,
                   const std::string& prefix, std::vector<std::string>& paths) {
  for (const Field& field : fields) {
    void* const was = const_cast<void*>(field.member_of(before));
    void* const is = const_cast<void*>(field.member_of(after));
    if (field.kind == FieldKind::inlined) {
      add_differing(field.inlined_fields, was, is, prefix, paths);
    } else if (equal_members(*field.type, was, is)) {
      continue;
    } else if (field.kind == FieldKind::block || field.kind == FieldKind::blocks) {
      add_differing_blocks(*field.type, was, is, prefix + std::string(field.name), paths);
    } else {
      paths.push_back(prefix + std::string(field.name));
    }
  }
}

bool is_in_waiting_module(const std::string& id, const RunningNodes& copies) {
  for (size_t end = 0; (end = id.find('/', end + 1)) != std::string::npos;) {
    const auto around = copies.find(id.substr(0, end));
    if (around != copies.end() && around->second.member.node->failure.get() != nullptr) return true;
  }
  return false;
}

bool has_failure_inside(const std::string& id, const RunningNodes& nodes) {
  const std::string prefix = id + "/";
  for (auto at = nodes.lower_bound(prefix); at != nodes.end() && at->first.starts_with(prefix);
       ++at)
    if (at->second.member.node->failure.get() != nullptr) return true;
  return false;
}

// Built-in components may export something else at any time, so their exports are left out.
std::vector<Value> values_used_by(const Binding& binding) {
  std::vector<Value> values;
  for (const NodePointer& node : binding.references)
    if (!node->is_component()) values.push_back(node->value().value_or(Value()));
  for (const auto& [node, field] : binding.uses) {
    if (node->modules().empty()) continue;
    const Value all = node->value().value_or(Value());
    const Value* const used = all.is_object() ? all.as_object()->find(field) : nullptr;
    values.push_back(used != nullptr ? *used : all);
  }
  return values;
}

bool uses_same_values(const Binding& running, const Binding& copy) {
  return std::ranges::equal(values_used_by(running), values_used_by(copy), is_same);
}

bool waits_for_another(const RunningNode& copy) {
  const auto failure = copy.member.node->failure.get();
  return failure != nullptr && failure->cause != failure->health.message;
}

// Tells whether no server can get the handler of this authenticator.
bool is_only_used_for_sending(const RunningNode& authenticator) {
  const StructurePointer structure = authenticator.module->structure();
  const uint32_t index = *structure->find(*authenticator.member.node);
  return std::ranges::all_of(structure->graph.dependants(index), [&](uint32_t user) {
    const auto* const built_in =
        dynamic_cast<const ComponentNode*>(structure->members[user].node.get());
    return built_in != nullptr && role_of(built_in->type()) == Role::destination &&
           !listens(built_in->type());
  });
}

// Tells whether a component with access control uses the node, directly or through local values.
bool is_used_by_server(const RunningNode& used) {
  const StructurePointer structure = used.module->structure();
  std::vector<uint32_t> open = {*structure->find(*used.member.node)};
  for (std::set<uint32_t> seen; !open.empty();) {
    const uint32_t index = open.back();
    open.pop_back();
    for (const uint32_t user : structure->graph.dependants(index)) {
      const Node& node = *structure->members[user].node;
      const auto* const built_in = dynamic_cast<const ComponentNode*>(&node);
      if (built_in != nullptr && built_in->has_guard()) return true;
      if (node.kind() == Node::Kind::local && seen.insert(user).second) open.push_back(user);
    }
  }
  return false;
}

}  // namespace

ControllerOptions options_for_copies(const ControllerOptions& running, Executor& executor,
                                     const Services& services) {
  return {.id = running.id,
          .components = running.components,
          .components_left_out = running.components_left_out,
          .executor = executor,
          .clock = running.clock,
          .log_sink = std::make_shared<LogSink>([](std::string_view) {}),
          .services = services,
          .configured_services = running.configured_services,
          .services_elsewhere = running.services_elsewhere,
          .storage_path = running.storage_path,
          .stability_min = running.stability_min,
          .community_enabled = running.community_enabled,
          .module_lock = running.module_lock,
          .stop = running.stop};
}

std::vector<std::string> differing_arguments(const ComponentType& type, const void* before,
                                             const void* after) {
  std::vector<std::string> paths;
  add_differing(type.arguments->fields, before, after, "", paths);
  return paths;
}

std::shared_ptr<const void> prepared_reading(const Environment& environment,
                                             const std::string& global_id, const Schema& schema,
                                             const void* arguments) {
  const auto readings = environment.prepared_readings.get();
  if (readings == nullptr || !readings->contains(global_id)) return nullptr;
  const Reading& reading = readings->at(global_id);
  return equal(schema, reading.arguments.get(), arguments) ? reading.result : nullptr;
}

PreparationFolder::~PreparationFolder() {
  std::error_code ignored;
  std::filesystem::remove_all(path, ignored);
}

RunningNodes nodes_of(const std::shared_ptr<Module>& root) {
  RunningNodes nodes;
  const StructurePointer structure = root != nullptr ? root->structure() : nullptr;
  if (structure == nullptr) return nodes;
  for (const Member& member : structure->members) {
    if (member.node->is_switched_off() && member.node->failure.get() == nullptr) continue;
    nodes.emplace(join_path(root->id(), member.node->id()), RunningNode{root, member});
    for (const auto& inner : member.node->modules()) nodes.merge(nodes_of(inner));
    if (const auto* import = dynamic_cast<const ImportNode*>(member.node.get()))
      nodes.merge(nodes_of(import->imported()));
  }
  return nodes;
}

RunningNodes switched_off_nodes_of(const std::shared_ptr<Module>& root) {
  RunningNodes nodes;
  const StructurePointer structure = root != nullptr ? root->structure() : nullptr;
  if (structure == nullptr) return nodes;
  for (const Member& member : structure->members) {
    if (member.node->is_switched_off())
      nodes.emplace(join_path(root->id(), member.node->id()), RunningNode{root, member});
    for (const auto& inner : member.node->modules()) nodes.merge(switched_off_nodes_of(inner));
  }
  return nodes;
}

std::set<std::string> with_their_modules(std::set<std::string> ids) {
  for (const std::string& id : std::set(ids)) {
    for (size_t end = 0; (end = id.find('/', end + 1)) != std::string::npos;)
      ids.insert(id.substr(0, end));
  }
  return ids;
}

// A node with a loaded module is never excused: its failure comes from a node inside the module,
// and that node is judged separately.
bool Preparation::excuse(const std::string& global_id, const Member& copy) {
  const auto found = running.find(global_id);
  if (found == running.end() || !excuses_old_failures) return false;
  const Member& member = found->second.member;
  if (member.node->failure.get() == nullptr || !copy.node->modules().empty() ||
      has_failure_inside(global_id, running) ||
      member.binding->text.text() != copy.binding->text.text())
    return false;
  // A node that goes on with its former arguments would miss a change that the others follow.
  if (copy.node->failure.get() != nullptr && member.node->is_ready() &&
      !uses_same_values(*member.binding, *copy.binding))
    return false;
  std::erase_if(port_wishes, [&](const PortWish& wish) { return wish.component == global_id; });
  excused.insert(global_id);
  if (copy.node->failure.get() != nullptr) effects[global_id] = {Action::keep};
  return true;
}

bool Preparation::stands_by_unchanged(const std::string& global_id, const Member& copy) const {
  const auto found = switched_off.find(global_id);
  if (found == switched_off.end()) return false;
  const Binding& binding = *found->second.member.binding;
  return binding.text.text() == copy.binding->text.text() &&
         uses_same_values(binding, *copy.binding);
}

bool Preparation::compare(const std::string& global_id, const ComponentType& type,
                          const void* before, const void* after) {
  ReloadEffect& effect = effects[global_id] = {.type = &type};
  effect.arguments = differing_arguments(type, before, after);
  effect.action = effect.arguments.empty() ? Action::keep : Action::change;
  return effect.action == Action::change;
}

void Preparation::note_added_and_removed(const RunningNodes& copies) {
  for (const auto& [id, copy] : copies) {
    const auto before = running.find(id);
    const bool is_new = before == running.end() || !before->second.member.node->is_ready();
    effects.try_emplace(
        id,
        ReloadEffect{is_new && copy.member.node->is_component() ? Action::add : Action::unknown});
  }
  for (const auto& [id, before] : running) {
    const bool is_known = before.member.node->is_component() && !is_in_waiting_module(id, copies);
    effects.try_emplace(id, ReloadEffect{is_known ? Action::remove : Action::unknown});
  }
}

std::set<std::string> Preparation::with_used_values(std::set<std::string> ids,
                                                    const RunningNodes& copies) const {
  std::vector<RunningNode> open;
  for (const std::string& id : ids)
    if (const auto copy = copies.find(id); copy != copies.end()) open.push_back(copy->second);
  while (!open.empty()) {
    const RunningNode user = std::move(open.back());
    open.pop_back();
    const StructurePointer structure = user.module->structure();
    for (const NodePointer& used : user.member.binding->references) {
      const std::string id = join_path(user.module->id(), used->id());
      // An exported receiver stays the same when its component changes, unless that is switched
      // off.
      const bool is_lost = used->is_switched_off() && !switched_off.contains(id);
      if (may_take_telemetry(*used) && used->modules().empty() && !is_lost) continue;
      const uint32_t* const index = structure->find(*used);
      if (ids.insert(id).second && index != nullptr)
        open.push_back({user.module, structure->members[*index]});
      for (const auto& [inner, offer] : texts)
        if (inner.starts_with(id + "/")) ids.insert(inner);
    }
  }
  return ids;
}

std::set<std::string> Preparation::texts_used_by(std::set<std::string> ids,
                                                 const RunningNodes& copies) const {
  ids = with_used_values(std::move(ids), copies);
  std::erase_if(ids, [&](const std::string& id) { return !texts.contains(id); });
  return ids;
}

void Preparation::note_changed_guard(const Schema& schema, const void* before, const void* after) {
  has_changed_guard |=
      tries_only_texts() && before != nullptr && has_new_guard(schema, before, after);
}

bool Preparation::may_revoke_password(const RunningNodes& copies) const {
  return has_changed_guard || std::ranges::any_of(copies, [&](const auto& each) {
           const auto& [id, copy] = each;
           const auto* const component = find_running<ComponentNode>(id);
           return component != nullptr && component->is_authenticator() && !keeps(id) &&
                  !waits_for_another(copy) && !is_only_used_for_sending(copy);
         });
}

std::set<std::string> Preparation::new_lockouts(const RunningNodes& copies) const {
  const auto lets_nobody_in = [](const RunningNodes& nodes, const std::string& id) {
    const auto* const component = find_node<ComponentNode>(nodes, id);
    return component != nullptr && component->lets_nobody_in();
  };
  std::set<std::string> ids;
  if (!excuses_old_failures || tries_only_texts()) return ids;
  for (const auto& [id, copy] : copies)
    if (lets_nobody_in(copies, id) && !lets_nobody_in(running, id) && is_used_by_server(copy))
      ids.insert(id);
  return ids;
}

std::set<std::string> Preparation::certain_failures(std::set<std::string> failing,
                                                    const RunningNodes& copies) const {
  std::set<std::string> imports;
  for (const auto& [id, copy] : copies)
    if (find_running<ImportNode>(id) != nullptr) imports.insert(id);
  const auto is_new = [&](const std::string& id) { return !texts.at(id).is_refused; };
  std::set<std::string> unknown = with_their_modules(changed_readers);
  // Any custom component may come from an import with new content, or contain one that does.
  if (std::ranges::any_of(texts_used_by(imports, copies), is_new)) {
    unknown.merge(imports);
    for (const auto& [id, copy] : copies)
      if (copy.member.node->is_component() && find_node<ComponentNode>(copies, id) == nullptr)
        unknown.insert(id);
  }
  if (unknown.empty()) return failing;
  std::erase_if(failing, [&](const std::string& id) {
    const auto copy = copies.find(id);
    // A dry-run copy without an error only lacks a port, which another node may be about to
    // release.
    return copy == copies.end() || copy->second.member.node->failure.get() == nullptr ||
           waits_for_another(copy->second) ||
           std::ranges::any_of(with_used_values(with_their_modules({id}), copies),
                               [&](const std::string& used) { return unknown.contains(used); });
  });
  return failing;
}

bool Preparation::keeps(const std::string& global_id) const {
  const auto found = effects.find(global_id);
  return found != effects.end() && found->second.action == Action::keep;
}

std::optional<std::string> Preparation::impossible_folder_of(const std::string& global_id) const {
  const std::filesystem::path own = std::filesystem::path(running_storage_path) / global_id;
  std::error_code ignored;
  if (running.contains(global_id) || is_directory(own, ignored)) return std::nullopt;
  std::filesystem::path nearest = own;
  while (nearest.has_relative_path() && !exists(nearest, ignored)) nearest = nearest.parent_path();
  std::string trial = nearest / ".trial-XXXXXX";
  if (::mkdtemp(trial.data()) == nullptr) return own;
  ::rmdir(trial.c_str());
  return std::nullopt;
}

Result<> Preparation::review_copy(const std::string& global_id) {
  Result<> built = services->dry_run().take_failure();
  effects.try_emplace(global_id, Action::add).first->second.reader_keys =
      services->dry_run().take_readers();
  for (net::DryRunPorts::RefusedBind& bind : ports.take()) {
    if (!bind.port.empty()) {
      port_wishes.push_back({global_id, std::move(bind)});
    } else if (built) {
      built = std::unexpected(std::move(bind.error));
    }
  }
  return built;
}

}  // namespace alloy::runtime
