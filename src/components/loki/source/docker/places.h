// Stores how far the log of each container has been delivered.
#pragma once

#include <array>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "components/loki/source/docker/log_stream.h"
#include "components/shared/cursors/saved_positions.h"
#include "components/shared/positions.h"

namespace alloy::loki::source_docker {

inline constexpr int64_t second_ns = 1'000'000'000;
inline std::string seconds_text(int64_t timestamp_ns) {
  return std::to_string(timestamp_ns / second_ns);
}

// The time of the latest line, and the number of lines with that time.
struct OutputPlace {
  int64_t timestamp_ns = 0;
  uint64_t count = 0;
  size_t open_bytes = 0;  // The bytes already delivered of an unfinished line with that time.
  friend auto operator<=>(const OutputPlace&, const OutputPlace&) = default;
};

// A position in a log. Stdout and stderr each have their own, because a long line has the time of
// its first part, and the other output continues until the last part has come.
struct Place {
  int64_t since_ns = 0;  // Reading resumes at this time, which never passes an unfinished line.
  std::array<OutputPlace, 2> outputs = {};  // One entry each for stdout and stderr.
  // The number of stdout and stderr lines that came after the line with the latest time. After
  // Docker's clock was set back, only these counts tell new lines from known ones.
  std::array<uint64_t, 2> followers = {};

  OutputPlace& of(Output output) { return outputs[static_cast<size_t>(output)]; }
  OutputPlace latest() const { return std::max(outputs[0], outputs[1]); }
  // `open_since` is the time of the oldest line that is still open after the delivered ones.
  void set_since(const std::vector<LogLine>& delivered, std::optional<int64_t> open_since);
  // Docker timestamps stdout and stderr separately, so lines may be out of order between them.
  // Returns the earliest time that such a late line can have.
  int64_t since_for_both_ns() const {
    const int64_t behind_ns = std::min(outputs[0], outputs[1]).timestamp_ns;
    return std::min(since_ns, std::max(behind_ns, latest().timestamp_ns - second_ns));
  }
  // Tells whether only the position's second is known, as after Grafana Alloy or sometimes a kill.
  bool has_only_second() const {
    return since_ns > 0 && latest() == OutputPlace{.timestamp_ns = since_ns};
  }
  // Tells whether one of stdout and stderr has overtaken an unfinished, undelivered line of the
  // other. All parts of that line share a timestamp, so a response from here can't show if the
  // first are missing.
  bool is_within_line() const {
    return std::min(outputs[0], outputs[1]).timestamp_ns < since_ns &&
           since_ns < latest().timestamp_ns;
  }
  bool may_be_latest(int64_t time_ns) const {
    return latest().timestamp_ns == time_ns - (has_only_second() ? time_ns % second_ns : 0);
  }
};

// The positions of a component's tails. They are stored in the same file as in Grafana Alloy, which
// only contains seconds, and exactly in a second file.
class Places {
 public:
  // Loads the positions. Like save(), it blocks on disk I/O.
  static Result<std::shared_ptr<Places>> open(const std::string& folder,
                                              outgoing::StoredData* stored);

  // Returns a container's furthest log position, under whichever labels it was stored.
  Place get(const std::string& container_id) const;
  void put(const std::string& container_id, const std::string& labels, Place place);
  void forget(const std::string& container_id);
  // Returns the ids of all containers with a stored position.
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

}  // namespace alloy::loki::source_docker
