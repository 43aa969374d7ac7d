// Takes apart what a Docker engine sends as the logs of a container: lines that begin with their
// time, in frames of 8 bytes of head each for stdout and stderr, or plain from a terminal.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "base/clock.h"
#include "base/error.h"
#include "components/shared/line_joiner.h"

namespace alloy::loki::source_docker {

enum class Output : unsigned char { standard, error };
constexpr Output other_than(Output output) {
  return output == Output::standard ? Output::error : Output::standard;
}

struct LogLine {
  Output output = Output::standard;
  int64_t timestamp_ns = 0;
  std::string text;
  bool is_open = false;         // The line continues after this piece. The last piece may be empty.
  size_t other_held_bytes = 0;  // Bytes of the other stream held back when this line ended.
};

// The container's latest start. With a terminal, earlier output may lack its final line break.
struct LatestRun {
  std::string started_at;  // This is `State.StartedAt` of the container.
  Clock* clock = nullptr;
};

class LogStream {
 public:
  // A container with a terminal sends plain text without frames, all of it as standard output.
  enum class Form : unsigned char { frames, terminal };
  // Before Docker 23, a followed log repeats the beginning of each new file. Podman gives all lines
  // of one write the same time, and splits a line wherever a read of it has ended.
  enum class Engine : unsigned char { docker, old_follower, podman };
  explicit LogStream(Form form, MemoryBudget* memory = nullptr, Engine engine = Engine::docker);

  void set_latest_run(const LatestRun& run);

  // The observer is told of each line or part of a line, also of empty ones.
  using Observer = std::function<void(int64_t timestamp_ns, size_t bytes)>;
  void observe(Observer observer) { observer_ = std::move(observer); }

  // Appends the lines that are complete now. Fails when it is no such stream, or the engine tells
  // of an error; it is of no use afterwards.
  Result<> feed(std::string_view bytes, std::vector<LogLine>& lines, SteadyTime now = {});
  // Appends the incomplete lines that have waited too long for their rest.
  void flush(SteadyTime now, std::vector<LogLine>& lines);
  // Returns the time at which flush() has something to do.
  std::optional<SteadyTime> deadline() const { return joiner_.deadline(); }
  // Appends the remaining lines at the stream's end, which may lack a line break.
  void finish(std::vector<LogLine>& lines);
  // Flushes a terminal's last records, whose ends no later output shows.
  void take_rest(std::vector<LogLine>& lines);
  // Appends the incomplete lines as fragments, after the stream has broken off.
  void cut_off(std::vector<LogLine>& lines);
  bool holds_text() const { return deadline() || !unframed_.empty(); }
  // Tells whether the engine has split a line, and may not have sent its last part yet.
  bool is_within_long_line() const;

  // Returns the number of lines that were left out since the last call, because they had no time.
  uint64_t take_untimed() { return std::exchange(untimed_, 0); }
  // Returns the time of the oldest line that has begun and isn't complete yet.
  std::optional<int64_t> open_since() const;
  size_t held_bytes(Output output);
  size_t open_bytes() {
    return unframed_.size() + held_bytes(Output::standard) + held_bytes(Output::error);
  }

 private:
  // A line that still waits for its line break. The joiner has its text.
  struct OpenLine {
    std::optional<int64_t> timestamp_ns;
    bool is_split = false;  // The last part had the size at which Docker splits lines.
  };
  // The last log record of stdout or stderr.
  struct LastPart {
    int64_t timestamp_ns = 0;
    bool is_continuation = false;
  };

  size_t next_part_size(std::string_view text) const;
  Result<> take_frames(std::string_view& rest, std::vector<LogLine>& lines);
  void take_part(Output output, std::string_view part, std::vector<LogLine>& lines);
  void pass_piece(Output output, std::vector<LogLine>& lines);
  void end_line(Output output, std::string_view last, std::vector<LogLine>& lines);
  std::string take_text(Output output);
  bool is_repeated(Output output, int64_t timestamp_ns, std::string_view part);
  std::optional<OpenLine>& open(Output output) { return open_[static_cast<size_t>(output)]; }

  const Form form_;
  const Engine engine_;
  Observer observer_;
  std::optional<int64_t> run_started_ns_;
  Clock* clock_ = nullptr;
  std::string unframed_;  // An incomplete frame, or incomplete terminal output.
  LineJoiner<Output, std::monostate> joiner_;
  std::optional<OpenLine> open_[2];
  LastPart last_[2];
  std::deque<size_t> recent_;    // Hashes of the latest line parts of stdout and stderr.
  size_t repeats_left_ = 0;      // How many recent parts the engine is about to repeat.
  bool has_fine_clock_ = false;  // The engine's clock is fine enough for unique times.
  bool has_nanoseconds_ = false;
  bool has_coarse_clock_ = false;  // Two lines have had the same time.
  bool is_cut_ = false;            // The last part may be incomplete.
  SteadyTime now_;
  uint64_t untimed_ = 0;
};

}  // namespace alloy::loki::source_docker
