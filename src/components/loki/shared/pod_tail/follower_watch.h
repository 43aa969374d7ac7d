// Finds out whether an open answer still follows the current file of a container's log.
//
// The kubelet (ReadLogs in k8s.io/cri-client) only watches for a new file once it has reached the
// end of its first one, and never before Kubernetes 1.29. After an earlier rotation, the answer is
// silent. When it does change files, it opens the newest one, and no request gets those between.
#pragma once

#include <functional>
#include <optional>
#include <span>

#include "base/backoff.h"
#include "base/clock.h"
#include "components/loki/shared/pod_tail/pod_log_reader.h"
#include "components/shared/kubernetes/api/api_client.h"

namespace alloy::loki {

enum class FileLine : unsigned char { first, last };
// Returns the time of a line in the current file, or nothing if the request fails.
Task<std::optional<int64_t>> fetch_line_time(kubernetes::ApiClient* client, std::string log_path,
                                             FileLine line, StopToken stop);

// A watch serves one log response, on the strand of its reader.
class FollowerWatch {
 public:
  struct Server {
    std::function<Task<std::optional<int64_t>>(FileLine, StopToken)> time_of;
    std::function<bool()> misses_rotation;
    std::function<void()> on_empty;  // Called if both the response and the log file are empty.
  };
  FollowerWatch(Clock& clock, const PodLogReader& reader, Server server)
      : clock_(clock), reader_(reader), server_(std::move(server)) {}

  // Probes the log while the answer is silent, ever more seldom.
  Task<> run(StopToken stop);
  // The token is stopped when only a new request can get further lines.
  StopToken stuck() const { return stuck_.get_token(); }
  // If the stream is stuck at a rotated file's end, returns the earliest time of the next rotation.
  std::optional<SteadyTime> next_file_until() const { return next_file_until_; }

  // Only the time between these two calls, while the reader waits, counts as the server's silence.
  void begin_wait(size_t open_bytes);
  void end_wait(size_t new_bytes);
  // Must be given all lines. Returns the time of a line before which a log file may be missing.
  std::optional<int64_t> find_suspect(std::span<const PodLogLine> lines);
  Task<bool> has_skipped_file(int64_t suspect_ns, StopToken stop);

 private:
  Task<bool> is_stuck(StopToken stop);

  Clock& clock_;
  const PodLogReader& reader_;
  const Server server_;
  const SteadyTime began_ = clock_.steady();
  SteadyTime next_check_ = began_ + file_life_min;
  Backoff failed_checks_{1min, 10min};  // Checks back off, since a hanging one delays later lines.
  int64_t latest_ns_ = reader_.position().last_ns;
  std::optional<SteadyTime> waits_since_;
  Duration waited_{};  // The reader has waited for so long since the latest line.
  // The log is probed after this much silence. At first, the kubelet may still be seeking.
  Duration silence_timeout_ = 8s;
  uint64_t bytes_ = 0;
  bool is_within_line_ = false;
  bool has_caught_up_ = false;        // The response has reached the end of the log file.
  std::optional<int64_t> probed_ns_;  // The log's last timestamp, probed in this silence.
  std::optional<SteadyTime> next_file_until_;
  StopSource first_bytes_;
  StopSource stuck_;
};

}  // namespace alloy::loki
