// Keeps a current copy of the cluster's objects of selected kinds, for components that need several
// kinds together.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/log.h"
#include "base/mutex.h"
#include "components/shared/kubernetes/api/api_client.h"
#include "components/shared/kubernetes/api/informer.h"

namespace alloy::kubernetes {

// The key is "namespace/name".
using ObjectTable = std::map<std::string, ClusterObjectPointer, std::less<>>;

class ObjectWatch {
 public:
  // Selects the objects of one kind in one namespace, or in all if the namespace is empty.
  struct Wanted {
    const ObjectType* type;
    std::string name_space;
    Selectors selectors;
    // Objects that this filter rejects are dropped on the client side. If it is null, all are kept.
    std::function<bool(const ClusterObject&)> filter = nullptr;
  };

  // A change of one object. `before` is null for an added object, and `after` for a deleted one.
  struct Change {
    const ObjectType* type;
    ClusterObjectPointer before;
    ClusterObjectPointer after;
  };

  ObjectWatch(std::shared_ptr<ApiClient> client, std::vector<Wanted> wanted, Clock& clock,
              Logger logger, ApiHealth* health = nullptr);

  // Watches the cluster until a stop is requested. Call it and all methods below on one strand.
  Task<> run(StopToken stop);

  // Waits for changes and applies them. Returns false if a stop was requested.
  Task<bool> next(StopToken stop, Duration timeout = Duration::max());
  // Returns the changes that the last call of next() applied, in order.
  const std::vector<Change>& changes() const { return changes_; }
  // Tells whether all kinds have been listed once. Until then, the tables are incomplete.
  bool is_complete() const;
  // Tells whether the objects of this kind have been listed once.
  bool is_listed(const ObjectType& type) const;
  // Tells whether the server has forbidden to list a kind that has never been listed.
  bool is_forbidden() const;
  // Describes the kinds that haven't been listed yet, for error messages: "pods: forbidden".
  std::string missing() const;

  const ObjectTable& objects(const ObjectType& type) const;
  template <class T>
  const T* find(const ObjectType& type, std::string_view key) const {
    const ObjectTable& table = objects(type);
    const auto found = table.find(key);
    return found == table.end() ? nullptr : static_cast<const T*>(found->second.get());
  }
  // Returns and clears the message of the latest failure. It is empty if there was none.
  std::string take_failure();

 private:
  struct Followed {
    Wanted wanted;
    bool is_listed = false;
    std::optional<Error> failure;  // Guarded by mutex_.
  };

  Informer make_informer(size_t index);
  void apply(Followed& followed, ObjectChanges changes);

  const std::shared_ptr<ApiClient> client_;
  Clock& clock_;
  const Logger logger_;
  ApiHealth* const health_;
  std::vector<Followed> followed_;
  std::vector<Change> changes_;
  std::map<const ObjectType*, ObjectTable> tables_;

  mutable Mutex mutex_;
  std::vector<std::pair<size_t, ObjectChanges>> news_ GUARDED_BY(mutex_);
  std::string failure_ GUARDED_BY(mutex_);
  Event has_news_;
};

// Pauses after work that grows with the number of selected objects, so that changes gather and
// the work takes a small share of a core. After little work, it returns at once.
Task<> rest_after_work(Clock* clock, SteadyTime began, StopToken stop);

}  // namespace alloy::kubernetes
