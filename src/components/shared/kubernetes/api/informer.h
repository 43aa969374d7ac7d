// Follows the objects of one kind: it lists them, watches for changes, and starts again if the
// server no longer knows the last version. It uses streamed lists if the server supports them
// (Kubernetes 1.32), and bookmarks, so that an interrupted watch continues where it was.
#pragma once

#include <functional>
#include <optional>
#include <random>
#include <string>
#include <unordered_map>
#include <vector>

#include "base/backoff.h"
#include "base/clock.h"
#include "base/log.h"
#include "components/shared/kubernetes/api/api_health.h"
#include "components/shared/kubernetes/api/list_reader.h"
#include "components/shared/kubernetes/objects.h"
#include "net/http/client/http_client.h"

namespace alloy::kubernetes {

// A change of one Kubernetes object.
struct ObjectChange {
  std::string key;
  ClusterObjectPointer object;  // Null if the object was deleted.
  // Only watches set `is_new` and `last_state`; lists don't.
  bool is_new = false;
  ClusterObjectPointer last_state = nullptr;  // Set if the object was deleted.
};
struct ObjectChanges {
  bool is_complete = false;  // True for a full list: objects that are missing from it were deleted.
  std::vector<ObjectChange> changes;
  std::string version = {};  // A watch from this resource version continues after these changes.
};

struct Selectors {
  std::string label;
  std::string field;
  bool operator==(const Selectors&) const = default;
};

// How long the server may stay silent.
struct Timeouts {
  Duration streamed_list = 20s;
  Duration list = 70s;  // The API server's own timeout is a minute.
  // Without pings, only the end of a watch shows that its connection is alive.
  std::chrono::seconds short_watch = 30s;
  // A watch may last this much longer than the duration requested from the server.
  Duration end_of_watch = 10s;
};

class Informer {
 public:
  struct Options {
    net::HttpClient& client;
    std::string url;  // The URL of the API server.
    const ObjectType& type;
    std::string name_space;  // An empty name selects all namespaces.
    Selectors selectors;
    Clock& clock;
    // Both callbacks may run on any thread and must be quick. An error of kind invalid means that
    // the server has forbidden the request.
    std::function<void(ObjectChanges)> on_changes;
    std::function<void(const Error&)> on_failure;
    // Decides when to accept more changes; null means always.
    std::shared_ptr<net::Throttle> throttle = nullptr;
    // Failures are reported here until the next watch begins. It may be null.
    ApiHealth* health = nullptr;
    Timeouts timeouts = {};
    Logger logger = {};
  };
  explicit Informer(Options options);

  // Lists and watches the objects until a stop is requested, and retries after any failure.
  Task<> run(StopToken stop);

  // watch_from() and read_page() replace run() for readers that must not hold a whole list. Only
  // one may be in progress. watch_from() returns when the server can't continue from the last
  // version. It also reports bookmarks, as empty changes.
  Task<> watch_from(std::string version, StopToken stop);
  // Reads one page of a list; `query` is like "limit=500". The error not_found means that the list
  // has expired.
  Task<Result<ObjectList>> read_page(std::string query, StopToken stop);

 private:
  class Answer;
  class ListAnswer;
  class WatchAnswer;
  // How the last watch went, which decides about the pause before the next one.
  enum class Watched : unsigned char { briefly, until_cut, to_its_end };

  std::string url_with(std::string query) const;
  Task<Result<>> step(StopToken stop);
  Task<Result<>> list(StopToken stop);
  Task<Result<>> watch(std::string query, WatchAnswer* answer, StopToken stop);
  Task<Result<>> fetch(std::string query, Answer* answer, StopToken stop);
  void pass_on(ObjectChanges changes);
  Result<> count_list(size_t text_bytes);
  ClusterObjectPointer share(ClusterObjectPointer object);
  void warn_if_deep(const ClusterObject& object, std::string_view json);
  void sweep();
  void recover();

  Options options_;
  bool can_stream_lists_ = true;
  bool has_pings_ = true;  // True if the last response used HTTP/2, which has pings.
  // The version from which to watch; nothing if it is unknown.
  std::optional<std::string> version_;
  std::optional<std::string> failed_version_;  // The last version whose watch reported an error.
  struct ListSize {
    size_t text_bytes = 0;
    int64_t objects = 0;
  };
  std::optional<ListSize> list_;  // Unset if the caller reads single pages.
  int64_t objects_ = 0;  // The number of objects on the server, by the last list and later changes.
  // The objects that have been passed on, by their keys. Those that nobody has kept have expired.
  std::unordered_map<std::string, std::weak_ptr<const ClusterObject>> known_;
  size_t next_sweep_ = 0;  // At this size of known_, expired entries are erased.
  bool only_watches_ = false;
  bool has_warned_of_depth_ = false;
  Backoff backoff_;
  Watched watched_ = Watched::briefly;
  std::minstd_rand random_{std::random_device{}()};
};

// One event of a watch stream. It is public for the fuzz tests.
struct WatchEvent {
  enum class Kind : unsigned char { added, changed, deleted, bookmark, other };
  Kind kind = Kind::other;
  ClusterObjectPointer object;
  std::string version;
  bool ends_initial_list = false;
};
// Parses one line of a watch. An ERROR event becomes an error, of kind not_found for an expired
// version (410).
Result<WatchEvent> parse_watch_event(std::string_view line, const ObjectType& type);

// Returns the error of a failed request: "pods is forbidden: …", or its status and body.
Error status_error(int status, std::string_view status_line, std::string_view body);
// Tells whether a request has failed because neither it nor a ping got an answer.
bool is_silence(const Error& error);

}  // namespace alloy::kubernetes
