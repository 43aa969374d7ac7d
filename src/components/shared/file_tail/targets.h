// Manages the files that a component reads. It follows changes of the arguments and the file
// system, maintains positions.yml, and counts losses.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "base/memory/target_room.h"
#include "base/mutex.h"
#include "components/shared/file_tail/mounts/mount_watch.h"
#include "components/shared/file_tail/pattern_index.h"
#include "components/shared/file_tail/rotation/stored_positions.h"
#include "components/shared/file_tail/searched_folders.h"
#include "components/shared/file_tail/tail_queue.h"
#include "signals/targets.h"

namespace alloy::file_tail {

inline constexpr std::string_view exclude_label = "__path_exclude__";

// Returns the labels for a target's lines: all except those that begin with two underscores.
LabelSet public_labels(const Target& target);

// Tells whether the target's pattern names the path, and doesn't exclude it.
bool has_pattern_for(const Target& target, const std::string& path);

// The files to read, and how to find them.
struct FileSearch {
  TargetList targets;         // Each target names a file in the label __path__.
  bool has_patterns = false;  // If true, the paths are patterns, optionally with __path_exclude__.
  Duration ignore_older_than = Duration::zero();  // Closes idle files; 0 means never.
  TailSettings settings;
  // A component that searches by itself sets this to tell whether a missing file would be a target.
  // Such targets have no labels.
  std::function<bool(const std::string& path)> would_find = {};
  // The patterns of all local.file_match components when the targets arrived; they may be outdated.
  std::vector<TargetList> found_by = {};
  std::vector<TargetList> found_by_before = {};  // The patterns for the previous targets.
  std::shared_ptr<PatternIndex> index = std::make_shared<PatternIndex>();

  bool searches_itself() const { return has_patterns || would_find; }
  // Returns the patterns that the targets are known to come from. A log that is no target may only
  // be taken over if it matches them, since its lines then go to this component's tenant.
  std::vector<TargetList> feeders() const;
  // Tells whether the component's own search or a pattern of feeders() would find the missing file.
  bool is_fed_with(const PositionKey& key) const;
  // Tells whether a target names the path.
  bool asks_for(const std::string& path) const;
  // Tells whether the component's own search or one of `patterns` would find a missing file.
  bool may_find(const std::string& path, const TargetList& patterns) const;
  // Tells whether a pattern that found the file for the previous targets is gone or changed.
  bool has_lost_pattern_for(const PositionKey& key) const;
  std::multimap<std::string, Glob> exclusions_by_labels() const;
  // Returns the pattern that would find a missing file, here or in one of the searches.
  std::optional<Target> find_pattern(const PositionKey& key,
                                     std::span<const TargetList> searches) const;
  // Returns the component's own patterns, or the patterns in `searches` whose labels a target has.
  std::vector<Target> serving_patterns(std::span<const TargetList> searches) const;
  // Returns the keys under which `patterns` would read a former target's log, or only its old key.
  std::vector<PositionKey> keys_under(
      std::span<const Target> patterns, const PositionKey& former,
      const std::function<bool(const std::string& labels)>& were_there) const;
};

// The state of a target.
struct TailState {
  PositionKey key;
  bool is_running = false;
  int64_t position = 0;
  Tail::Durable durable;
  int64_t size = 0;
  uint64_t lines = 0;
};

// The environment of a component's targets. It must outlive the targets.
struct TargetsOptions {
  Executor& executor;
  Clock& clock;
  Logger logger;
  SeriesStore& store;
  outgoing::SourceRoute& route;
  FileEvents* events = nullptr;
  std::string data_folder;
  std::shared_ptr<ReadMarks> marks;
  std::shared_ptr<PositionsFile> positions;
  MountWatch::System mounts = MountWatch::real_system();
  FileTable* table = nullptr;  // Null if the component runs standalone.
  CrashWatch crashes = {};
  QuietFiles* quiet = table != nullptr ? &table->quiet_files() : nullptr;
};

class TailedTargets {
 public:
  explicit TailedTargets(TargetsOptions options);
  ~TailedTargets();
  TailedTargets(const TailedTargets&) = delete;
  TailedTargets& operator=(const TailedTargets&) = delete;

  // Enters the wanted paths into the program's table. A component calls it in update(), so that
  // the others know of them before any file is read.
  void announce(std::function<bool(const std::string& path)> asks_for);
  // Starts, keeps and ends targets to match the search. It blocks, and must not run concurrently.
  // Returns false if it should be called again soon, because a target waits for its predecessor or
  // its mount. Patterns skip hanging mounts until a later search.
  bool reconcile(const FileSearch& search);
  // Tells whether the last reconcile() has left targets waiting for other components.
  bool awaits_others() const { return !awaited_.empty(); }
  // Tells whether reconcile() should run again for targets that it left waiting for memory.
  bool has_room_for_waiting() const;
  // Returns when the patterns may match other files, or after the period. It must not run at the
  // same time as reconcile().
  Task<> wait_for_new_files(Duration period, StopToken stop) const {
    return searched_.wait_for_change({options_.clock, options_.executor, period}, std::move(stop));
  }
  // Tells whether a known file has changed since it was last read. Blocks.
  bool has_unread_rest(const PositionKey& key) const;
  // Brings positions.yml up to date. Blocks, but not for mounts that don't answer.
  void save_positions();
  // Saves the positions after run(), and leaves the files to other components. The call blocks.
  void finish();
  // Reads the targets' files until asked to stop.
  Task<> run(StopToken stop);

  // Returns the states of the targets whose files were found, sorted by path. It is thread-safe.
  std::vector<TailState> states() const;
  // Counts data that could not be read in time, including that of removed targets.
  struct Losses {
    uint64_t bytes = 0;
    uint64_t uncopied = 0;    // Counts truncations for which no copy was found.
    uint64_t zero_bytes = 0;  // Skipped zeros are no loss, because they were never written.
    uint64_t vanished = 0;    // These files may have got more lines while they weren't open.

    void add(const ReadCounters& target);
  };
  Losses losses() const;
  // Says which folders can't be searched and which files can't be read.
  std::set<std::string> problems() const;

 private:
  using Labels = std::map<PositionKey, LabelSet>;  // The labels of each wanted target.

  TailEnvironment make_environment();
  std::shared_ptr<Tail> find_target(const PositionKey& key) const;
  TailEnvironment::Tails targets_of(const std::string& path) const;
  std::optional<Labels> find_wanted(const FileSearch& search, const HangingMounts& hanging);
  std::vector<std::string> paths_besides(const Labels& wanted) const;
  TailEnvironment::Keys keys_of(const std::string& path) const;
  void relabel_missing(const Labels& wanted);
  void note_unmatched(std::span<const PositionKey> former, const HangingMounts& hanging);
  void relabel_unmatched(std::vector<PositionKey>& inherited);
  bool awaits_targets() const;
  void note_followed(std::span<const PositionKey> former, const Labels& wanted,
                     const HangingMounts& hanging);
  bool save_file(const std::string& name, const std::string& text) const;
  void save_route();
  static outgoing::ReaderRoute::Cause cause_of_removal(const std::string& path);
  bool has_lost_rule() const;
  void leave_rest(Tail& tail);
  bool is_removed(const PositionKey& key) const;
  bool is_only_quiet(const Tail& tail, const FileInfo& at_path) const;
  void finish_removed(const HangingMounts& hanging);
  void count_gone(std::vector<PositionKey> logs);
  void count_earlier_runs(const std::string& path);
  void begin_removed(const PositionKey& key, const FileInfo& file);
  void relabel(const Labels& wanted);
  bool move_reader(const PositionKey& former, const LabelSet& labels);
  void leave_out_quiet(Labels& wanted, Duration age_max, const HangingMounts& hanging) const;
  bool leave_out_second_names(Labels& wanted, const HangingMounts& hanging);
  std::set<PositionKey> find_left(const FileTable::Section& section, const HangingMounts& hanging);
  std::vector<PositionKey> take_over_marks(Labels& wanted, const HangingMounts& hanging);
  void retire_at_once(const std::string& path);
  bool is_undecided() const REQUIRES(mutex_);
  void leave_table();
  std::vector<Glob> exclusions_of(const FileSearch& search) const;
  void forget_departed();
  SeriesRef series_of(const PositionKey& key, const LabelSet& labels) const;
  const std::shared_ptr<const TailSettings>& settings_of(const std::string& path) const
      REQUIRES(mutex_);
  void await_last_words(const Labels& wanted);
  void retire_others(const Labels& wanted, const HangingMounts& hanging);
  bool may_be_recreated(const PositionKey& key) const REQUIRES(mutex_);
  bool is_leaving(const std::string& path) const REQUIRES(mutex_);
  std::vector<std::shared_ptr<Tail>> begin_new(const Labels& wanted);
  struct WaitingLog {
    FileInfo file;
    bool has_marks = false;
    bool needs_mark = false;
  };
  std::optional<WaitingLog> look_at_waiting(const PositionKey& key,
                                            const TailSettings& settings) const;
  size_t follow_waiting(const Labels& wanted, const HangingMounts& hanging);
  void note_waiting(const Labels& wanted, std::span<const std::shared_ptr<Tail>> fresh,
                    const HangingMounts& hanging);
  std::vector<std::shared_ptr<Tail>> begin_vanished(const Labels& wanted,
                                                    std::span<const std::shared_ptr<Tail>> fresh);
  void count_passed_logs(const FileSearch& search, const HangingMounts& hanging);
  void begin_rotated_away(std::span<const PositionKey> keys, const HangingMounts& hanging,
                          std::vector<std::shared_ptr<Tail>>& vanished);
  TargetList patterns_of(const FileSearch& search) const;
  std::vector<std::string> find_passed_logs(const FileSearch& search, const TargetList& patterns,
                                            const HangingMounts& hanging);
  void forget(const std::shared_ptr<Tail>& tail);
  Task<> await_vanished(StopToken stop);
  void wake_returned();
  void wake_in_replaced_folders();

  TargetsOptions options_;
  OpenFiles open_files_;
  Directories directories_;
  std::atomic<bool> is_stopped_ = false;
  MountWatch mounts_;
  TailQueue queue_;
  const TailEnvironment environment_;
  // The search of the current or last reconcile(). It may dangle afterwards, so only compare it.
  const FileSearch* previous_ = nullptr;
  // The patterns of every local.file_match, used only by reconcile(). They may feed another source,
  // so they only apply to logs that this component has read.
  std::vector<TargetList> searches_;
  bool is_complete_ = true;    // The result of reconcile().
  bool awaits_mount_ = false;  // Some targets are on a mount that doesn't answer.
  // Only reconcile() uses these invalid patterns, to log each once.
  std::set<std::string> reported_;
  // Only reconcile() uses these paths, which it has left out as second names of a file.
  std::set<PositionKey> second_names_;
  SearchedFolders searched_;
  // Maps the targets that wait for their former readers to the start of the wait.
  std::map<PositionKey, SteadyTime> awaited_;
  std::set<uint64_t> unknown_;  // The paths last claimed, to recognise repeated claims.
  // Caches for find_left(): the logs of removed components, and how many components have left.
  std::vector<PositionKey> left_;
  std::optional<uint64_t> seen_departures_;
  // Rotated logs from before the restart whose labels match no pattern. Only reconcile() uses them.
  std::vector<PositionKey> unmatched_;
  // The state at startup of a log that was tailed before the restart and has no target yet.
  struct FileAtStart {
    bool is_missing = false;
    std::optional<FileInfo> with_rest;
  };
  std::map<PositionKey, FileAtStart> removed_;
  // Logs of the last run that were given up while discovery had not yet found any target.
  std::vector<PositionKey> undiscovered_;
  // Container logs that are no longer targets, and until when each is still followed.
  std::map<PositionKey, SteadyTime> ending_pods_;
  bool has_counted_unmatched_ = false;
  std::set<std::string> former_labels_;      // All label sets from before the restart.
  std::optional<int64_t> counted_since_ns_;  // The start of the last counted downtime.
  const int64_t begun_ns_ = file_time_now();
  // The last change time of each folder with vanished files. Only wake_returned() uses them.
  std::map<std::string, int64_t, std::less<>> folders_;
  // Only wake_in_replaced_folders() uses these inodes of the targets' folders.
  std::map<std::string, Inode> folder_inodes_;

  mutable Mutex mutex_;
  std::shared_ptr<const FileTable::Section> section_ GUARDED_BY(mutex_);
  std::shared_ptr<const TailSettings> settings_ GUARDED_BY(mutex_);
  // These settings apply to the paths that is_compressed_target accepts.
  std::shared_ptr<const TailSettings> archive_settings_ GUARDED_BY(mutex_);
  std::map<PositionKey, std::shared_ptr<Tail>> tails_ GUARDED_BY(mutex_);
  static constexpr size_t target_bytes = 6 << 10;
  TargetRoom room_ GUARDED_BY(mutex_){target_bytes};
  std::map<std::string, WaitingLog> waiting_;  // The logs that wait to be read, by path.
  // When to search again, since the read positions of waiting logs would otherwise expire.
  SteadyTime renew_waiting_at_ GUARDED_BY(mutex_) = SteadyTime::max();
  // Targets that are ending, and those whose file has disappeared and may return.
  using Retired = std::multimap<PositionKey, std::shared_ptr<Tail>>;
  Retired retired_ GUARDED_BY(mutex_);
  // When each ended target has ended. Its read positions stay as long as its files exist.
  std::map<PositionKey, SteadyTime> departed_ GUARDED_BY(mutex_);
  // The problems that the last search has found.
  std::set<std::string> search_problems_ GUARDED_BY(mutex_);
  mutable Losses losses_ GUARDED_BY(mutex_);  // The data lost by removed targets.
  // The route's key as saved on disk. It stays the previous process's until removed_ is handled.
  std::string saved_route_ GUARDED_BY(mutex_);
  std::optional<std::string> saved_rules_ GUARDED_BY(mutex_);
  bool keeps_route_ GUARDED_BY(mutex_) = true;
};

}  // namespace alloy::file_tail
