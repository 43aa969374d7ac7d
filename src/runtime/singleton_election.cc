#include "runtime/singleton_election.h"

#include <algorithm>
#include <numeric>

#include "component/combining.h"
#include "runtime/lifecycle.h"
#include "runtime/nodes/component_node.h"

namespace alloy::runtime {
namespace {

// A custom component or a foreach always counts, because it may contain a singleton.
bool may_hold_singleton(const Member& member) {
  return member.node->is_component() &&
         (dynamic_cast<const ComponentNode*>(member.node.get()) == nullptr ||
          may_be_singleton(member.binding->text.tree().block->body));
}

// Groups the nodes that may hold singletons and send data to each other, or to the same combining
// component.
std::map<uint32_t, std::vector<uint32_t>> find_bound_members(const Structure& structure) {
  const size_t size = structure.members.size();
  std::vector<bool> holds(size);
  std::vector<bool> binds(size);
  for (const uint32_t index : structure.order) {
    const Member& member = structure.members[index];
    holds[index] = may_hold_singleton(member);
    binds[index] = holds[index] || combines_its_input(member.node->name());
    for (const uint32_t used : structure.graph.dependencies(index))
      if (binds[used]) binds[index] = true;
  }
  std::vector<uint32_t> parents(size);
  std::iota(parents.begin(), parents.end(), 0U);
  const auto root_of = [&](uint32_t index) {
    while (parents[index] != index) {
      parents[index] = parents[parents[index]];
      index = parents[index];
    }
    return index;
  };
  std::vector<bool> is_reached = holds;
  for (size_t left = structure.order.size(); left > 0; --left) {
    const uint32_t index = structure.order[left - 1];
    for (const uint32_t used : structure.graph.dependencies(index)) {
      if (!is_reached[index] || !binds[used]) continue;
      is_reached[used] = true;
      parents[root_of(used)] = root_of(index);
    }
  }
  std::map<uint32_t, std::vector<uint32_t>> sets;
  for (uint32_t index = 0; index < size; ++index) {
    const auto is_binding = [&](uint32_t other) -> bool { return is_reached[other]; };
    if (holds[index] && (std::ranges::any_of(structure.graph.dependencies(index), is_binding) ||
                         std::ranges::any_of(structure.graph.dependants(index), is_binding)))
      sets[root_of(index)].push_back(index);
  }
  return sets;
}

}  // namespace

uint64_t SingletonElection::key_of(const Node& node) const {
  return cluster::string_key(module_id_ + "/" + node.id());
}

void SingletonElection::find_groups(const Structure& structure) {
  if (cluster_ == nullptr) return;
  const MutexLock lock(mutex_);
  groups_.clear();
  for (const auto& [root, members] : find_bound_members(structure)) {
    const auto group = std::make_shared<cluster::SingletonGroup>();
    for (const uint32_t index : members) {
      group->push_back(key_of(*structure.members[index].node));
      groups_[index] = group;
    }
    std::ranges::sort(*group);
  }
  // All singletons that lead to the same combining component are in one group.
  followers_.assign(structure.members.size(), false);
  std::vector<std::shared_ptr<const cluster::SingletonGroup>> sources(structure.members.size());
  for (size_t left = structure.order.size(); left > 0 && !groups_.empty(); --left) {
    const uint32_t index = structure.order[left - 1];
    const Member& member = structure.members[index];
    const auto& users = structure.graph.dependants(index);
    if (const auto own = groups_.find(index); own != groups_.end()) {
      if (is_always_singleton(member.binding->text.tree().block->body))
        sources[index] = own->second;
    } else if (!users.empty() && std::ranges::all_of(users, [&](uint32_t user) {
                 return sources[user] != nullptr;
               })) {
      sources[index] = sources[users.front()];
      followers_[index] = combines_its_input(member.node->name());
      if (followers_[index]) groups_[index] = sources[index];
    }
  }
}

SingletonContext SingletonElection::context_of(const Structure& structure, uint32_t index) {
  SingletonContext context = structure.content.singleton;
  const MutexLock lock(mutex_);
  if (const auto own = groups_.find(index); !context.group && own != groups_.end())
    context.group = own->second;
  context.is_follower = index < followers_.size() && followers_[index];
  return context;
}

bool SingletonElection::is_elected(const Node& node, const SingletonContext& context) {
  if (cluster_ == nullptr) return true;
  const auto group = context.group ? *context.group : cluster::SingletonGroup{key_of(node)};
  const MutexLock lock(mutex_);
  const auto fellow = std::ranges::find_if(
      candidacies_, [&](const auto& entry) { return entry.second->group == group; });
  const auto candidacy =
      fellow != candidacies_.end()
          ? fellow->second
          : std::make_shared<Candidacy>(group, cluster_->offer_singletons(group),
                                        cluster_->view()->runs_singletons(group));
  candidacies_[node.id()] = candidacy;
  return candidacy->is_elected;
}

void SingletonElection::withdraw(const Node& node) {
  const MutexLock lock(mutex_);
  candidacies_.erase(node.id());
}

void SingletonElection::withdraw_removed(const Structure& structure) {
  const MutexLock lock(mutex_);
  std::erase_if(candidacies_, [&](const auto& entry) {
    const auto member = structure.by_id.find(entry.first);
    return member == structure.by_id.end() ||
           !may_be_singleton(structure.members[member->second].binding->text.tree().block->body);
  });
}

bool SingletonElection::is_elsewhere(const Node& node) {
  const MutexLock lock(mutex_);
  const auto found = candidacies_.find(node.id());
  return found != candidacies_.end() && !found->second->is_elected;
}

void SingletonElection::follow(std::function<void()> changed) {
  if (cluster_ == nullptr) return;
  subscription_ = cluster_->subscribe([this, changed = std::move(changed)] {
    bool has_changed = false;
    {
      const MutexLock lock(mutex_);
      const auto view = cluster_->view();
      for (const auto& [id, candidacy] : candidacies_) {
        const bool runs = view->runs_singletons(candidacy->group);
        if (std::exchange(candidacy->is_elected, runs) != runs) has_changed = true;
      }
    }
    if (has_changed) changed();
  });
}

void SingletonElection::end() {
  subscription_ = {};
  const MutexLock lock(mutex_);
  candidacies_.clear();
}

}  // namespace alloy::runtime
