// Detects whether the Docker engine skips rotated files when it streams a log with `follow`.
//
// The engine jumps from its file to the newest one, skipping any in between. Before version 23,
// it may also miss a rotation and stay silent until the next one. Both faults look like a pause
// in the log. A request without `follow` has neither fault, so it shows whether a pause is real.
#pragma once

#include <functional>
#include <optional>
#include <vector>

#include "base/clock.h"
#include "components/loki/source/docker/log_stream.h"
#include "components/shared/docker_engine.h"

namespace alloy::loki::source_docker {

// Returns the ascending timestamps of a response's log records, or the first ones if it is large.
Task<Result<std::vector<int64_t>>> fetch_times(DockerEngine* engine, std::string path,
                                               LogStream::Form form, LatestRun run, StopToken stop);

// Each instance checks one response of the engine.
class FollowerCheck {
 public:
  static constexpr size_t all_records = SIZE_MAX;
  // Returns the times of the log's last records, without those before `since_ns`.
  using Fetch = std::function<Task<Result<std::vector<int64_t>>>(size_t records, int64_t since_ns,
                                                                 StopToken)>;
  // The engine sends records up to `backlog_ns` without following, so they need no check.
  FollowerCheck(Clock& clock, double file_bytes, int64_t backlog_ns, Fetch fetch)
      : clock_(clock), file_bytes_(file_bytes), backlog_ns_(backlog_ns), fetch_(std::move(fetch)) {}

  void note_wait(Duration wait) { waited_ += wait; }
  void note_record(int64_t time_ns, size_t bytes);

  // With `lost`, a log file is probably missing, and the container is removed. With `unknown`,
  // Docker fails or has deleted that part. Either way, the current response may be the only copy.
  enum class Verdict : unsigned char { whole, ask_again, lost, unknown };
  // Checks the records since the last call for gaps. Call it before passing them on.
  Task<Verdict> judge(StopToken stop);
  // Returns the time at which to call is_stuck() if the response stays silent.
  SteadyTime deadline(SteadyTime now) const;
  Task<bool> is_stuck(StopToken stop);
  // Returns the time up to which the next response is known to have old log lines.
  int64_t backlog_ns() const { return std::max({backlog_ns_, latest_ns_, awaited_ns_}); }

 private:
  struct Pause {
    int64_t from_ns;
    int64_t to_ns;
    bool is_likely_file;
  };
  // Measures the pace of the last few records, without their longest pause.
  struct Sliver {
    double bytes = 0;
    Duration time{};
    Duration longest_pause{};
  };
  bool interrupts_burst(Duration pause);
  bool is_real(const Pause& pause) const;
  Task<Verdict> judge_pause(Pause pause, StopToken stop);
  Task<Result<std::vector<int64_t>>> probe(size_t records, int64_t since_ns, StopToken stop);

  Clock& clock_;
  const double file_bytes_;
  const int64_t backlog_ns_;
  const Fetch fetch_;
  int64_t latest_ns_ = 0;
  Duration waited_{};  // How long the reader has waited since the latest record.
  Duration probed_{};  // Time spent on probes instead of waiting, which excuses later pauses.
  SteadyTime retry_at_ = SteadyTime::min();
  int64_t oldest_ns_ = 0;  // The engine has deleted earlier records.
  // The log's write rate is measured by timing slices, each a fixed share of a log file's size.
  int64_t slice_began_ns_ = 0;
  double slice_bytes_ = 0;
  std::optional<Duration> last_slice_;
  Sliver sliver_;
  std::optional<Duration> last_sliver_;
  Duration interruption_{};  // The latest pause within a burst of lines.
  std::vector<Pause> suspects_;
  std::vector<int64_t> real_times_;
  bool checks_silence_ = true;
  int64_t awaited_ns_ = 0;  // A record with this time may still be on its way.
  bool has_lost_ = false;
  bool is_removed_ = false;
};

}  // namespace alloy::loki::source_docker
