// The table of the files that all components of the program read or ask for. A target consults it
// before it takes a file for its own past, so that it sends no other log under its labels.
//
// Two targets may send one file to different places, so each has marks of its own. A new target
// goes on from the marks of its log if their reader has left it, whatever that reader's component,
// path and labels were. log_traces.h says which marks those are.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/mutex.h"
#include "components/shared/file_tail/mount_watch.h"
#include "components/shared/file_tail/rotation/log_traces.h"
#include "components/shared/file_tail/rotation/stored_positions.h"
#include "signals/targets.h"

namespace alloy::file_tail {

// Thread-safe.
class FileTable {
 public:
  // The components have their folders below `storage`.
  explicit FileTable(std::string storage = {}, const outgoing::StoredData* stored = nullptr)
      : storage_(std::move(storage)), stored_(stored) {}

  // A component's part of the table.
  struct Section {
    std::shared_ptr<ReadMarks> marks;
    // Tells whether its targets name the path. It may be called after the component has ended.
    std::function<bool(const std::string& path)> asks_for;
    std::shared_ptr<PositionsFile> positions = nullptr;
    std::string folder = {};
    // Tells whether a target still reads the path. It is only called until leave().
    std::function<bool(const std::string& path)> reads = {};
    // Returns the paths of its targets, including those that have been removed lately.
    std::function<std::set<std::string>()> paths = {};
    // Ends the removed targets of the path as a stop would, and tells whether there were any.
    std::function<bool(const std::string& path)> gives_up = {};
    int64_t begun_ns = 0;      // The component was made at this time,
    int64_t announced_ns = 0;  // and got these targets at that one.
  };
  // The section stays in the table as long as the result lives.
  [[nodiscard]] std::shared_ptr<const Section> add(Section section);
  // The component has stopped. Others may go on from what it has left in its folder.
  void leave(const Section& section);

  // A path that a component is about to read, with the outcome of hand_over().
  struct Claim {
    PositionKey key;
    std::optional<FileInfo> file;
    Duration waited = Duration::zero();
    bool is_repeated = false;  // The last search has found no marks for it.
    bool has_to_wait = false;
    std::string awaited = {};  // The heir's own target of this path has to end first.
    std::string from = {};     // It names the folder whose marks were taken.
  };
  // Finds what earlier runs have left, before the first hand_over(). Returns the targets among it
  // that have no file any more, since no search finds these. Blocks.
  std::vector<PositionKey> find_left(const Section& heir, const HangingMounts& hanging);
  // The component that makes claims.
  struct Heir {
    const Section& section;
    Directories& directories;
    std::set<std::string> wanted;
    // Tells whether a pattern would find the path if it had a file.
    std::function<bool(const PositionKey& key)> would_find;
  };
  // Gives `heir` the marks of the targets that have read these logs and have left them. Blocks.
  void hand_over(const Heir& heir, std::vector<Claim>& claims);

  // Like add(), for the patterns of a local.file_match, whose targets only name files that exist.
  [[nodiscard]] std::shared_ptr<const TargetList> add_patterns(TargetList patterns);
  std::vector<TargetList> patterns() const;

  // The target that asks.
  struct Log {
    const ReadMarks& marks;
    const std::vector<std::string>& paths;  // As in RotationContext.
    Inode last;                             // It has read this file last.
  };
  // Tells whether the file, which may be compressed, is known as that of another log. Blocks.
  bool is_of_other_log(const FoundFile& file, const Log& log) const;

  // A component that ends takes its metrics with it, so another one counts its last losses.
  void leave_lost_bytes(uint64_t bytes) { lost_bytes_ += bytes; }
  uint64_t take_lost_bytes() { return lost_bytes_.exchange(0); }

  // See ReadEnvironment::turn_for().
  SerialMutex* huge_batch_turn() { return &huge_batch_turn_; }

 private:
  std::vector<std::shared_ptr<const Section>> sections() const;
  void find_left_folders(const std::string& root, const HangingMounts& hanging)
      REQUIRES(handover_mutex_);
  void note_left(const std::string& folder, const StoredPositions& stored)
      REQUIRES(handover_mutex_);
  std::vector<const Section*> open_left(Claim& claim, const std::vector<uint64_t>& sought,
                                        std::map<std::string, Section>& opened)
      REQUIRES(handover_mutex_);

  const std::string storage_;
  const outgoing::StoredData* const stored_;
  SerialMutex huge_batch_turn_;
  std::atomic<uint64_t> lost_bytes_ = 0;
  Mutex handover_mutex_;  // It is taken first.
  std::set<std::string> searched_ GUARDED_BY(handover_mutex_);
  // Folders without a component stay closed until one of their ReadMarks::keys() is claimed.
  struct Left {
    std::string folder;
    std::vector<uint64_t> keys;  // They are sorted.
    std::vector<PositionKey> vanished = {};
  };
  std::vector<Left> left_ GUARDED_BY(handover_mutex_);  // Older ones come first.
  mutable Mutex mutex_;
  std::vector<std::weak_ptr<const Section>> sections_ GUARDED_BY(mutex_);
  std::vector<std::weak_ptr<const TargetList>> patterns_ GUARDED_BY(mutex_);
};

}  // namespace alloy::file_tail
