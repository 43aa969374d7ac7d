// The objects of some kinds as they are in the cluster, for components that look at several kinds
// together.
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
  // Objects of one kind, in one namespace or (empty) all.
  struct Wanted {
    const ObjectType* type;
    std::string name_space;
    Selectors selectors;
    // Objects that don't fit are left out, also where the server was not asked; null: all are kept.
    std::function<bool(const ClusterObject&)> filter = nullptr;
  };

  // A change of what is known of an object. Before it is added and after it is gone, it is null.
  struct Change {
    const ObjectType* type;
    ClusterObjectPointer before;
    ClusterObjectPointer after;
  };

  ObjectWatch(std::shared_ptr<ApiClient> client, std::vector<Wanted> wanted, Clock& clock,
              Logger logger, ApiHealth* health = nullptr);

  // Follows the cluster until asked to stop. On a strand; everything below on the same.
  Task<> run(StopToken stop);

  // Waits for news and takes them in; false when asked to stop.
  Task<bool> next(StopToken stop, Duration timeout = Duration::max());
  // What the last call of next() has taken in, in its order.
  const std::vector<Change>& changes() const { return changes_; }
  // Tells whether everything has been listed once. Before that, only a part is known.
  bool is_complete() const;
  // The same for one kind.
  bool is_listed(const ObjectType& type) const;
  // Tells whether the server has forbidden to list a kind that has never been listed.
  bool is_forbidden() const;
  // The kinds that have not been listed yet, and why ("pods: forbidden"). For errors.
  std::string missing() const;

  const ObjectTable& objects(const ObjectType& type) const;
  template <class T>
  const T* find(const ObjectType& type, std::string_view key) const {
    const ObjectTable& table = objects(type);
    const auto found = table.find(key);
    return found == table.end() ? nullptr : static_cast<const T*>(found->second.get());
  }
  // The last failure of any kind since the last time; empty: none.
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
