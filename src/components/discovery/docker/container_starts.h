// Finds out which containers have started, also if they have ended since. The engine's events tell
// that while they are followed. It keeps only a few of them, and none through its restart, so for
// other times each container is asked. All times are by the engine's clock.
#pragma once

#include <optional>
#include <set>
#include <string>

#include "components/shared/docker_engine.h"

namespace alloy::discovery::docker {

struct ContainerStarts {
  std::set<std::string> ids = {};
  std::optional<int64_t> latest_ns = std::nullopt;
  bool lacks_events = false;

  // Takes the whole lines from the front of a stream of events.
  void take_events(std::string& text);
  // Adds those of a list that have started after a time. Without a time, it only notes the latest.
  Task<> search(DockerEngine* engine, JsonNode list, std::optional<int64_t> after_ns,
                StopToken stop);
};

}  // namespace alloy::discovery::docker
