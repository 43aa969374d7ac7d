// The durable log: a folder of segments that records are appended to, and one cursor for each
// reader that only moves when the reader acknowledges.
//
// Promises. What was appended is delivered to every reader at least once, in order, across restarts
// and crashes, unless it is damaged or the owner drops it: that is counted by reason, to the item.
// A log never fails to take a record: while the disk refuses, records wait in a small piece of
// memory. Memory is otherwise only a window: readers read from the files. A segment goes when every
// reader has passed it. The log has no limit of size or age; its owner decides what to admit.
#pragma once

#include <atomic>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/log.h"
#include "base/mutex.h"
#include "queue/cursor.h"
#include "queue/file_system.h"
#include "queue/progress.h"
#include "queue/record.h"

namespace alloy::queue {

struct LogLimits {
  uint64_t segment_bytes = 16ull << 20;
  uint64_t memory_bytes_max = 16ull << 20;  // The limit for records that the disk refuses.
};

// The reasons why a record never reached a reader.
enum class DropReason : unsigned char {
  full,     // The records were dropped to make room for newer ones.
  expired,  // The records were older than the user allows.
  damaged,  // The records could not be read from disk.
  disk,     // The disk refused the records, and the memory buffer was full too.
};
inline constexpr size_t drop_reasons = 4;
std::string_view name_of(DropReason reason);

struct ReaderStats {
  Counts pending = {};  // The items that are appended but not yet acknowledged.
  uint64_t records_pending = 0;
  uint64_t position = 0;  // The sequence number of the reader's oldest unfinished record.
  std::array<Counts, drop_reasons> dropped = {};
};

struct LogStats {
  uint64_t bytes = 0;
  uint64_t current_segment = 0;   // A segment's number is the sequence of its first record.
  uint64_t records_appended = 0;  // This and the following fields count since the log was opened.
  uint64_t bytes_appended = 0;
  uint64_t write_failures = 0;
  uint64_t segments_removed = 0;
  uint64_t damages = 0;
};

class Reader;
// The name of the file that says where the log ends.
inline constexpr std::string_view end_file_name = "log.end";

// Keeps a record safe while the log has it only in memory. If it is destroyed before done(), the
// log has ended and lost the record.
class RecordOwner {
 public:
  virtual ~RecordOwner() = default;
  // The log calls this when the record is on disk, no longer needed, or dropped and counted. It
  // runs on any thread that uses the log, so it should only release resources.
  virtual void done() = 0;
};

class Log : public std::enable_shared_from_this<Log> {
 public:
  ~Log();
  Log(const Log&) = delete;
  Log& operator=(const Log&) = delete;

  struct Options {
    std::string folder;
    LogLimits limits;
    FileSystem* files = &real_file_system();
    Clock* clock = &real_clock();
    Logger logger;
  };

  // Creates the folder or recovers the log in it. Fails if the folder is unusable, but not for
  // damaged files, except the one that lists which records are withheld from a destination.
  static Result<std::shared_ptr<Log>> open(Options options);

  // Works like open(), but if the folder can't be used, records wait in memory as on a full disk.
  static std::shared_ptr<Log> open_anyway(Options options);
  // Returns an error while the log's folder can't be used.
  Result<> check_folder() const;
  // Sets whether each record is synced to disk before it counts as written.
  void set_synced(bool is_synced);
  bool is_synced() const { return is_synced_; }

  // Returns when the unfinished records survive a loss of power. Fails if the disk refuses one.
  Result<> sync();

  // Appends a record; any thread may call it. `announced` gets the sequence number before the first
  // byte is written, so a caller that keeps it in a file can check for the record after a crash.
  uint64_t append(const RecordInfo& info, std::string_view payload,
                  std::atomic<uint64_t>* announced = nullptr) {
    return append(info, std::span(&payload, 1), announced);
  }
  // Appends a record whose payload is the concatenation of several parts.
  uint64_t append(const RecordInfo& info, std::span<const std::string_view> parts,
                  std::atomic<uint64_t>* announced = nullptr);

  // Adds a record without copying its payload, which the caller keeps crash-safe until `kept` is
  // done. It is only written if the reader doesn't finish it soon. With several readers or a slow
  // one, it returns false and leaves `kept` untouched, and the caller must use append().
  bool lend(const RecordInfo& info, std::string_view payload, std::atomic<uint64_t>& announced,
            std::unique_ptr<RecordOwner>& kept);
  // Adds a record whose payload ends with `record.shared`, which readers get without a copy. It is
  // only written by write_borrowed() or the next append. `kept` is told then, or as soon as all
  // readers have finished the record. `announced` may be null.
  uint64_t share(Record record, std::atomic<uint64_t>* announced,
                 std::unique_ptr<RecordOwner> kept);
  // Tells whether share() pays off: the readers have got all written records, and fewer than
  // `records_max` shared records are unfinished.
  bool can_share(size_t records_max) const;
  // Writes to disk all records whose memory the log has only borrowed or shared.
  void write_borrowed();

  // Counts items that were lost before they reached the log as dropped for every reader.
  void lose(const Counts& counts);

  // Tells whether the record survives the process, or every reader has finished it.
  bool has(uint64_t sequence) const;
  // Tells whether every reader has finished the record, or lost it.
  bool is_finished(uint64_t sequence) const;
  // Holds `kept` for as long as the log has the record only in memory.
  void keep(uint64_t sequence, std::unique_ptr<RecordOwner> kept);

  // Returns the reader of this name at its cursor; a new reader starts at the end. Older handles of
  // the reader must no longer be used. `appended` is notified of each new record.
  std::shared_ptr<Reader> reader(const std::string& key, std::shared_ptr<Event> appended = nullptr);
  // Creates the reader if it doesn't exist. It starts at the position of the reader `like`, if
  // there is one.
  void add_reader(const std::string& key, const std::string& like = {});
  bool has_reader(const std::string& key) const;
  // Tells whether the reader's cursor was damaged. When it is added, it gets all records again.
  bool has_lost_reader(const std::string& key) const;
  std::vector<std::string> reader_keys() const;
  // Moves a reader's cursor to another name, which must be unused.
  void rename_reader(const std::string& from, const std::string& to);
  // Removes a reader, so that it no longer keeps segments from being deleted.
  void remove_reader(const std::string& key);

  // Returns the position of the next record.
  Cursor end() const;
  // Returns the oldest record that a reader hasn't finished, or the end if there is no such reader.
  Cursor position_of(const std::string& key) const;
  // Moves a reader that has no handle yet past records that aren't meant for it.
  void pass_over(const std::string& key, const Cursor& until);
  // Sets the records that a reader must withhold. Call it before the reader gets this key, so that
  // a crash can't leave the reader without the list.
  void withhold(const std::string& key, std::vector<Withheld> withheld);
  // Returns what is withheld from the reader, except for records that it has already finished.
  std::vector<Withheld> withheld_by(const std::string& key) const;

  // Makes a log in another folder that has what this reader hasn't finished. The two logs share
  // their files if the disk allows it. After a crash, it can be called again for the same folder.
  Result<> copy_for_reader(const std::string& key, const std::string& folder);

  // Returns the readers that haven't finished the oldest segment.
  std::vector<std::string> readers_of_oldest_segment() const;
  void drop_oldest_segment();
  // An unfinished record keeps all later segments on disk. This frees the payloads of the finished
  // records in one segment. Returns false if no segment is worth compacting.
  bool compact_segment();
  // Lets a reader pass over the segments whose records are all older than this time.
  void expire(const std::string& key, WallTime before);

  const LogLimits& limits() const { return options_.limits; }
  // Call this periodically. It writes the records that wait in memory to the disk.
  void tidy();

  // The sequence that the next record gets.
  uint64_t next_sequence() const;
  // Tells whether every reader has finished all records.
  bool is_drained() const;
  LogStats stats() const;
  uint64_t bytes_in_memory() const;
  ReaderStats reader_stats(const std::string& key) const;
  const std::string& folder() const { return options_.folder; }

  // Removes a log's files, and its folder if nothing else is in it.
  static Result<> destroy(FileSystem& files, const std::string& folder);

 private:
  friend class Reader;

  using RecordOffsets = std::map<uint64_t, uint64_t>;  // Keyed by sequence number.
  struct Segment {
    std::string path;
    uint64_t first_sequence = 0;
    uint64_t end_sequence = 0;  // The sequence number after the last record.
    int64_t created_at = 0;
    int64_t appended_at = 0;  // The time of the last append, in Unix milliseconds.
    Counts counted_before = {};
    uint64_t bytes = 0;
    bool follows_disk_hole = false;  // This process lost the preceding records to disk errors.
    bool is_reusable = false;        // No other log shares this segment file.
    // After the segment is compacted, this has the new offsets of its unfinished records.
    std::shared_ptr<const RecordOffsets> moved = nullptr;
  };
  struct UnwrittenRecord {
    Record record;  // A borrowed record has no `memory` for its `shared` part.
    std::vector<std::unique_ptr<RecordOwner>> kept = {};

    uint64_t sequence() const { return record.header.sequence; }
    uint64_t own_bytes() const { return record.shared.empty() ? record.payload.size() : 0; }
  };
  struct ReaderState {
    std::string key;
    Progress progress;
    std::unique_ptr<CursorFile> file;
    std::optional<Cursor> stored;  // The cursor that is stored in the file.
    bool removed = false;          // Set by remove_reader(); a handle may still exist.
    std::array<Counts, drop_reasons> dropped = {};
    std::shared_ptr<Event> appended;
  };
  using Boundary = Cursor;
  // Declare this before the lock. After the unlock, it calls done() on the released record owners.
  class Releaser {
   public:
    explicit Releaser(Log& log) : log_(log) {}
    ~Releaser();
    Releaser(const Releaser&) = delete;
    Releaser& operator=(const Releaser&) = delete;

   private:
    Log& log_;
  };

  explicit Log(Options options) : options_(std::move(options)) {}

  Result<> recover();
  void recover_segment(const std::string& name, uint64_t named_sequence) REQUIRES(mutex_);
  void recover_cursor(const std::string& name) REQUIRES(mutex_);
  void recover_end() REQUIRES(mutex_);
  Result<> align_cursors() REQUIRES(mutex_);
  Result<> write_withheld(const std::string& key, const std::string& folder) REQUIRES(mutex_);
  Result<> recover_withheld(const std::string& key) REQUIRES(mutex_);
  void replace_withheld(const std::string& key, std::vector<Withheld> withheld) REQUIRES(mutex_);
  std::string path_of(std::string_view name) const {
    return options_.folder + "/" + std::string(name);
  }
  int64_t now() const { return to_unix_milliseconds(options_.clock->wall()); }

  RecordHeader next_header(const RecordInfo& info, size_t payload_bytes) const REQUIRES(mutex_);
  void note_appended(const RecordHeader& header) REQUIRES(mutex_);
  void notify_readers() const REQUIRES(mutex_);
  uint64_t written_end() const REQUIRES(mutex_);
  bool can_borrow() const REQUIRES(mutex_);
  void release(UnwrittenRecord& unwritten) REQUIRES(mutex_);
  void release_if_finished(uint64_t sequence) REQUIRES(mutex_);
  Result<> write_record(const RecordHeader& header, std::span<const std::string_view> parts)
      REQUIRES(mutex_);
  Result<> start_segment(const RecordHeader& first) REQUIRES(mutex_);
  void stop_segment() REQUIRES(mutex_);
  void keep_in_memory(const RecordHeader& header, std::span<const std::string_view> parts)
      REQUIRES(mutex_);
  bool flush_memory() REQUIRES(mutex_);
  void forget_front_of_memory() REQUIRES(mutex_);
  void note_write_failure(const Error& error) REQUIRES(mutex_);
  void replace_lost_files() REQUIRES(mutex_);
  void use_folder_if_new() REQUIRES(mutex_);
  Result<> sync_files() REQUIRES(mutex_);

  // Tells whether another process has deleted the file of this segment. Nothing more may be written
  // to it then.
  bool has_lost(uint64_t first_sequence);
  Boundary boundary_behind_segment(size_t index) const REQUIRES(mutex_);
  DropReason reason_of_hole_before(size_t index) const REQUIRES(mutex_);
  void store_end() REQUIRES(mutex_);
  void drop_before(ReaderState& reader, const Boundary& boundary, DropReason reason)
      REQUIRES(mutex_);
  void count_dropped(ReaderState& reader, const Cursor& lost, DropReason reason) REQUIRES(mutex_);
  bool is_worth_compacting(const Segment& segment) const REQUIRES(mutex_);
  Result<> compact(Segment& segment) REQUIRES(mutex_);
  bool keep_as_spare(const Segment& segment) REQUIRES(mutex_);
  void remove_spare() REQUIRES(mutex_);
  Result<std::unique_ptr<File>> create_segment_file(const std::string& path,
                                                    std::span<const std::string_view> header)
      REQUIRES(mutex_);
  Result<std::unique_ptr<File>> open_spare_as(const std::string& path,
                                              std::span<const std::string_view> header)
      REQUIRES(mutex_);
  void remove_passed() REQUIRES(mutex_);
  void skip_to(ReaderState& reader, const Boundary& boundary, DropReason reason) REQUIRES(mutex_);
  void settle(ReaderState& reader) REQUIRES(mutex_);
  void store_cursor(ReaderState& reader) REQUIRES(mutex_);
  bool is_finished_locked(uint64_t sequence) const REQUIRES(mutex_);
  bool has_locked(uint64_t sequence) const REQUIRES(mutex_);
  Cursor slowest() const REQUIRES(mutex_);
  Cursor oldest() const REQUIRES(mutex_);
  std::shared_ptr<ReaderState> find_or_add(const std::string& key, const std::string& like = {})
      REQUIRES(mutex_);

  const Options options_;
  std::atomic<bool> has_released_ = false;
  std::atomic<bool> is_synced_ = false;  // Only changed while `mutex_` is held.
  mutable Mutex mutex_;                  // Also guards the states of readers.
  std::deque<Segment> segments_ GUARDED_BY(mutex_);
  // The last segment, while records are appended to it.
  std::unique_ptr<File> current_ GUARDED_BY(mutex_);
  std::deque<UnwrittenRecord> memory_ GUARDED_BY(mutex_);
  uint64_t memory_bytes_ GUARDED_BY(mutex_) = 0;  // Excludes borrowed and shared records.
  // The number of unfinished shared records in memory.
  size_t shared_records_ GUARDED_BY(mutex_) = 0;
  // The in-memory record that the only reader gets next, without a read from disk.
  std::optional<Record> just_written_ GUARDED_BY(mutex_);
  std::vector<std::unique_ptr<RecordOwner>> released_ GUARDED_BY(mutex_);
  std::optional<Error> folder_problem_ GUARDED_BY(mutex_);
  uint64_t synced_end_ GUARDED_BY(mutex_) = 0;  // Records before this number are synced.
  uint64_t bytes_ GUARDED_BY(mutex_) = 0;
  uint64_t next_sequence_ GUARDED_BY(mutex_) = 1;
  // Records with lower sequence numbers were appended by an earlier process.
  uint64_t first_own_sequence_ GUARDED_BY(mutex_) = 1;
  Counts counted_ GUARDED_BY(mutex_) = {};
  // This file stores the log's end, so that lost records are noticed. It is null if writing fails.
  std::unique_ptr<CursorFile> end_file_ GUARDED_BY(mutex_);
  // The sequence number after the last record that was dropped because the memory buffer was full.
  uint64_t disk_hole_end_ GUARDED_BY(mutex_) = 0;
  std::map<std::string, std::shared_ptr<ReaderState>> readers_ GUARDED_BY(mutex_);
  std::map<std::string, std::vector<Withheld>> withheld_ GUARDED_BY(mutex_);  // Keyed by reader.
  bool has_spare_ GUARDED_BY(mutex_) = false;  // A file that a later segment may use again.
  // The names of the cursor files that could not be read.
  std::set<std::string> lost_cursors_ GUARDED_BY(mutex_);
  // There are segments, but the files of all cursors are gone.
  bool has_no_cursors_ GUARDED_BY(mutex_) = false;
  LogStats stats_ GUARDED_BY(mutex_);
  bool failing_ GUARDED_BY(mutex_) = false;  // The last write failed, which is logged only once.
};

}  // namespace alloy::queue
