// Follows the logs of one container, and resumes at its position whenever the stream ends.
#pragma once

#include <array>
#include <memory>
#include <string>
#include <vector>

#include "base/mutex.h"
#include "component/component.h"
#include "components/loki/shared/forwarder.h"
#include "components/loki/shared/stream_room.h"
#include "components/loki/source/docker/follower_check.h"
#include "components/loki/source/docker/log_stream.h"
#include "components/loki/source/docker/places.h"
#include "components/loki/source/docker/rotation.h"
#include "components/shared/docker_engine.h"
#include "components/shared/outgoing/storage/reader_route.h"
#include "net/http/client/answer_stream.h"
#include "signals/relabel.h"
#include "signals/series.h"

namespace alloy::loki::source_docker {

// Counts a place where a log may lack lines that the engine no longer has.
void count_gap(MetricRegistry& metrics, std::string reason);

// State that all tails of a component share. It outlives them.
struct Environment {
  Clock& clock;
  SeriesStore& store;
  std::shared_ptr<Forwarder> forwarder;
  std::shared_ptr<Places> places;
  Counter& entries;
  Counter& parsing_errors;
  Counter& empty_lines;
  Counter& split_lines;
  MetricRegistry& metrics;
  StreamRoom& room;
  MemoryBudget* memory;  // Null if there is no memory budget.
};

class ContainerTail {
 public:
  // `labels` are those of the target and the defaults of the component.
  ContainerTail(Environment environment, Logger logger, std::shared_ptr<DockerEngine> engine,
                std::string container_id, LabelSet labels, const RelabelRulesPointer& rules);

  // Runs until it is asked to stop, or the engine no longer knows the container.
  static Task<> run(std::shared_ptr<ContainerTail> self, StopToken stop);

  // The container is no target any more. If it has ended, the tail stops at the end of its log,
  // since discovery may be faster than the receivers. Otherwise, it stops reading at once.
  static Task<> leave(std::shared_ptr<ContainerTail> self, StopToken stop);
  bool is_leaving() const { return is_leaving_; }
  // Tells whether part of the log may be unread. That part counts as a gap if it can't be fetched.
  bool has_rest() const { return has_rest_; }
  void expect_rest() { has_rest_ = true; }

  const std::string& container_id() const { return container_id_; }
  const LabelSet& labels() const { return labels_; }
  outgoing::ReaderRoute& route() { return route_; }
  // The status may be read from any thread.
  struct Status {
    bool is_running = false;
    std::string last_error;
    std::string position;
  };
  Status status() const;

 private:
  struct Batch;
  // The state of one log response from the Docker engine.
  struct Answer {
    LogStream log;
    Place skipped;  // The delivered lines that this response hasn't repeated yet.
    // The previous response's unfinished line of each output, kept until this response shows that
    // the engine still has it.
    std::array<LogLine, 2> held = {};
    bool has_begun = false;          // A whole line, or part of the last known line, was read.
    bool has_passed_latest = false;  // The latest delivered line, or a new line, was read.

    // Strips the text that an earlier response has delivered. Returns false if nothing is left.
    bool remove_known(LogLine& line);
    bool has_held() const { return !held[0].text.empty() || !held[1].text.empty(); }
  };

  enum class From : unsigned char { place, beginning };

  void note_rotation(JsonNode host_config);
  void begin_check(LogStream::Form form, bool is_alive);
  Task<Result<std::optional<std::string>>> await_bytes(net::AnswerStream* stream,
                                                       StreamRoom::Seat* seat,
                                                       std::optional<SteadyTime> deadline,
                                                       StopToken stop);
  Task<bool> has_skipped_files(StopToken stop);
  bool begins_behind_place(const std::vector<LogLine>& lines) const;
  Result<> ask_again(From from);
  Task<Result<>> follow(StopToken stop);
  Task<Result<>> read(std::shared_ptr<net::AnswerStream> stream, LogStream::Form form,
                      bool is_alive, StopToken stop);
  Task<Result<>> hand_on(std::vector<LogLine> lines, StopToken stop);
  Task<Result<>> hand_on_open(SteadyTime due_until, StopToken stop);
  Task<Result<>> deliver(std::shared_ptr<Batch> batch, StopToken stop);
  Task<> let_go(StopToken stop);
  void begin_answer(LogStream::Form form);
  SeriesRef series_of(std::string_view output, const RelabelRulesPointer& rules) const;
  // Without `last_records`, the request asks for all records.
  std::string logs_path(int64_t since_ns, std::optional<size_t> last_records) const;
  void limit_skipping(OutputPlace& known, size_t held_bytes) const;
  void note_untimed(uint64_t lines);
  void set_running(bool is_running);
  void set_error(std::string error);

  const Environment environment_;
  const Logger logger_;
  const std::shared_ptr<DockerEngine> engine_;
  const std::string container_id_;
  const LabelSet labels_;
  const std::string labels_text_;
  const SeriesRef standard_output_;
  const SeriesRef standard_error_;
  outgoing::ReaderRoute route_{environment_.forwarder->route()};
  Place place_;
  // The open lines of an answer that has broken off are kept until the engine answers again.
  std::unique_ptr<Answer> answer_;
  SteadyTime due_ = {};  // The deadline of the kept unfinished lines.
  Rotation rotation_;
  LatestRun latest_run_;
  bool is_polled_ = false;
  std::optional<FollowerCheck> check_;  // Only set for a followed log with rotated files.
  From from_ = From::place;             // Where the current request starts.
  std::optional<From> next_from_;       // If set, the next request is due at once.
  StopSource reading_;
  bool is_leaving_ = false;
  bool has_rest_ = false;
  bool is_given_up_ = false;  // The last attempts have all failed.
  std::string end_read_;      // The container's end time, once its logs were read after it.
  mutable Mutex mutex_;
  bool is_running_ GUARDED_BY(mutex_) = false;
  std::string last_error_ GUARDED_BY(mutex_);
};

}  // namespace alloy::loki::source_docker
