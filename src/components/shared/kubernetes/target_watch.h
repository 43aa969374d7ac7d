// Watches the objects that one discovery role turns into targets, and the other objects that supply
// labels for these targets.
#pragma once

#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/log.h"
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
    std::vector<std::string> namespaces;  // An empty name selects all namespaces.
    Attachments attachments;
    // If this is null, no selectors apply.
    std::function<Selectors(const ObjectType&)> selectors_of;
    Clock& clock;
    // run() calls these with the changed groups and the counts of changed objects. The groups are
    // complete unless the server forbids a list, for example in one namespace.
    std::function<void(std::vector<TargetGroup>)> on_groups;
    std::function<void(const ObjectType&, const ChangeCounts&)> on_changes;
    // This callback may run on any thread.
    std::function<void(const ObjectType&, const Error&)> on_failure;
    ApiHealth* health = nullptr;
    Logger logger = {};
    std::set<std::string> former_sources = {};  // The sources of a previous watch's groups.
  };
  explicit TargetWatch(Options options);

  // Watches until a stop is requested. It must run on a strand.
  Task<> run(StopToken stop);

 private:
  // One kind of object that is watched in one namespace.
  struct Followed {
    const ObjectType* type;
    std::string name_space;
    bool is_known = false;      // True once the objects have been listed.
    bool is_forbidden = false;  // True if listing is forbidden; other kinds then don't wait for it.
  };
  struct News {
    size_t followed;
    std::optional<ObjectChanges> changes;  // Empty if the server forbids listing the objects.
  };

  void follow(const ObjectType& type);
  Informer make_informer(size_t index);
  void add_news(News news);
  bool apply(News news);
  bool is_ready(std::string_view key) const;
  void report_waiting();

  Options options_;
  ObjectStores stores_;
  std::vector<Followed> followed_;
  bool is_memory_short_ = false;

  Mutex mutex_;
  std::vector<News> news_ GUARDED_BY(mutex_);
  Event has_news_;
};

}  // namespace alloy::discovery::kubernetes
