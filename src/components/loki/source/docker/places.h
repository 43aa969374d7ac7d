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
  std::array<OutputPlace, 2> outputs = {};  // The index is the Output.
  // So many lines of each output have followed the line with the latest time. Once the engine's
  // clock has been set back, only this tells new lines from known ones.
  std::array<uint64_t, 2> followers = {};

  OutputPlace& of(Output output) { return outputs[static_cast<size_t>(output)]; }
  OutputPlace latest() const { return std::max(outputs[0], outputs[1]); }
  // `open_since` is the time of the oldest line that is still open after the delivered ones.
  void set_since(const std::vector<LogLine>& delivered, std::optional<int64_t> open_since);
  // The engine stamps each output by itself, so a line may follow a later one of the other output.
  // This is the earliest time that such a line can have.
  int64_t since_for_both_ns() const {
    const int64_t behind_ns = std::min(outputs[0], outputs[1]).timestamp_ns;
    return std::min(since_ns, std::max(behind_ns, latest().timestamp_ns - second_ns));
  }
  // Grafana Alloy stores no more than the second, and a kill may leave the exact time out of step.
  bool has_only_second() const {
    return since_ns > 0 && latest() == OutputPlace{.timestamp_ns = since_ns};
  }
  // Tells whether the other output has overtaken an unfinished, undelivered line. All its parts
  // have the same time, so a response from here doesn't show whether the first ones are missing.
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

}  // namespace alloy::loki::source_docker
