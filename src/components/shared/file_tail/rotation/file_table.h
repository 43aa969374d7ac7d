// Lists the files that all components of the program read or ask for. A target consults it before
// it treats a file as rotated from its log, so that it sends no other log under its labels.
//
// Two targets may send one file to different places, so each has its own read positions (marks). A
// new target resumes from its log's marks if their reader has left, whatever that reader's
// component, path and labels were. log_traces.h finds these marks.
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
#include "components/shared/file_tail/mounts/mount_watch.h"
#include "components/shared/file_tail/quiet_files.h"
#include "components/shared/file_tail/rotation/log_traces.h"
#include "components/shared/file_tail/rotation/stored_positions.h"
#include "signals/targets.h"

namespace alloy::file_tail {

// A component is expected to get its first targets within this time.
inline constexpr int64_t first_targets_ns = 3 * second_ns;

// The class is thread-safe.
class FileTable {
 public:
  // The components have their folders below `storage`.
  explicit FileTable(std::string storage = {}, const outgoing::StoredData* stored = nullptr)
      : storage_(std::move(storage)), stored_(stored) {}

  // A component's part of the table.
  struct Section {
    std::shared_ptr<ReadMarks> marks;
    // Tells whether the component's targets name the path. It may be called after the component
    // ends.
    std::function<bool(const std::string& path)> asks_for;
    std::shared_ptr<PositionsFile> positions = nullptr;
    std::string folder = {};
    // Tells whether a target still reads the path. It is only called until leave().
    std::function<bool(const std::string& path)> reads = {};
    // Returns the paths of the component's targets, including recently removed ones.
    std::function<std::set<std::string>()> paths = {};
    // Ends the removed targets of the path as a stop would, and tells whether there were any.
    std::function<bool(const std::string& path)> gives_up = {};
    int64_t begun_ns = 0;      // The time when the component was created.
    int64_t announced_ns = 0;  // The time when the component got its current targets.
  };
  // The section stays in the table as long as the result lives.
  [[nodiscard]] std::shared_ptr<const Section> add(Section section);
  // Notes that a component has stopped. Others may resume from the read positions in its folder.
  void leave(const Section& section);
  // Waits until a stopped component with this folder has no lines in flight, since they still move
  // its saved positions. Call it before those are opened again.
  Task<> await_former_run(std::string folder, Clock* clock, StopToken stop);

  // A path that a component is about to read, with the outcome of hand_over().
  struct Claim {
    PositionKey key;
    std::optional<FileInfo> file;
    Duration waited = Duration::zero();
    bool is_repeated = false;  // An earlier search found no saved position.
    bool has_to_wait = false;
    std::string awaited = {};  // The claiming component's own target of this path must end first.
    std::string from = {};     // The folder whose marks were taken over.
  };
  // Finds the read positions that earlier components have left, before the first hand_over().
  // Returns their targets whose file is gone, since no search finds these. The call blocks.
  std::vector<PositionKey> find_left(const Section& heir, const HangingMounts& hanging);
  // Tells whether a former component had a target with these labels.
  bool have_left_labels(const std::string& labels);
  // Counts the calls of leave(), after which find_left() may find more.
  uint64_t departures() const { return departures_; }
  // Describes the component that claims paths and inherits their marks.
  struct Heir {
    const Section& section;
    Directories& directories;
    std::set<std::string> wanted;
    // Tells whether a pattern would find the path if it had a file.
    std::function<bool(const PositionKey& key)> would_find;
  };
  // Gives `heir` the read progress of targets that used to read these logs. Blocks.
  void hand_over(const Heir& heir, std::vector<Claim>& claims);

  // Registers the patterns of a local.file_match while the result lives, because its targets only
  // name files that exist.
  [[nodiscard]] std::shared_ptr<const TargetList> add_patterns(TargetList patterns);
  std::vector<TargetList> patterns() const;
  QuietFiles& quiet_files() { return quiet_files_; }

  // Describes the log of the target that calls is_of_other_log().
  struct Log {
    const ReadMarks& marks;
    const std::vector<std::string>& paths;  // See RotationContext::paths.
    Inode last;                             // The file that the target has read last.
  };
  // Tells whether the file, which may be compressed, is known as that of another log. Blocks.
  bool is_of_other_log(const FoundFile& file, const Log& log) const;
  // Tells whether a component wants the path, but has no read state for it yet.
  bool is_awaited(const std::string& path) const;
  // Returns the other logs with the same file name that running components have positions for.
  std::vector<std::string> namesakes_of(const std::string& path) const;
  // Tells whether any running component has marks for the path.
  bool knows(const std::string& path) const;

  // A component that ends takes its metrics with it, so another one counts its last losses.
  void leave_lost_bytes(const std::string& path, uint64_t bytes);
  // Tells whether the path's lost bytes were already passed to leave_lost_bytes(); true only once.
  bool has_counted(const std::string& path);
  uint64_t take_lost_bytes() { return lost_bytes_.exchange(0); }

  // Returns the mutex that admits one huge batch at a time; see ReadEnvironment::turn_for().
  SerialMutex* huge_batch_turn() { return &huge_batch_turn_; }

 private:
  std::vector<std::shared_ptr<const Section>> sections() const;
  void find_left_folders(const std::string& root, const HangingMounts& hanging)
      REQUIRES(handover_mutex_);
  void note_left(const std::string& folder, const StoredPositions& stored, int64_t ended_ns)
      REQUIRES(handover_mutex_);
  std::vector<const Section*> open_left(Claim& claim, const std::vector<uint64_t>& sought,
                                        std::map<std::string, Section>& opened)
      REQUIRES(handover_mutex_);

  const std::string storage_;
  const outgoing::StoredData* const stored_;
  QuietFiles quiet_files_{storage_};
  SerialMutex huge_batch_turn_;
  std::atomic<uint64_t> lost_bytes_ = 0;
  std::atomic<uint64_t> departures_ = 0;
  Mutex handover_mutex_;  // Lock this mutex before mutex_.
  std::set<std::string> searched_ GUARDED_BY(handover_mutex_);
  // A removed component's folder, which is only opened once a target claims one of its `keys`.
  struct Left {
    std::string folder;
    std::vector<uint64_t> keys;  // The keys are sorted.
    int64_t first_run_ns = 0;
    int64_t ended_ns = 0;
    std::vector<PositionKey> vanished = {};
    std::vector<PositionKey> unchecked = {};  // Targets not yet checked for having a file.
  };
  std::vector<Left> left_ GUARDED_BY(handover_mutex_);  // Older folders come first.
  mutable Mutex mutex_;
  std::set<std::string> counted_ GUARDED_BY(mutex_);
  // The key is the component's folder.
  std::map<std::string, std::weak_ptr<ReadMarks>> ending_ GUARDED_BY(mutex_);
  std::vector<std::weak_ptr<const Section>> sections_ GUARDED_BY(mutex_);
  std::vector<std::weak_ptr<const TargetList>> patterns_ GUARDED_BY(mutex_);
};

}  // namespace alloy::file_tail
