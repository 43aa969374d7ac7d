// Reads the log of one container through the API server. After each interruption it continues where
// it was, until the container has ended for good.
#pragma once

#include <atomic>
#include <memory>
#include <string>

#include "base/clock.h"
#include "base/log.h"
#include "base/metrics.h"
#include "base/mutex.h"
#include "components/loki/shared/forwarder.h"
#include "components/loki/shared/pod_tail/follower_watch.h"
#include "components/loki/shared/pod_tail/log_volume.h"
#include "components/loki/shared/pod_tail/pod_log_reader.h"
#include "components/loki/shared/pod_tail/pod_state.h"
#include "components/loki/shared/pod_tail/pod_target.h"
#include "components/loki/shared/pod_tail/stored_position.h"
#include "components/loki/shared/stream_room.h"
#include "components/shared/kubernetes/api/api_client.h"
#include "components/shared/kubernetes/api/api_health.h"
#include "components/shared/outgoing/storage/reader_route.h"
#include "net/http/client/answer_stream.h"
#include "signals/series.h"

namespace alloy::loki {

// State that a component's tailers share, and that outlives them.
struct PodTailEnvironment {
  SeriesStore& store;
  std::shared_ptr<Forwarder> forwarder;
  std::shared_ptr<PositionsFile> positions;
  Clock& clock;
  Logger logger;
  Counter& dropped_lines;  // Counts lines that are out of order.
  kubernetes::ApiHealth& health;
  std::unique_ptr<StreamRoom> room;
  // Returns the counter of places where a log may lack lines that the kubelet no longer serves.
  std::function<Counter&(std::string reason)> gaps;
  std::function<Counter&()> unseen_starts;
  // These are PodTailers::has_namesake() and PodTailers::take_over().
  std::function<bool(const PodTarget&)> has_namesake;
  std::function<Task<std::optional<StoredPosition>>(PodTarget, int64_t, StopToken)> take_over;
};

// The settings for reading logs. They are replaced as a whole.
struct PodTailSettings {
  std::shared_ptr<kubernetes::ApiClient> client;
  bool tail_from_end = false;
  // Set once the server is known to predate Kubernetes 1.29, and so to miss log rotations.
  std::shared_ptr<std::atomic<bool>> misses_rotation = std::make_shared<std::atomic<bool>>(false);
  // Notified when the server has begun to send a log.
  std::shared_ptr<Event> opened = std::make_shared<Event>();
};

class PodTailer {
 public:
  struct Status {
    std::string last_error;
    WallTime last_entry{};  // The time of the last entry or error.
  };

  // The tailer chooses its start position. Pods created after `unread_since_ns` count as unread.
  PodTailer(const PodTailEnvironment& environment, PodTailSettings settings, PodTarget target,
            SteadyTime wanted_since, std::optional<int64_t> unread_since_ns);

  // Runs on a strand until it is asked to stop or the container has ended.
  Task<> run(StopToken stop);
  // The container is no target any more. If it has stopped, its log is read to the end, since
  // discovery may be faster than the receivers. From any thread.
  void leave();

  const PodTarget& target() const { return target_; }
  const outgoing::ReaderRoute& route() const { return route_; }
  // Any thread may call this.
  Status status() const;
  // Returns the container's latest known start time, or 0. Any thread may call this.
  int64_t run_started_ns() const { return run_started_ns_; }
  // Returns the load for a cluster, once it has been measured. From any thread.
  std::optional<uint64_t> load();

 private:
  struct Batch;
  struct Answer;
  // The unfinished last line of an answer. The next answer is expected to bring the whole line.
  struct HeldLine {
    int64_t timestamp_ns = 0;
    std::string text;
    PodLogPosition behind;
  };
  // A container run's first line, if the kubelet served it before the pod's status showed that run.
  struct EarlyLine {
    int64_t run = 0;
    int64_t timestamp_ns = 0;
  };
  // Logs are asked for by the name of the pod, which the next pod of a StatefulSet takes over.
  enum class Name : unsigned char { ours, free, taken, unknown };

  enum class Run : unsigned char { current, previous };

  Task<Name> find_beginning(StopToken stop);
  Task<Name> continue_static_pod(StopToken stop);
  Task<> follow(StopToken stop);
  Task<> await_leaving(StopSource reading);
  Duration limit_pause(Duration pause);
  Task<> catch_up(StopToken stop);
  Task<Result<>> tail(Run run, StopToken stop);
  Task<Result<>> read(net::AnswerStream* stream, Answer* answer, StopToken stop);
  Task<Result<>> hand_on(Answer* answer, PodLogReader::Part part, StopToken stop);
  Task<> hold(PodLogReader* reader, std::string rest, StopToken stop);
  Task<> let_go(StopToken stop);
  Task<Result<>> deliver(std::shared_ptr<Batch> batch, PodLogPosition behind, StopToken stop);
  bool is_overdue() const { return due_ && environment_.clock.steady() >= *due_; }
  void note_losses(Answer& answer);
  void note_beginning(Answer& answer, int64_t first_ns);
  void check_early_line();
  void count_unseen_start();
  Task<bool> has_ended(StopToken stop);
  Task<bool> is_of_later_run(std::string first_time, StopToken stop);
  Task<Result<std::string>> fetch_pod(StopToken stop) const;
  Task<Name> look_up_name(StopToken stop);
  std::string log_path() const;
  std::string log_url(Run run) const;
  void save();
  void set_progress(RunProgress progress);
  void commit(const PodLogPosition& position);
  void report(WallTime when, std::string error);

  const PodTailEnvironment& environment_;
  const PodTailSettings settings_;
  const PodTarget target_;
  const PositionKey key_;
  const SeriesRef labels_;
  const SteadyTime began_;
  const SteadyTime wanted_since_;  // Earlier than `began_` if the tailer waited for memory.
  const Logger logger_;
  const std::optional<int64_t> unread_since_ns_;
  std::atomic<int64_t> run_started_ns_ = 0;
  outgoing::ReaderRoute route_{environment_.forwarder->route()};
  std::optional<PodLogPosition> position_;  // If unset, the log is read from its beginning.
  std::optional<ContainerRuns> runs_;       // The container's restarts, as last fetched.
  std::optional<RunProgress> progress_;
  std::optional<EarlyLine> early_line_;
  bool expects_position_ = false;  // The previous run should have the line that was read last.
  // Set if, since the last backoff, lines came, the container restarted or a connection lasted.
  bool has_worked_ = false;
  bool is_answer_final_ = false;          // Repeating the last request would bring nothing new.
  std::optional<int64_t> counted_at_ns_;  // A gap behind this position has been counted.
  std::optional<SteadyTime> next_file_until_;  // Copied from the last FollowerWatch.
  bool is_cut_ = true;                         // The last log wasn't read to its end.
  std::optional<HeldLine> held_;
  // The time of an unfinished line after the position. A file that begins with it has no gap.
  std::optional<int64_t> next_line_ns_;
  std::optional<SteadyTime> due_;  // The deadline of an unfinished line, across connections.
  Event left_;
  StopSource finishing_;  // The container has stopped and is no target: one request is left.

  mutable Mutex mutex_;
  Status status_ GUARDED_BY(mutex_);
  LogVolume volume_ GUARDED_BY(mutex_){environment_.clock.wall()};
};

}  // namespace alloy::loki
