// Keeps the requests that a backend has refused or that were given up, with the answer. People can
// then see what is wrong with the data, and send it once the cause is gone.
//
// <storage>/refused/<id of the component>/ is a log that nobody reads by itself.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "base/mutex.h"
#include "queue/log.h"

namespace alloy::outgoing {

inline constexpr std::string_view refused_folder = "refused";

struct RefusedRequest {
  std::string queue;       // The queue's subfolder, such as "queue/logs".
  std::string reader_key;  // The key identifies the destination.
  std::string url;         // The URL contains no password.
  std::string tenant;
  int status = -1;  // The HTTP status, or -1 if there was none.
  std::string answer;
  std::string items_name;  // The name of the items, such as "samples".
  std::string example;     // The start of the refused data, as text.
  WallTime time;
  queue::RecordInfo info;
  std::string payload;  // The payload is stored as it was in the queue.
};

// The class is thread-safe. All methods block on disk I/O.
class RefusedRequests {
 public:
  // The limits for each component. Beyond them, its oldest requests are deleted.
  static constexpr uint64_t bytes_max = uint64_t{64} << 20;
  static constexpr Duration age_max = 7 * 24h;

  RefusedRequests(std::string storage_path, Clock& clock)
      : folder_(std::move(storage_path) + "/" + std::string(refused_folder)), clock_(clock) {}

  // While the disk is full, up to 8 MiB of requests wait in memory for write_waiting().
  Result<> add(const std::string& component_id, const RefusedRequest& request);
  void write_waiting();
  // Blocks until the component's refused requests are synced to disk.
  Result<> sync(const std::string& component_id);
  // Deletes the requests of a component that are too old, and the folder if none is left.
  void expire(const std::string& component_id);
  // Reads the requests in the folder of a component, the oldest first. Another process may be
  // adding some.
  static Result<> for_each(const std::string& folder,
                           const std::function<void(RefusedRequest)>& take);

 private:
  struct Encoded {
    std::string component_id;
    queue::RecordInfo info;
    std::string payload;
  };

  Result<> write(const Encoded& request) REQUIRES(mutex_);
  Result<queue::Log*> log_of(const std::string& component_id) REQUIRES(mutex_);

  const std::string folder_;
  Clock& clock_;
  Mutex mutex_;
  std::map<std::string, std::shared_ptr<queue::Log>> logs_ GUARDED_BY(mutex_);
  std::deque<Encoded> waiting_ GUARDED_BY(mutex_);
  size_t waiting_bytes_ GUARDED_BY(mutex_) = 0;
};

// These functions convert a refused request to and from a record's payload. The time and the info
// are in the record's header.
std::string encode_refused(const RefusedRequest& request);
RefusedRequest decode_refused(std::string_view payload);

}  // namespace alloy::outgoing
