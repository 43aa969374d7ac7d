// Delivers whole Kubernetes objects of one kind, or each of their changes, at the receiver's pace.
// It buffers one page or a few megabytes of changes, however large the cluster is.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/log.h"
#include "base/mutex.h"
#include "components/shared/kubernetes/api/api_resources.h"
#include "components/shared/kubernetes/api/informer.h"

namespace alloy::kubernetes {

// Of the metadata, only the name, the namespace and the UID are filled in.
struct WholeObject final : ClusterObject {
  std::string json;
  std::string version;
  WallTime changed;  // The latest time in the object's metadata, in whole seconds.
  bool operator==(const WholeObject&) const = default;
};
WholeObject decode_whole_object(JsonNode object);

struct ObjectNews {
  enum class Kind : unsigned char {
    listed,  // The object is part of a complete list.
    added,
    modified,
    deleted,
    missed,  // The object was added or modified while no watch was running.
  };
  Kind kind;
  std::shared_ptr<const WholeObject> object;
};

class ObjectFeed {
 public:
  // Receives objects, which stay valid until its task ends. It returns false if a stop was
  // requested before they were safely delivered.
  using Take = std::function<Task<bool>(std::span<const ObjectNews> news, StopToken stop)>;

  struct Options {
    std::shared_ptr<ApiClient> client;
    ApiResource resource;
    std::string name_space;  // An empty name selects all namespaces.
    Selectors selectors;
    Clock& clock;
    Logger logger;
    ApiHealth& health;
    Take take;
  };

  // Where a watch begins. The first member that is set decides; without any, it begins now.
  struct Beginning {
    std::string position;  // The position that an earlier watch has reported.
    std::string version;   // A resource version that the user has configured.
    bool lists_all = false;
    std::optional<WallTime> changed_since;
  };
  // Receives a position once all changes before it are safely delivered.
  using NotePosition = std::function<void(const std::string& position)>;

  explicit ObjectFeed(Options options);

  // pull() and watch() retry after any failure and run until a stop is requested. pull() lists the
  // objects at `version`, unless that is empty.
  Task<> pull(Duration interval, std::string version, StopToken stop);
  Task<> watch(Beginning beginning, NotePosition note_position, StopToken stop);

 private:
  // Selects the objects of a list that are delivered.
  struct Listing {
    ObjectNews::Kind kind = ObjectNews::Kind::listed;
    std::string exact_version = {};
    std::string newer_than = {};
    std::optional<WallTime> changed_since = {};

    bool selects(const WholeObject& object, std::string_view list_version) const;
  };

  // These return the version of the list, or nothing if they were asked to stop.
  Task<std::optional<std::string>> begin(Beginning beginning, StopToken stop);
  Task<std::optional<std::string>> list(std::optional<Listing> listing, StopToken stop);
  // `next_page` is the server's continuation token, which is empty for the first page.
  Task<Result<std::string>> list_from(std::string* next_page, std::optional<Listing> listing,
                                      StopToken stop);

  Task<> follow(StopToken stop);
  Task<> watch_position(StopToken stop);
  void add_waiting(ObjectChanges changes);
  Task<bool> hand_on_waiting(StopToken stop);
  Task<bool> hand_on(std::vector<ObjectNews> news, StopToken stop);
  void report(const Error& error) const;

  const Options options_;
  const std::string prefix_;
  const ObjectType type_;  // Refers to strings in `options_` and `prefix_`.
  const std::shared_ptr<net::Throttle> throttle_ = std::make_shared<net::Throttle>();
  Informer informer_;
  NotePosition note_position_;
  std::string position_;
  bool is_watching_ = false;
  Event has_news_;

  Mutex mutex_;
  std::vector<ObjectNews> waiting_ GUARDED_BY(mutex_);
  size_t waiting_bytes_ GUARDED_BY(mutex_) = 0;
  std::string waiting_position_ GUARDED_BY(mutex_);
};

}  // namespace alloy::kubernetes
