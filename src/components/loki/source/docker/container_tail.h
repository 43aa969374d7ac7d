// Follows the logs of one container, again and again when they end, from where it has got to.
#pragma once

#include <array>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "base/mutex.h"
#include "component/component.h"
#include "components/loki/shared/forwarder.h"
#include "components/loki/shared/stream_room.h"
#include "components/loki/source/docker/log_stream.h"
#include "components/shared/cursors/saved_positions.h"
#include "components/shared/docker_engine.h"
#include "components/shared/outgoing/storage/reader_route.h"
#include "components/shared/positions.h"
#include "net/http/client/answer_stream.h"
#include "signals/relabel.h"
#include "signals/series.h"

namespace alloy::loki::source_docker {

// The time of the latest line, and the number of lines with that time.
struct OutputPlace {
  int64_t timestamp_ns = 0;
  uint64_t count = 0;
  size_t open_bytes = 0;  // So much of a further line with that time has gone on in pieces.
  friend auto operator<=>(const OutputPlace&, const OutputPlace&) = default;
};

// A position. Each output has its own, because a long line has the time of its first part, and the
// other output goes on until the last part has come.
struct Place {
  int64_t since_ns = 0;  // Reading goes on here. It never passes a line that is still open.
  std::array<OutputPlace, 2> outputs = {};  // The index is the Output.
  // So many lines of each output have followed the line with the latest time. Once the engine's
  // clock has been set back, only this tells new lines from known ones.
  std::array<uint64_t, 2> followers = {};

  OutputPlace& of(Output output) { return outputs[static_cast<size_t>(output)]; }
  OutputPlace latest() const { return std::max(outputs[0], outputs[1]); }
};

// The positions of a component's tails. They are stored in the same file as in Grafana Alloy, which
// only contains seconds, and exactly in a second file.
class Places {
 public:
  // Blocks, as save() does.
  static Result<std::shared_ptr<Places>> open(const std::string& folder,
                                              outgoing::StoredData* stored);

  // The furthest place of a container, whatever its labels were then.
  Place get(const std::string& container_id) const;
  void put(const std::string& container_id, const std::string& labels, Place place);
  void forget(const std::string& container_id);
  // Returns the ids of all containers with a place.
  std::set<std::string> containers() const;
  // The position file has the same format as Grafana Alloy's, with whole seconds.
  std::string text(const std::string& container_id, const std::string& labels) const;
  Result<> save();
  std::vector<PositionsOwner::File> files() const;

 private:
  Places(std::unique_ptr<PositionsFile> seconds, std::unique_ptr<PositionsFile> exact)
      : seconds_(std::move(seconds)), exact_(std::move(exact)) {}

  Place get(const PositionKey& key, const std::string& seconds) const;

  std::unique_ptr<PositionsFile> seconds_;
  std::unique_ptr<PositionsFile> exact_;
};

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
  MetricRegistry& metrics;
  StreamRoom& room;
  MemoryBudget* memory;  // It is null where there is no budget.
};

class ContainerTail {
 public:
  // `labels` are those of the target and the defaults of the component.
  ContainerTail(Environment environment, Logger logger, std::shared_ptr<DockerEngine> engine,
                std::string container_id, LabelSet labels, const RelabelRulesPointer& rules);

  // Until it is asked to stop, or the engine knows the container no more.
  static Task<> run(std::shared_ptr<ContainerTail> self, StopToken stop);

  // The container is no target any more. If it has ended, the tail stops at the end of its log,
  // since discovery may be faster than the receivers. Otherwise, it stops reading at once.
  static Task<> leave(std::shared_ptr<ContainerTail> self, StopToken stop);
  bool is_leaving() const { return is_leaving_; }

  const std::string& container_id() const { return container_id_; }
  const LabelSet& labels() const { return labels_; }
  outgoing::ReaderRoute& route() { return route_; }
  // From any thread.
  struct Status {
    bool is_running = false;
    std::string last_error;
    std::string position;
  };
  Status status() const;

 private:
  struct Batch;
  // The state of one answer of the engine.
  struct Answer {
    LogStream log;
    Place skipped;  // What earlier answers have delivered and this one hasn't repeated yet.
    // What the answer before held of each output, until this one shows that the engine still has
    // it.
    std::array<LogLine, 2> held = {};
    bool has_lines = false;
    bool has_passed_latest = false;  // The line with the latest time, or a new one, has come.

    // Removes what an earlier answer has delivered. Returns false if that is all of the line.
    bool remove_known(LogLine& line);
    bool has_held() const { return !held[0].text.empty() || !held[1].text.empty(); }
  };

  Task<Result<>> follow(StopToken stop);
  Task<Result<>> read(std::shared_ptr<net::AnswerStream> stream, LogStream::Form form,
                      bool is_alive, StopToken stop);
  Task<Result<>> hand_on(std::vector<LogLine> lines, StopToken stop);
  Task<Result<>> make_room(StreamRoom::Seat* seat, net::AnswerStream* stream, StopToken stop);
  Task<Result<>> deliver(std::shared_ptr<Batch> batch, StopToken stop);
  Task<> let_go(StopToken stop);
  void begin_answer(LogStream::Form form);
  SeriesRef series_of(std::string_view output, const RelabelRulesPointer& rules) const;
  std::string logs_path() const;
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
  SteadyTime due_ = {};  // They wait until then at most.
  StopSource reading_;
  bool is_leaving_ = false;
  bool is_cut_ = false;   // The last answer has broken off.
  std::string end_read_;  // When the container ended, once its logs have been read after that.
  mutable Mutex mutex_;
  bool is_running_ GUARDED_BY(mutex_) = false;
  std::string last_error_ GUARDED_BY(mutex_);
};

}  // namespace alloy::loki::source_docker
