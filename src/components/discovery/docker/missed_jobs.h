// Counts the containers that have come and gone without being listed, and whose logs are unread.
//
// They don't become targets afterwards: an ended container lacks its addresses and ports, so rules
// that drop it or choose its tenant could judge it wrongly.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "components/discovery/shared/discovery.h"
#include "components/shared/docker_engine.h"
#include "components/shared/positions.h"

namespace alloy::discovery::docker {

class MissedJobs {
 public:
  struct Start {
    std::string id;
    std::string name;
  };

  explicit MissedJobs(const DiscoveryContext& context) : context_(context) {}

  // Reads how far the last run has followed the events.
  Task<> open();
  // Stores the event position and the targets soon after each change, and at the end.
  Task<> run(StopToken stop);
  // Returns the parameter `since` for a new request. With it, the engine first sends the events
  // that have happened meanwhile.
  std::string begin_answer();
  // Takes the ids of all present targets.
  void note_targets(const std::set<std::string>& ids);
  // Parses more bytes of the event stream and returns the containers that have started. It omits
  // those that were targets at or after their start, since their logs are read to the end.
  std::vector<Start> read(std::string_view bytes);
  // A container that wasn't listed after its start has either ended, or doesn't pass the filters.
  Task<> count_if_ended(DockerEngine* engine, Start start, StopToken stop);

 private:
  const DiscoveryContext& context_;
  std::unique_ptr<PositionsFile> stored_;  // Null if the storage folder can't be used.
  int64_t latest_ns_ = 0;
  std::map<std::string, int64_t> target_until_ns_;  // The key is the id of a container.
  Event changed_;
  std::string unfinished_;
};

}  // namespace alloy::discovery::docker
