#include "runtime/nodes/node_scope.h"

#include <algorithm>
#include <map>

#include <fmt/ranges.h>

#include "text/evaluation_budget.h"

namespace alloy::runtime {
namespace {

// Compares an id with names joined by dots: less than 0, 0, or more, as the texts would.
int compare(std::string_view id, Path names) {
  for (size_t i = 0; i < names.size(); ++i) {
    if (i > 0) {
      if (const int order = id.substr(0, 1).compare("."); order != 0) return order;
      id.remove_prefix(1);
    }
    if (const int order = id.substr(0, names[i].size()).compare(names[i]); order != 0) return order;
    id.remove_prefix(names[i].size());
  }
  return id.empty() ? 0 : 1;
}

bool is_unusable(const Node& node, std::string_view export_name) {
  return node.is_switched_off() || node.is_left_behind() || node.lacks_export(export_name);
}

// A tree of the nodes' values, with one level per dot-separated part of their ids.
struct NameTree {
  Value own;
  std::map<std::string_view, NameTree> inner;

  Value as_value() const {
    if (inner.empty()) return own;
    std::vector<Object::Member> members;
    if (own.is_object()) {
      for (const Object::Member& member : own.as_object()->members())
        if (!inner.contains(member.key)) members.push_back(member);
    }
    for (const auto& [name, tree] : inner) members.push_back({std::string(name), tree.as_value()});
    return Value::object(Object::sorted(std::move(members)));
  }
};

}  // namespace

void ModuleVariables::set(std::string name, Value value) {
  values_.emplace_back(std::move(name), std::move(value));
}

Scope::Found ModuleVariables::resolve(Path path) const {
  for (const auto& [name, value] : values_)
    if (name == path.front()) return {value, 1};
  return outer_ != nullptr ? outer_->resolve(path) : Found{};
}

bool ModuleVariables::knows(Path path) const {
  for (const auto& [name, value] : values_)
    if (name == path.front()) return true;
  return outer_ != nullptr && outer_->knows(path);
}

NodeScope::Match NodeScope::find(Path path) const {
  const std::vector<NodePointer>& nodes = binding_->references;
  for (size_t size = path.size(); size > 0; --size) {
    const Path names = path.first(size);
    const auto found = std::ranges::partition_point(
        nodes, [&](const NodePointer& node) { return compare(node->id(), names) < 0; });
    if (found == nodes.end() || compare((*found)->id(), names) != 0) continue;
    // Names that an expression gives as texts may have dots in them.
    const auto dots = static_cast<size_t>(std::ranges::count((*found)->id(), '.'));
    if (dots + 1 == size) return {found->get(), size};
  }
  return {};
}

Scope::Found NodeScope::resolve(Path path) const {
  if (const Match match = find(path); match.node != nullptr) {
    if (is_unusable(*match.node, match.size < path.size() ? path[match.size] : ""))
      return lacking(path);
    if (auto value = match.node->value()) return {*std::move(value), match.size};
  } else if (outer_ != nullptr && outer_->node_at(path) != nullptr) {
    // The components and local values of a template don't hide those around it with other names.
  } else if (Value value = siblings(path.front()); !value.is_null()) {
    // A component's namespace hides anything else of that name, such as functions.
    return {std::move(value), 1};
  }
  if (outer_ == nullptr) return {};
  Found found = outer_->resolve(path);
  return found.names == 0 && outer_->knows(path) ? lacking(path) : std::move(found);
}

Scope::Found NodeScope::lacking(Path path) const {
  const MutexLock lock(mutex_);
  lacking_path_ = fmt::format("{}", fmt::join(path, "."));
  return {};
}

std::string NodeScope::lacking_path() const {
  const MutexLock lock(mutex_);
  return lacking_path_;
}

Value NodeScope::siblings(std::string_view first) const {
  constexpr uint64_t steps_per_node = 8;
  EvaluationBudget* const budget = ThreadBudget::current();
  NameTree root;
  const std::vector<NodePointer>& nodes = binding_->references;
  for (auto at = std::ranges::lower_bound(nodes, first, {}, &Node::id); at != nodes.end(); ++at) {
    if (!(*at)->id().starts_with(first)) break;
    if (budget != nullptr && !budget->take_steps(steps_per_node)) break;
    const auto names = (*at)->path();
    if (names.front() != first || is_unusable(**at, "")) continue;
    auto value = (*at)->value();
    if (!value) continue;
    NameTree* tree = &root;
    for (const std::string_view name : Path(names).subspan(1)) tree = &tree->inner[name];
    tree->own = *std::move(value);
  }
  return root.as_value();
}

const Node* NodeScope::node_at(Path path) const {
  if (const Node* node = find(path).node) return node;
  return outer_ != nullptr ? outer_->node_at(path) : nullptr;
}

bool NodeScope::knows(Path path) const {
  if (find(path).node != nullptr) return true;
  return outer_ != nullptr && outer_->knows(path);
}

}  // namespace alloy::runtime
