// One reader of a log: hands out records in order and moves the cursor on acknowledgement.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "queue/log.h"
#include "queue/segment.h"

namespace alloy::queue {

class Reader {
 public:
  // Returns the next record, or nothing at the end of the log. Several may be unacknowledged at
  // once. A disk error may be retried; after a few failures the rest of that segment is given up as
  // damaged. A record without a payload was already finished when it was written.
  // A payload above `bytes_max` that is on disk stays there, until again() reads it.
  Result<std::optional<Record>> next(uint64_t bytes_max = UINT64_MAX);

  // Takes a buffer to reuse for later payloads, because new pages cost more than reading into them.
  void reuse(std::string buffer);
  void release_buffers();

  // Returns a record that wasn't acknowledged, whether or not next() has returned it. `offset` is
  // its position, 0 if that isn't known. Empty if it is lost, which the log has counted then.
  Result<std::optional<Record>> again(const RecordHeader& header, uint64_t offset);

  // Tells whether the log has forgotten this reader. It gets no more records then.
  bool is_removed() const;
  bool is_of_earlier_process(uint64_t sequence) const;
  // Returns the destinations that must not get a record, or nothing if the reader is removed.
  std::optional<std::vector<uint64_t>> withheld_from(uint64_t sequence) const;

  // Marks a record as finished, in any order. The cursor moves to the oldest unfinished record.
  void acknowledge(uint64_t sequence);

  // Ends the use of this handle. The next one, also that of the next process, gets only the records
  // that weren't acknowledged.
  void close();

  std::array<Counts, drop_reasons> dropped() const;
  ReaderStats stats() const { return log_->reader_stats(key_); }

 private:
  friend class Log;
  Reader(std::shared_ptr<Log> log, std::shared_ptr<Log::ReaderState> state)
      : log_(std::move(log)), state_(std::move(state)), key_(state_->key) {}

  // The position to read from, which is determined under the lock.
  struct Place {
    uint64_t wanted = 0;
    std::string path;
    uint64_t segment = 0;
    uint64_t limit = 0;
    Log::Boundary behind;
    // The reason why records may be missing before `behind`.
    DropReason hole = DropReason::damaged;
  };
  std::string take_buffer();
  Record copy_of(const Record& unwritten);
  std::optional<Record> take_from_memory();
  std::optional<Place> find_place();
  Place find_place_in(const Log::Segment& segment, size_t index) const REQUIRES(log_->mutex_);
  Result<> open_segment(const Place& place);
  Result<std::optional<Record>> read_at(const Place& place, uint64_t bytes_max);
  Result<std::optional<Record>> read_again(uint64_t sequence, uint64_t offset);
  bool hand_out(const RecordHeader& header);
  // Drops all records before the boundary `behind`.
  void skip_to(const Log::Boundary& behind, DropReason reason);

  std::shared_ptr<Log> log_;
  std::shared_ptr<Log::ReaderState> state_;  // Guarded by the log's mutex.
  std::string key_;
  Mutex spare_mutex_;
  // The buffers are sorted by rising capacity.
  std::vector<std::string> spare_ GUARDED_BY(spare_mutex_);
  // The last record that was read again. The search for a record of unknown offset starts there.
  std::pair<uint64_t, uint64_t> last_sequence_and_offset_ GUARDED_BY(log_->mutex_) = {0, 0};
  // The open segment file, and the offset at which reading continues.
  std::unique_ptr<File> file_;
  uint64_t segment_ = 0;
  uint64_t offset_ = 0;
  int failures_ = 0;
  bool damaged_ = false;  // The open segment has damaged bytes.
};

}  // namespace alloy::queue
