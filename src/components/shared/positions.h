// Stores how far the sources of logs have read, in the same file format as Grafana Alloy:
//
//   positions:
//     ? path: /var/log/a.log
//       labels: '{job="a"}'
//     : "1234"
#pragma once

#include <compare>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "base/error.h"
#include "base/mutex.h"

namespace alloy::outgoing {
class StoredData;
}

namespace alloy {

struct PositionKey {
  std::string path;    // The path of a file, or the name of another source, such as "cursor-x".
  std::string labels;  // The labels in the format of LabelSet::describe(): {a="b", c="d"}.

  friend auto operator<=>(const PositionKey&, const PositionKey&) = default;
};

using Positions = std::map<PositionKey, std::string>;

Result<Positions> parse_positions(std::string_view yaml);
std::string write_positions(const Positions& positions);

// Parses the older format of the positions file, which has no labels; each entry gets "{}".
Result<Positions> parse_legacy_positions(std::string_view yaml);

// Positions in memory and on disk. Everything may be called from any thread.
class PositionsFile {
 public:
  // Reads the file; a missing one is empty. Blocks. The queues of `stored`, which may be null, are
  // synced before each save: a position must never be more durable than the lines that it covers.
  static Result<std::unique_ptr<PositionsFile>> open(std::string path,
                                                     outgoing::StoredData* stored);
  // Opens the file, and imports the `legacy` file if the new one is missing or empty. A legacy file
  // that can't be parsed is ignored, but one that can't be read is an error. The call blocks.
  static Result<std::unique_ptr<PositionsFile>> open(std::string path, outgoing::StoredData* stored,
                                                     const std::string& legacy);

  std::optional<std::string> get(const PositionKey& key) const;
  void put(const PositionKey& key, std::string position);
  void remove(const PositionKey& key);
  Positions all() const;
  // Returns the positions of one path.
  Positions all_of(const std::string& path) const;

  // Forgets positions of files that are gone, except cursors. Blocks.
  void forget_missing_files();
  // Positions taken over from elsewhere were saved before, so they needn't wait for the queues'
  // sync.
  enum class Origin : unsigned char { read, taken_over };
  // Writes the file if anything has changed. `announce` gets the hash of the new text first.
  // Blocks.
  Result<> save(const std::function<void(uint64_t)>& announce = {}, Origin origin = Origin::read);
  // Returns the hash of the file's content; 0 if there is none.
  uint64_t text_hash() const;

 private:
  PositionsFile(std::string path, outgoing::StoredData* stored, Positions positions)
      : path_(std::move(path)), stored_(stored), positions_(std::move(positions)) {}

  const std::string path_;
  outgoing::StoredData* const stored_;
  SerialMutex saving_;  // Held while the file is written.
  mutable Mutex mutex_;
  Positions positions_ GUARDED_BY(mutex_);
  bool is_changed_ GUARDED_BY(mutex_) = false;
  uint64_t text_hash_ GUARDED_BY(mutex_) = 0;
};

}  // namespace alloy
