// Tells whether a container will write more logs, according to the API server's information about
// its pod.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/clock.h"
#include "base/error.h"

namespace alloy::loki {

// Reads the pod as JSON. Fails where it says nothing of the container.
Result<bool> has_container_ended(std::string_view pod_json, std::string_view container,
                                 std::string_view uid, WallTime now);

// A container's restart count, and the times of its current and previous execution.
struct ContainerRuns {
  int64_t restart_count = 0;
  bool is_about_to_run = false;  // The container may begin to log at any moment.
  std::optional<int64_t> started_ns = std::nullopt;  // The current run began in this second.
  std::optional<int64_t> ended_ns = std::nullopt;
  std::optional<int64_t> previous_started_ns = std::nullopt;
  std::optional<int64_t> previous_ended_ns = std::nullopt;
  bool has_stopped = false;  // The latest run has ended, so its log is complete.
  // While a container awaits its restart, the kubelet also serves its latest log as "previous".
  int64_t previous_run = -1;
  bool has_status = false;
  bool is_static = false;  // The API server only has a mirror of the pod.
  std::optional<int64_t> pod_created_ns = std::nullopt;
};
// Returns nothing if the pod can't be read.
std::optional<ContainerRuns> read_container_runs(std::string_view pod_json,
                                                 std::string_view container);

// Tells whether the pod in the JSON is another pod than the one with this uid.
bool is_another_pod(std::string_view pod_json, std::string_view uid);

}  // namespace alloy::loki
