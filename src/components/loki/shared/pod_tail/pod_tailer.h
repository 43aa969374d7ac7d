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
  // Set once it is known: before Kubernetes 1.29 a server doesn't notice that a log was rotated.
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

  // Finds out where to begin. Nobody has read a pod that was created after `unread_since_ns`.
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
  // Returns when the latest run that it knows began, or 0. From any thread.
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
  // The first line of a run that the kubelet served before the pod's status had its start.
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
  const SteadyTime wanted_since_;  // This precedes `began_` after a wait for memory.
  const Logger logger_;
  const std::optional<int64_t> unread_since_ns_;
  std::atomic<int64_t> run_started_ns_ = 0;
  outgoing::ReaderRoute route_{environment_.forwarder->route()};
  std::optional<PodLogPosition> position_;  // If unset, the log is read from its beginning.
  std::optional<ContainerRuns> runs_;       // The runs, as of the last fetch of the pod.
  std::optional<RunProgress> progress_;
  std::optional<EarlyLine> early_line_;
  bool expects_position_ = false;  // The previous run should have the line that was read last.
  // Since the last pause: whether there were lines, a new run, or a connection that lasted.
  bool has_worked_ = false;
  bool is_answer_final_ = false;               // The last request would get the same answer again.
  std::optional<int64_t> counted_at_ns_;       // A gap behind this position has been counted.
  std::optional<SteadyTime> next_file_until_;  // Copied from the last FollowerWatch.
  bool is_cut_ = true;  // The end of the log that was read last hasn't been seen.
  std::optional<HeldLine> held_;
  // An open line with this time has followed the position, so a file that begins with it is no gap.
  std::optional<int64_t> next_line_ns_;
  std::optional<SteadyTime> due_;  // The deadline of an unfinished line, across connections.
  Event left_;
  StopSource finishing_;  // The container has stopped and is no target, so one request is left.

  mutable Mutex mutex_;
  Status status_ GUARDED_BY(mutex_);
  LogVolume volume_ GUARDED_BY(mutex_){environment_.clock.wall()};
};

}  // namespace alloy::loki
