#include "components/otelcol/processor/k8sattributes/pod_directory.h"

namespace alloy::otelcol::k8sattributes {
namespace {

constexpr std::string_view container_id = "container.id";

// Empty if the pod can't be found by this source.
std::string value_of(const SourceArguments& source, const PodObject& pod, const Facts& facts) {
  const bool is_connection = source.from == "connection";
  // A node's pods on the host network all have the same address. An attribute with a pod's address
  // still counts, as in Grafana Alloy.
  if (is_connection && pod.is_on_host_network) return "";
  if (is_connection || source.name == "host.name" || source.name == "ip") return pod.ip;
  const auto found = facts.find(source.name);
  return found == facts.end() ? "" : found->second;
}

// The keys of a pod for one association: one per container if their ids are a source.
void add_keys(const std::vector<SourceArguments>& sources, const PodObject& pod, const Facts& facts,
              std::set<std::string>& keys) {
  const auto add = [&](const std::string& container) {
    std::string key;
    for (const SourceArguments& source : sources) {
      const std::string value =
          source.name == container_id ? container : value_of(source, pod, facts);
      if (value.empty()) return;
      append_to_key(key, source, value);
    }
    keys.insert(std::move(key));
  };
  if (std::ranges::find(sources, container_id, &SourceArguments::name) == sources.end()) {
    return add("");
  }
  for (const PodContainer& container : pod.containers) add(container.id);
}

std::string id_of_pod(const kubernetes::ClusterObject& pod) { return pod.meta.uid + pod.key(); }

}  // namespace

void append_to_key(std::string& key, const SourceArguments& source, std::string_view value) {
  key += value;
  key += '\n';
  if (source.from != "connection") key += source.name;
  key += '\n';
}

void PodDirectory::apply(std::span<const kubernetes::ObjectWatch::Change> changes, SteadyTime now) {
  // Pods are applied last, so that their metadata isn't built twice after a full list.
  for (const auto& change : changes)
    if (change.type != &pod_type) apply_to_other(change);
  for (const auto& change : changes)
    if (change.type == &pod_type) apply_to_pod(change, now);
}

void PodDirectory::apply_to_pod(const kubernetes::ObjectWatch::Change& change, SteadyTime now) {
  if (change.after != nullptr) {
    KnownPod& known = pods_[id_of_pod(*change.after)];
    known.kept_until = SteadyTime::max();
    set_pod(known, std::static_pointer_cast<const PodObject>(change.after));
  }
  // After a new list, another pod may have taken the name.
  if (change.before == nullptr ||
      (change.after && change.after->meta.uid == change.before->meta.uid))
    return;
  const auto gone = pods_.find(id_of_pod(*change.before));
  if (gone == pods_.end()) return;
  gone->second.kept_until = now + arguments_->pod_delete_grace_period;
  deleted_.emplace_back(gone->second.kept_until, gone->first);
  renew_claims(gone->second);
}

void PodDirectory::apply_to_other(const kubernetes::ObjectWatch::Change& change) {
  const auto id_of = [&](const kubernetes::ClusterObject& object) -> const std::string& {
    return change.type->is_namespaced ? object.meta.uid : object.meta.name;
  };
  const auto* object = static_cast<const Workload*>(change.after.get());
  Facts facts = object == nullptr ? Facts() : extraction_.facts_of(*change.type, *object);
  {
    const MutexLock lock(mutex_);
    FactsById& all = others_[change.type];
    if (change.before != nullptr) all.erase(id_of(*change.before));
    if (!facts.empty()) all[id_of(*object)] = std::make_shared<const Facts>(std::move(facts));
  }
  if (change.before && (object == nullptr || object->meta.uid != change.before->meta.uid)) {
    const std::string& uid = change.before->meta.uid;
    if (dependents_.contains(uid)) {
      deleted_owners_.insert(uid);
    } else {
      around_.controllers.erase(uid);
    }
  }
  if (object == nullptr) return;
  if (change.type == &replica_set_type) set_controller(*object, "Deployment");
  if (change.type == &job_type) set_controller(*object, "CronJob");
  if (change.type == &namespace_type && object->meta.name == system_namespace &&
      std::exchange(around_.cluster_uid, object->meta.uid) != object->meta.uid) {
    for (auto& [id, known] : pods_) renew_claims(known);
  }
}

void PodDirectory::set_controller(const Workload& object, std::string_view kind) {
  OwnerWithId controller;
  for (const OwnerWithId& owner : object.owners)
    if (owner.is_controller && owner.kind == kind) controller = owner;
  const auto [known, is_new] = around_.controllers.try_emplace(object.meta.uid, controller);
  if (!is_new && known->second == controller) return;
  known->second = std::move(controller);
  const auto dependents = dependents_.find(object.meta.uid);
  if (dependents == dependents_.end()) return;
  for (KnownPod* pod : dependents->second) renew_claims(*pod);
}

// Setting a null pod removes all index entries that refer to `known`.
void PodDirectory::set_pod(KnownPod& known, std::shared_ptr<const PodObject> pod) {
  const auto before = std::exchange(known.pod, std::move(pod));
  const std::vector<OwnerWithId> none;
  const std::vector<OwnerWithId>& owners = known.pod ? known.pod->owners : none;
  for (const OwnerWithId& owner : owners) dependents_[owner.uid].insert(&known);
  for (const OwnerWithId& owner : before ? before->owners : none) {
    const auto dependents = dependents_.find(owner.uid);
    if (dependents == dependents_.end() ||
        std::ranges::find(owners, owner.uid, &OwnerWithId::uid) != owners.end())
      continue;
    dependents->second.erase(&known);
    if (!dependents->second.empty()) continue;
    dependents_.erase(dependents);
    if (deleted_owners_.erase(owner.uid) > 0) around_.controllers.erase(owner.uid);
  }
  renew_claims(known);
}

void PodDirectory::renew_claims(KnownPod& known) {
  std::set<std::string> keys;
  std::shared_ptr<const PodFacts> facts;
  if (known.pod != nullptr) {
    Facts identifying;
    facts =
        std::make_shared<const PodFacts>(extraction_.facts_of(*known.pod, around_, identifying));
    if (extraction_.ignores(*known.pod)) facts = nullptr;
    for (const AssociationArguments& association : arguments_->associations)
      add_keys(association.sources, *known.pod, identifying, keys);
  }
  const MutexLock lock(mutex_);
  for (const auto claim : std::exchange(known.claims, {})) claims_.erase(claim);
  for (const std::string& key : keys) {
    Claim claim{.key = key,
                .is_alive = known.kept_until == SteadyTime::max() && !known.pod->is_finished,
                .started = known.pod->started,
                .serial = ++serial_};
    known.claims.push_back(claims_.emplace(std::move(claim), facts).first);
  }
}

SteadyTime PodDirectory::forget_deleted(SteadyTime now) {
  for (; !deleted_.empty() && deleted_.front().first <= now; deleted_.pop_front()) {
    const auto known = pods_.find(deleted_.front().second);
    // A pod comes back if it matches the filter again.
    if (known == pods_.end() || known->second.kept_until > now) continue;
    set_pod(known->second, nullptr);
    pods_.erase(known);
  }
  return deleted_.empty() ? SteadyTime::max() : deleted_.front().first;
}

std::shared_ptr<const PodFacts> PodDirectory::find_pod(std::string_view key) const {
  const MutexLock lock(mutex_);
  const auto found = claims_.lower_bound(key);
  return found != claims_.end() && found->first.key == key ? found->second : nullptr;
}

std::shared_ptr<const Facts> PodDirectory::find(const kubernetes::ObjectType& type,
                                                std::string_view id) const {
  const MutexLock lock(mutex_);
  const auto all = others_.find(&type);
  if (all == others_.end()) return nullptr;
  const auto found = all->second.find(id);
  return found == all->second.end() ? nullptr : found->second;
}

}  // namespace alloy::otelcol::k8sattributes
