// The settings of a target, and what it shares with the other targets of its component.
#pragma once

#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "components/shared/file_tail/decoding/unpacking_turns.h"
#include "components/shared/file_tail/log_file.h"
#include "components/shared/file_tail/open_files.h"
#include "components/shared/file_tail/rotation/file_table.h"
#include "components/shared/positions.h"
#include "text/patterns/glob.h"

namespace alloy::file_tail {

// Says how to handle an invalid position in positions.yml.
enum class OnPositionError : unsigned char { skip, restart_from_end, restart_from_beginning };

struct TailSettings {
  ReadSettings read;
  Duration poll_min = 250ms;
  Duration poll_max = 250ms;
  // An unfinished last line is sent after this time. With 0, it waits while the file is current.
  Duration partial_line_timeout = Duration::zero();
  bool tail_from_end = false;
  bool has_legacy_positions = false;
  // This hint is shown if a path that looks like a pattern has no file. Empty text disables it.
  std::string_view pattern_hint = {};  // The hint must be a string literal.
  OnPositionError on_position_error = OnPositionError::restart_from_beginning;
  // Files that match these patterns are never read as rotated files of the log.
  std::vector<Glob> excluded = {};
  // Tells whether an archive is, or will be, a gzip target of its own. Such a target skips the text
  // that others read before it was compressed. The function may be empty.
  std::function<bool(const std::string& path)> is_compressed_target = {};
  // The exclusion patterns that come from targets, keyed by the labels of those targets.
  std::multimap<std::string, Glob> excluded_by_labels = {};
  // If true, only new lines are read from a log that was too old at the first start.
  bool skips_first_quiet = false;

  // Tells whether the targets with the labels of the key exclude its path.
  bool leaves_out(const PositionKey& key) const {
    const auto [begin, end] = excluded_by_labels.equal_range(key.labels);
    return std::any_of(begin, end, [&](const auto& each) { return each.second.matches(key.path); });
  }
};

// The state that all targets of a component share. It must outlive the targets.
struct TailEnvironment {
  ReadEnvironment read;
  PositionsFile& positions;
  OpenFiles& open_files;
  Directories& directories;
  // Asks for a target to be looked at soon, from any thread.
  std::function<void(std::shared_ptr<Tail>)> wake;
  // Tells whether a target with this path exists; the second function also compares the labels.
  std::function<bool(const std::string& path)> is_target;
  std::function<bool(const PositionKey& key)> is_target_key;
  std::function<std::shared_ptr<Tail>(const PositionKey& key)> find_target =
      [](const PositionKey&) -> std::shared_ptr<Tail> { return nullptr; };
  // Returns the targets of a path, whatever their labels are.
  using Tails = std::vector<std::shared_ptr<Tail>>;
  std::function<Tails(const std::string& path)> targets_of = [](const auto&) { return Tails(); };
  // Returns the keys of a path's targets, including those that are ending or await their file.
  using Keys = std::vector<PositionKey>;
  std::function<Keys(const std::string& path)> keys_of = [](const auto&) { return Keys(); };
  // Archives are unpacked into data_folder. Long operations poll is_stopped to end early.
  std::string data_folder = "/tmp";
  std::function<bool()> is_stopped = [] { return false; };
  const FileTable* table = nullptr;
  QuietFiles* quiet = nullptr;
  // Abandons the unread rest of a removed target whose destination has been replaced.
  std::function<void(Tail&)> leave_rest = [](Tail&) {};
  std::shared_ptr<UnpackingTurns> unpacking = std::make_shared<UnpackingTurns>();
};

}  // namespace alloy::file_tail
