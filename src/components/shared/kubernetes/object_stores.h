// Stores a cluster's objects and the targets that depend on them, and finds the targets that a
// change of an object affects.
#pragma once

#include <functional>
#include <list>
#include <map>
#include <set>
#include <string>
#include <unordered_map>
#include <vector>

#include "base/memory/target_room.h"
#include "components/shared/kubernetes/api/informer.h"
#include "components/shared/kubernetes/roles.h"

namespace alloy::discovery::kubernetes {

// Counts added, changed and deleted objects.
struct ChangeCounts {
  size_t added = 0;
  size_t updated = 0;
  size_t deleted = 0;
};

class ObjectStores {
 public:
  ObjectStores(const Role& role, Attachments attachments)
      : role_(role), attachments_(attachments) {}

  // Applies changes of objects of one type. A complete list covers `name_space`, or all namespaces
  // if that is empty.
  ChangeCounts apply(const ObjectType& type, const std::string& name_space, ObjectChanges changes);
  // Rebuilds and returns the outdated target groups; those of deleted objects are empty. An object
  // stays outdated if `is_ready` (which may be null) says that its dependencies aren't known yet,
  // or if it is new and memory is short.
  std::vector<TargetGroup> make_groups(
      const std::function<bool(const std::string&)>& is_ready = nullptr);
  // Tells whether the last call had no memory for some object.
  bool is_memory_short() const { return room_.waiting() > 0; }
  // Returns an error for each object that has got no targets, because they would be too large.
  std::vector<Error> take_refusals() { return std::exchange(refusals_, {}); }
  // Target groups with these sources replace an earlier watch's, so memory shortage doesn't stop
  // them.
  void keep_places(std::set<std::string> sources) { former_sources_ = std::move(sources); }

 private:
  using Store = std::unordered_map<std::string, ClusterObjectPointer>;

  void mark(const ObjectType& type, const std::string& key);
  void forget_unmade(const std::string& key);
  TargetGroup make_group(const std::string& key);
  void remember(const std::string& key, std::set<std::string> asked);

  const Role& role_;
  Attachments attachments_;
  std::map<const ObjectType*, Store> stores_;
  std::set<std::string> outdated_;  // The keys of the objects whose targets must be rebuilt.
  // The keys of the objects that have never had targets. The newest comes first, so that the memory
  // that a deleted pod frees goes to its replacement.
  std::list<std::string> unmade_;
  std::unordered_map<std::string_view, std::list<std::string>::iterator> place_in_unmade_;
  std::set<std::string> former_sources_;
  std::vector<Error> refusals_;
  static constexpr size_t group_bytes = 8 << 10;
  TargetRoom room_{group_bytes};
  // Maps the targets of an object to the objects that they depend on, and vice versa.
  std::unordered_map<std::string, std::set<std::string>> asked_;
  std::unordered_map<std::string, std::set<std::string>> askers_;
};

}  // namespace alloy::discovery::kubernetes
