// Hands on whole objects of one kind, or each of their changes, at the pace of whoever takes them.
// It holds one page or a few megabytes of changes, however large the cluster is.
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
  WallTime changed;  // The latest time in its metadata, in whole seconds.
  bool operator==(const WholeObject&) const = default;
};
WholeObject decode_whole_object(JsonNode object);

struct ObjectNews {
  enum class Kind : unsigned char {
    listed,  // It is part of a complete list.
    added,
    modified,
    deleted,
    missed,  // It was added or modified while nobody watched.
  };
  Kind kind;
  std::shared_ptr<const WholeObject> object;
};

class ObjectFeed {
 public:
  // The news are valid until the task ends. It returns false if it was asked to stop before they
  // were safe.
  using Take = std::function<Task<bool>(std::span<const ObjectNews> news, StopToken stop)>;

  struct Options {
    std::shared_ptr<ApiClient> client;
    ApiResource resource;
    std::string name_space;  // Empty means all.
    Selectors selectors;
    Clock& clock;
    Logger logger;
    ApiHealth& health;
    Take take;
  };

  // Where a watch begins. The first member that is set decides; without any, it begins now.
  struct Beginning {
    std::string position;  // An earlier watch has reported it.
    std::string version;   // The user has chosen it.
    bool lists_all = false;
    std::optional<WallTime> changed_since;
  };
  // It gets a position once everything before it is safe.
  using NotePosition = std::function<void(const std::string& position)>;

  explicit ObjectFeed(Options options);

  // Both try again after any failure, and run until they are asked to stop. Lists are those of
  // `version`, unless it is empty.
  Task<> pull(Duration interval, std::string version, StopToken stop);
  Task<> watch(Beginning beginning, NotePosition note_position, StopToken stop);

 private:
  // Which objects a list hands on.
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
  // `next_page` is the server's token for it, and is empty for the first.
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
  const ObjectType type_;  // It refers to the two members above.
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
