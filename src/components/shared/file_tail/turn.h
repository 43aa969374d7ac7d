// Holds the state that the parts of a target's reader share during a turn, which is one call of
// Tail::work(). Only one thread at a time uses it.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "components/shared/file_tail/target_state.h"

namespace alloy::file_tail {

struct Turn {
  const TailEnvironment& environment;
  Tail& tail;
  TargetState& state;
  // The key and the settings don't change during a turn.
  PositionKey key;
  std::shared_ptr<const TailSettings> settings;
  ReadCounters counters = {};

  bool is_missing = false;  // There is no file under the path.
  // Something has to be tried again: files can't be read or opened, or a search was cut short.
  bool is_hindered = false;
  bool has_lost_folder = false;  // The log's folder has been moved or removed.
  bool is_behind = false;        // The last read has left text unread.
  bool has_news = false;         // Another file is at the path already, so the next read is due.
  std::optional<FileInfo> failed = std::nullopt;  // This file can't be read until it changes.
  std::string reported = {};                      // The last error that was logged.

  bool is_compressed() const { return settings->read.compression != Compression::none; }
  const Logger& logger() const { return environment.read.logger; }
  ReadMarks& marks() const { return *environment.read.marks; }
  SteadyTime now() const { return environment.read.clock.steady(); }
  void report_once(std::string_view what, const std::string& error) {
    if (std::exchange(reported, error) == error) return;
    logger().error(what, {{"path", key.path}, {"error", error}});
  }
};

}  // namespace alloy::file_tail
