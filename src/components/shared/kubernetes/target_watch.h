// Follows the objects that one role makes targets of, in some namespaces, with the other objects
// that these targets' labels are from.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/mutex.h"
#include "components/shared/kubernetes/api/informer.h"
#include "components/shared/kubernetes/object_stores.h"

namespace alloy::discovery::kubernetes {

class TargetWatch {
 public:
  struct Options {
    AnyExecutor executor;
    net::HttpClient& client;
    std::string url;  // The URL of the API server.
    const Role& role;
    std::vector<std::string> namespaces;  // "": all.
    Attachments attachments;
    std::function<Selectors(const ObjectType&)> selectors_of;  // Null: none.
    Clock& clock;
    // Called by run(): groups that have changed, and what happened to objects. The groups are
    // complete unless the server forbids to list something, such as a namespace.
    std::function<void(std::vector<TargetGroup>)> on_groups;
    std::function<void(const ObjectType&, const ChangeCounts&)> on_changes;
    // From any thread.
    std::function<void(const ObjectType&, const Error&)> on_failure;
    ApiHealth* health = nullptr;
  };
  explicit TargetWatch(Options options);

  // Until asked to stop. On a strand.
  Task<> run(StopToken stop);

 private:
  // One that is followed, in one namespace.
  struct Followed {
    const ObjectType* type;
    std::string name_space;
    bool is_known = false;      // Set once it has been listed.
    bool is_forbidden = false;  // It can't be listed, so the others don't wait for it.
  };
  struct News {
    size_t followed;
    std::optional<ObjectChanges> changes;  // None: the server forbids to list them.
  };

  void follow(const ObjectType& type);
  Informer make_informer(size_t index);
  void add_news(News news);
  bool apply(News news);
  bool is_ready(std::string_view key) const;

  Options options_;
  ObjectStores stores_;
  std::vector<Followed> followed_;

  Mutex mutex_;
  std::vector<News> news_ GUARDED_BY(mutex_);
  Event has_news_;
};

}  // namespace alloy::discovery::kubernetes
