// Remembers the log events that were passed on lately. The streams of a log group are stored at
// their own pace, so an event may appear after newer ones. The recent past is therefore queried
// again, and only its new events are passed on.
#pragma once

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <unordered_map>

#include "components/otelcol/receiver/awscloudwatch/log_service.h"
#include "queue/record.h"

namespace alloy::otelcol::receiver_awscloudwatch {

class RecentEvents {
 public:
  using BySelection = std::map<std::string, RecentEvents>;
  // Recent events are saved to a file at shutdown. The next start removes the file, since it would
  // be outdated after a crash. Both calls block.
  static Result<> leave(const std::string& folder, const BySelection& all);
  static BySelection take(const std::string& folder);

  // Where to begin reading, in milliseconds, if everything before `next` has been asked for once.
  // It goes back by `overlap`, but not to where this object knows nothing.
  int64_t start(int64_t next, int64_t overlap) {
    since_ = std::min(since_.value_or(next), next);
    return std::max(*since_, next - overlap);
  }
  bool contains(const LogEvent& event) const { return times_.contains(hash(event)); }
  void add(const LogEvent& event) { times_.emplace(hash(event), event.milliseconds); }
  void forget_before(int64_t milliseconds) {
    since_ = std::max(since_.value_or(milliseconds), milliseconds);
    std::erase_if(times_, [&](const auto& entry) { return entry.second < milliseconds; });
  }

 private:
  static size_t hash(const LogEvent& event) { return queue::checksum(event.id); }

  std::optional<int64_t> since_;
  std::unordered_map<size_t, int64_t> times_;  // Event times by the hash of the event's id.
};

}  // namespace alloy::otelcol::receiver_awscloudwatch
