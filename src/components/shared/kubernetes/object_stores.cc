// Stores Kubernetes objects, and builds the targets that depend on them.
#include "components/shared/kubernetes/object_stores.h"

#include <algorithm>
#include <unordered_set>

#include "components/shared/kubernetes/object_ceiling.h"

namespace alloy::discovery::kubernetes {

ChangeCounts ObjectStores::apply(const ObjectType& type, const std::string& name_space,
                                 ObjectChanges changes) {
  Store& store = stores_[&type];
  ChangeCounts counts;
  if (changes.is_complete) {
    std::unordered_set<std::string_view> present;
    for (const ObjectChange& change : changes.changes) present.insert(change.key);
    std::erase_if(store, [&](const auto& entry) {
      const auto& [key, object] = entry;
      if (!name_space.empty() && object->meta.name_space != name_space) return false;
      if (present.contains(key)) return false;
      ++counts.deleted;
      mark(type, key);
      if (&type == role_.type) forget_unmade(key);
      return true;
    });
  }
  for (ObjectChange& change : changes.changes) {
    const auto known = store.find(change.key);
    if (change.object == nullptr) {
      if (known == store.end()) continue;
      ++counts.deleted;
      store.erase(known);
      mark(type, change.key);
      if (&type == role_.type) forget_unmade(change.key);
      continue;
    } else if (known == store.end()) {
      ++counts.added;
      // An object that replaces another before targets are next built needn't wait for free memory.
      if (&type == role_.type && !outdated_.contains(change.key) &&
          former_sources_.erase(std::string(role_.source_prefix) + change.key) == 0) {
        unmade_.push_front(change.key);
        place_in_unmade_.emplace(unmade_.front(), unmade_.begin());
      }
      store.emplace(change.key, std::move(change.object));
    } else {
      const bool is_same = type.equal(*known->second, *change.object);
      counts.updated += changes.is_complete && is_same ? 0 : 1;
      // Updates such as heartbeats change no field that targets use.
      if (is_same) continue;
      known->second = std::move(change.object);
    }
    mark(type, change.key);
  }
  return counts;
}

void ObjectStores::mark(const ObjectType& type, const std::string& key) {
  if (&type == role_.type && !place_in_unmade_.contains(key)) outdated_.insert(key);
  const auto found = askers_.find(Lookup::name_of(type, key));
  if (found != askers_.end()) outdated_.insert(found->second.begin(), found->second.end());
}

std::vector<TargetGroup> ObjectStores::make_groups(
    const std::function<bool(const std::string&)>& is_ready) {
  std::vector<TargetGroup> groups;
  groups.reserve(outdated_.size());
  std::erase_if(outdated_, [&](const std::string& key) {
    if (is_ready && !is_ready(key)) return false;
    groups.push_back(make_group(key));
    return true;
  });
  const auto made = [this] { return stores_[role_.type].size() - unmade_.size(); };
  room_.begin(made());
  for (auto next = unmade_.begin(); next != unmade_.end();) {
    const std::string& key = *next++;
    if (is_ready && !is_ready(key)) continue;
    if (!room_.admit()) break;
    groups.push_back(make_group(key));
    forget_unmade(key);
    // Groups differ much in size and allocate at once, so memory use is measured repeatedly.
    constexpr size_t groups_per_measurement = 64;
    if (groups.size() % groups_per_measurement == 0) room_.begin(made());
  }
  room_.keep_places(made());
  std::ranges::sort(groups, {}, &TargetGroup::source);
  return groups;
}

void ObjectStores::forget_unmade(const std::string& key) {
  if (const auto place = place_in_unmade_.extract(key)) unmade_.erase(place.mapped());
}

TargetGroup ObjectStores::make_group(const std::string& key) {
  TargetGroup group{.source = std::string(role_.source_prefix) + key, .targets = {}};
  const Store& objects = stores_[role_.type];
  const auto found = objects.find(key);
  if (found == objects.end()) {
    remember(key, {});
    return group;
  }
  Lookup lookup([this](const ObjectType& type, const std::string& other) -> const ClusterObject* {
    const Store& store = stores_[&type];
    const auto object = store.find(other);
    return object == store.end() ? nullptr : object->second.get();
  });
  auto targets = alloy::kubernetes::for_one_object(
      [&] { return role_.make_targets(*found->second, lookup, attachments_); });
  if (targets) {
    group.targets = *std::move(targets);
  } else {
    refusals_.push_back(std::move(targets).error().with_context(key));
  }
  remember(key, lookup.asked());
  return group;
}

void ObjectStores::remember(const std::string& key, std::set<std::string> asked) {
  const auto found = asked_.find(key);
  if (found != asked_.end()) {
    for (const std::string& name : found->second) {
      if (asked.contains(name)) continue;
      const auto askers = askers_.find(name);
      askers->second.erase(key);
      if (askers->second.empty()) askers_.erase(askers);
    }
  }
  for (const std::string& name : asked) askers_[name].insert(key);
  if (asked.empty()) {
    asked_.erase(key);
  } else {
    asked_[key] = std::move(asked);
  }
}

}  // namespace alloy::discovery::kubernetes
