// Splits a container's log from the API server into lines, each of which begins with its time. When
// reading resumes at the second where it stopped, lines that were already sent are skipped.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/duration.h"

namespace alloy::loki {

// Two tasks of the container's runtime write standard output and standard error into one log, so
// that a line may be a little older than the one before it.
inline constexpr int64_t disorder_max_ns = 1'000'000'000;

// Two rotations are further apart than this: containerLogMonitorInterval is at least three seconds.
inline constexpr Duration file_life_min = 2500ms;
// This value stands for the time of the first and the last line of an empty file.
inline constexpr int64_t no_line_ns = INT64_MAX;

// Up to where a log has been handed on: the latest time, and how many lines with just that time
// there were. Without such a count, as from Grafana Alloy, the time stands for its microsecond.
struct PodLogPosition {
  int64_t last_ns = 0;
  uint64_t lines_at_last = 0;
  size_t open_bytes = 0;     // The length of the last line if it had no newline yet.
  uint64_t older_lines = 0;  // Lines with earlier timestamps that came after those at `last_ns`.

  bool operator==(const PodLogPosition&) const = default;
};

// This exact position is stored beside the position in microseconds that Grafana Alloy knows.
std::string format_exact_position(const PodLogPosition& position);
std::optional<PodLogPosition> parse_exact_position(std::string_view text);

struct PodLogLine {
  int64_t timestamp_ns = 0;
  std::string_view text;  // The text includes its line break.
};

class PodLogReader {
 public:
  explicit PodLogReader(PodLogPosition from, bool is_from_end = false)
      : position_(from), is_whole_log_(from.last_ns == 0 && !is_from_end) {
    if (from.last_ns != 0) replayed_until_ = from;
  }

  // Says whether more log data follows. `overdue` means that more follows, but an unfinished line
  // must be passed on now.
  enum class Part : unsigned char { more_to_come, overdue, last };
  // Adds the lines of `text`, which is borrowed; returns how many bytes of it are used up. The rest
  // comes again in front of the next part. `now_ns` is the time of lines that have none.
  size_t read(std::string_view text, Part part, int64_t now_ns, std::vector<PodLogLine>& lines);

  // Returns the position after the lines that were read.
  const PodLogPosition& position() const { return position_; }
  // Returns the first time in the answer.
  std::optional<int64_t> first_ns() const { return first_ns_; }
  // Returns the number of lines that were dropped because they are much older than a previous one.
  uint64_t take_dropped() { return std::exchange(dropped_, 0); }
  // Returns true, once, if the response began after the stored position and lacked the last read
  // line.
  bool take_gap() { return std::exchange(has_gap_, false); }
  // The kubelet reports some errors with the status 200, as a last text without a time. This
  // returns that text, or an empty one.
  const std::string& server_error() const { return server_error_; }

 private:
  void add(std::string_view line, int64_t now_ns, std::vector<PodLogLine>& lines);
  void begin_line(std::string_view line, int64_t now_ns);
  void note_file_start(std::string_view line, int64_t time_ns);
  enum class Known : unsigned char { no, wholly, in_part };
  Known replay(int64_t time_ns);

  PodLogPosition position_;
  const bool is_whole_log_;  // If false, the answer may begin within a line.
  // Set while the server repeats lines already passed on. Its counts say what is left to skip.
  std::optional<PodLogPosition> replayed_until_;
  bool continues_ = false;  // The next text is the rest of a line passed on in pieces.
  size_t line_bytes_ = 0;   // The bytes read of the current line.
  size_t time_bytes_ = 0;   // The bytes of the current line's timestamp.
  uint64_t dropped_ = 0;
  bool has_gap_ = false;
  std::optional<int64_t> first_ns_;
  std::vector<size_t> file_starts_;  // These are hashes of the latest lines that followed a pause.
  std::optional<int64_t> line_ns_;   // The time of the last line, unless it was left out.
  std::string server_error_;
  // In a whole log, a line without a time counts as read now, as in Grafana Alloy.
  int64_t untimed_ns_ = 0;
  bool has_begun_ = false;
};

}  // namespace alloy::loki
