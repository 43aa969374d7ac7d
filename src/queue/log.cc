#include "queue/log.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "queue/inspect.h"
#include "queue/reader.h"
#include "queue/segment.h"

namespace alloy::queue {

std::string_view name_of(DropReason reason) {
  switch (reason) {
    case DropReason::full:
      return "queue_full";
    case DropReason::expired:
      return "queue_expired";
    case DropReason::damaged:
      return "queue_damaged";
    case DropReason::disk:
      return "queue_disk_failed";
  }
  return "";
}

Log::~Log() { remove_spare(); }

Log::Releaser::~Releaser() {
  if (!log_.has_released_.exchange(false)) return;
  MutexLock lock(log_.mutex_);
  const auto released = std::exchange(log_.released_, {});
  lock.unlock();
  for (const auto& kept : released) kept->done();
}

uint64_t Log::append(const RecordInfo& info, std::span<const std::string_view> parts,
                     std::atomic<uint64_t>* announced) {
  size_t size = 0;
  for (const std::string_view part : parts) size += part.size();
  ASSERT(size <= record_payload_bytes_max);
  const uint64_t payload_checksum = checksum(parts);
  const Releaser releaser(*this);
  const MutexLock lock(mutex_);
  RecordHeader header = next_header(info, size);
  header.payload_checksum = payload_checksum;
  if (announced) announced->store(header.sequence, std::memory_order_release);
  bool written = flush_memory();
  if (written) {
    const auto result = write_record(header, parts);
    if (!result) note_write_failure(result.error());
    written = result.has_value();
  }
  note_appended(header);
  if (!written) keep_in_memory(header, parts);
  store_end();
  notify_readers();
  return header.sequence;
}

RecordHeader Log::next_header(const RecordInfo& info, size_t payload_bytes) const {
  return {.sequence = next_sequence_,
          .payload_bytes = static_cast<uint32_t>(payload_bytes),
          .appended_at = now(),
          .counted_before = counted_,
          .info = info};
}

void Log::note_appended(const RecordHeader& header) {
  next_sequence_ = header.sequence + 1;
  counted_ = header.counted_after();
  ++stats_.records_appended;
}

void Log::notify_readers() const {
  for (const auto& [key, reader] : readers_) reader->appended->notify();
}

// Skips a sequence number, so that readers find a hole and count its items as damaged.
void Log::lose(const Counts& counts) {
  if (counts == Counts{}) return;
  const MutexLock lock(mutex_);
  ++stats_.damages;
  // Records in memory must be numbered without gaps, so a loss after them is counted at once.
  if (!memory_.empty()) {
    for (const auto& [key, reader] : readers_) {
      Counts& dropped = reader->dropped[static_cast<size_t>(DropReason::damaged)];
      dropped = dropped + counts;
    }
    return notify_readers();
  }
  ++next_sequence_;
  counted_ = counted_ + counts;
  store_end();
  notify_readers();
}

// Stores where the data on disk ends. Records that are only in memory come back from their open
// batch with new sequence numbers. Once the file exists, writing it can't fail because of a full
// disk; until then, every call tries again.
void Log::store_end() {
  Cursor end{.sequence = next_sequence_, .counted = counted_};
  if (!memory_.empty()) {
    const RecordHeader& first = memory_.front().record.header;
    end = {.sequence = first.sequence, .counted = first.counted_before};
  }
  if (folder_problem_ || (end_file_ && end_file_->store(end))) return;
  auto file = CursorFile::create(*options_.files, path_of(end_file_name), {}, end);
  if (!file) (void)options_.files->remove(path_of(end_file_name));
  end_file_ = file ? *std::move(file) : nullptr;
  // An outdated end position does no harm, but an empty file would look damaged.
  if (end_file_ && is_synced_) (void)end_file_->sync();
}

void Log::note_write_failure(const Error& error) {
  ++stats_.write_failures;
  if (!failing_) {
    options_.logger.error("queue cannot write to disk; keeping data in memory",
                          {{"folder", options_.folder}, {"err", error}});
  }
  failing_ = true;
}

void Log::keep_in_memory(const RecordHeader& header, std::span<const std::string_view> parts) {
  std::string payload;
  payload.reserve(header.payload_bytes);
  for (const std::string_view part : parts) payload += part;
  memory_.push_back({.record = {header, std::move(payload)}});
  memory_bytes_ += header.payload_bytes;
  while (memory_bytes_ > options_.limits.memory_bytes_max && memory_.size() > 1) {
    const RecordHeader dropped = memory_.front().record.header;
    forget_front_of_memory();
    const Boundary before{dropped.sequence, dropped.counted_before};
    const Boundary behind{dropped.sequence + 1, dropped.counted_after()};
    disk_hole_end_ = behind.sequence;
    for (const auto& [key, reader] : readers_) {
      // Readers that are still at earlier records on disk will notice the gap themselves.
      if (reader->progress.next().sequence >= before.sequence)
        skip_to(*reader, behind, DropReason::disk);
    }
  }
}

// Writes the records in memory to disk. Returns true if none is left.
bool Log::flush_memory() {
  while (!memory_.empty()) {
    Record& record = memory_.front().record;
    const std::string_view parts[] = {record.payload, record.shared};
    if (memory_.front().own_bytes() == 0) record.header.payload_checksum = checksum(parts);
    if (const auto written = write_record(record.header, parts); !written) {
      note_write_failure(written.error());
      return false;
    }
    forget_front_of_memory();
  }
  return true;
}

void Log::forget_front_of_memory() {
  ASSERT(memory_bytes_ >= memory_.front().own_bytes());
  memory_bytes_ -= memory_.front().own_bytes();
  release(memory_.front());
  memory_.pop_front();
  ASSERT(!memory_.empty() || (memory_bytes_ == 0 && shared_records_ == 0));
}

bool Log::has(uint64_t sequence) const {
  const MutexLock lock(mutex_);
  return has_locked(sequence);
}

bool Log::is_finished(uint64_t sequence) const {
  const MutexLock lock(mutex_);
  return is_finished_locked(sequence);
}

bool Log::is_finished_locked(uint64_t sequence) const {
  return std::ranges::all_of(
      readers_, [&](const auto& reader) { return reader.second->progress.has_finished(sequence); });
}

bool Log::has_locked(uint64_t sequence) const {
  if (sequence >= next_sequence_) return false;
  if (is_finished_locked(sequence)) return true;
  const auto after = std::ranges::upper_bound(segments_, sequence, {}, &Segment::first_sequence);
  return after != segments_.begin() && sequence < std::prev(after)->end_sequence;
}

void Log::keep(uint64_t sequence, std::unique_ptr<RecordOwner> kept) {
  MutexLock lock(mutex_);
  const auto record = std::ranges::find(memory_, sequence, &UnwrittenRecord::sequence);
  if (record != memory_.end() && !has_locked(sequence))
    return record->kept.push_back(std::move(kept));
  lock.unlock();
  kept->done();
}

// Returns the position of the first record after this segment.
Log::Boundary Log::boundary_behind_segment(size_t index) const {
  if (index + 1 < segments_.size()) {
    return {segments_[index + 1].first_sequence, segments_[index + 1].counted_before};
  }
  if (!memory_.empty()) {
    return {memory_.front().sequence(), memory_.front().record.header.counted_before};
  }
  return {next_sequence_, counted_};
}

// Returns the reason why records are missing before a segment, or before the records in memory.
DropReason Log::reason_of_hole_before(size_t index) const {
  const bool is_disk = index < segments_.size()
                           ? segments_[index].follows_disk_hole
                           : !memory_.empty() && memory_.front().sequence() == disk_hole_end_;
  return is_disk ? DropReason::disk : DropReason::damaged;
}

Cursor Log::slowest() const {
  Cursor result{.sequence = next_sequence_, .counted = counted_};
  for (const auto& [key, reader] : readers_) {
    if (reader->progress.cursor().sequence < result.sequence) result = reader->progress.cursor();
  }
  return result;
}

// The position of the oldest record.
Cursor Log::oldest() const {
  if (segments_.empty()) {
    const Boundary first = boundary_behind_segment(0);
    return {first.sequence, first.counted};
  }
  return {segments_.front().first_sequence, segments_.front().counted_before};
}

void Log::skip_to(ReaderState& reader, const Boundary& boundary, DropReason reason) {
  count_dropped(reader, reader.progress.skip_to(boundary), reason);
}

// `lost` has the numbers of records and items.
void Log::count_dropped(ReaderState& reader, const Cursor& lost, DropReason reason) {
  Counts& dropped = reader.dropped[static_cast<size_t>(reason)];
  dropped = dropped + lost.counted;
  if (lost.counted != Counts{}) {
    options_.logger.warn("queue dropped data that was not sent", {{"folder", options_.folder},
                                                                  {"reason", name_of(reason)},
                                                                  {"records", lost.sequence},
                                                                  {"items", lost.counted[0]}});
    reader.appended->notify();  // Wake the sender, so that it counts the loss at once.
  }
  settle(reader);
}

// Stores the cursor if it has moved.
void Log::settle(ReaderState& reader) {
  const Cursor& cursor = reader.progress.cursor();
  ASSERT(!reader.stored || cursor.sequence >= reader.stored->sequence);
  if (cursor != reader.stored) store_cursor(reader);
}

void Log::store_cursor(ReaderState& reader) {
  if (reader.removed || folder_problem_) return;
  const Cursor& cursor = reader.progress.cursor();
  const auto store = [&] -> Result<> {
    mutex_.assume_held();
    const bool is_new = !reader.file;
    if (is_new) {
      TRY(write_withheld(reader.key, options_.folder));
      TRY(reader.file,
          CursorFile::create(*options_.files, path_of(CursorFile::file_name(reader.key)),
                             reader.key, cursor));
    } else {
      TRY(reader.file->store(cursor));
    }
    if (!is_synced_) return {};
    // With a stale cursor on disk, unwritten or removed records would look lost after a restart.
    TRY(reader.file->sync());
    return is_new ? options_.files->sync_folder(options_.folder) : Result<>();
  };
  reader.stored = cursor;
  if (const auto stored = store(); !stored) {
    reader.stored.reset();
    note_write_failure(stored.error());
  }
}

std::shared_ptr<Log::ReaderState> Log::find_or_add(const std::string& key,
                                                   const std::string& like) {
  if (const auto found = readers_.find(key); found != readers_.end()) return found->second;
  flush_memory();  // Borrowing a record's memory only works with a single reader.
  just_written_.reset();
  auto state = std::make_shared<ReaderState>();
  state->key = key;
  // A reader whose cursor was lost starts at the oldest record: duplicates are better than loss.
  const bool is_lost = lost_cursors_.erase(CursorFile::file_name(key)) > 0 || has_no_cursors_;
  state->progress = Progress(is_lost ? oldest() : Cursor{next_sequence_, counted_});
  if (const auto model = readers_.find(like); model != readers_.end() && !is_lost) {
    state->progress = model->second->progress;
    state->progress.rewind();
  }
  state->appended = std::make_shared<Event>();
  store_cursor(*state);
  return readers_[key] = state;
}

void Log::add_reader(const std::string& key, const std::string& like) {
  const Releaser releaser(*this);
  const MutexLock lock(mutex_);
  find_or_add(key, like);
}

std::shared_ptr<Reader> Log::reader(const std::string& key, std::shared_ptr<Event> appended) {
  const Releaser releaser(*this);
  const MutexLock lock(mutex_);
  const auto former = find_or_add(key);
  former->progress.rewind();
  // Earlier handles keep the former state. A sender that is still ending would otherwise move the
  // position under the new handle, which would then take the records in between for damaged.
  const auto state = readers_[key] =
      std::make_shared<ReaderState>(ReaderState{.key = key,
                                                .progress = former->progress,
                                                .file = std::move(former->file),
                                                .stored = former->stored,
                                                .dropped = former->dropped,
                                                .appended = former->appended});
  former->removed = true;
  if (appended) state->appended = std::move(appended);
  return std::shared_ptr<Reader>(new Reader(shared_from_this(), state));
}

bool Log::has_reader(const std::string& key) const {
  const MutexLock lock(mutex_);
  return readers_.contains(key);
}

bool Log::has_lost_reader(const std::string& key) const {
  const MutexLock lock(mutex_);
  return lost_cursors_.contains(CursorFile::file_name(key));
}

std::vector<std::string> Log::reader_keys() const {
  const MutexLock lock(mutex_);
  std::vector<std::string> keys;
  for (const auto& [key, reader] : readers_) keys.push_back(key);
  return keys;
}

void Log::rename_reader(const std::string& from, const std::string& to) {
  const MutexLock lock(mutex_);
  const auto found = readers_.find(from);
  if (from == to || found == readers_.end() || readers_.contains(to)) return;
  auto state = found->second;
  readers_.erase(found);
  readers_[to] = state;
  state->key = to;
  state->file.reset();
  store_cursor(*state);
  (void)options_.files->remove(path_of(CursorFile::file_name(from)));
  replace_withheld(from, {});
  if (!state->stored) store_cursor(*state);  // Removing the old file has made room on a full disk.
}

void Log::remove_reader(const std::string& key) {
  const Releaser releaser(*this);
  const MutexLock lock(mutex_);
  const auto found = readers_.find(key);
  if (found == readers_.end()) return;
  found->second->removed = true;
  readers_.erase(found);
  // Delete the segments with the last reader, or after a crash another tenant might get them.
  if (readers_.empty() && lost_cursors_.empty()) {
    stop_segment();
    for (const Segment& segment : std::exchange(segments_, {})) {
      (void)options_.files->remove(segment.path);
      bytes_ -= segment.bytes;
      ++stats_.segments_removed;
    }
  }
  (void)options_.files->remove(path_of(CursorFile::file_name(key)));
  (void)options_.files->remove(path_of(finished_file_name(key)));
  replace_withheld(key, {});
  remove_passed();
}

// If the folder was removed, the queue continues in a new one. Data in the old files would be lost
// with the process.
void Log::replace_lost_files() {
  if (!end_file_ || !options_.files->is_missing(path_of(end_file_name))) return;
  options_.logger.error("the files of the queue are gone; it goes on with new ones",
                        {{"folder", options_.folder}});
  end_file_.reset();
  stop_segment();
  for (const auto& [key, reader] : readers_) {
    reader->file.reset();
    reader->stored.reset();
  }
  if (const auto made = options_.files->create_folder(options_.folder); !made)
    note_write_failure(made.error());
}

void Log::tidy() {
  const Releaser releaser(*this);
  const MutexLock lock(mutex_);
  has_no_cursors_ = false;
  use_folder_if_new();
  replace_lost_files();
  flush_memory();
  // An idle queue must not write to disk, so the end is only stored if it is out of date.
  const auto stored = CursorFile::load(*options_.files, path_of(end_file_name));
  if (!end_file_ || !memory_.empty() || !stored ||
      stored->cursor != Cursor{next_sequence_, counted_})
    store_end();
  for (const auto& [key, reader] : readers_) {
    if (!reader->stored) store_cursor(*reader);
  }
  remove_passed();
}

uint64_t Log::next_sequence() const {
  const MutexLock lock(mutex_);
  return next_sequence_;
}

bool Log::is_drained() const {
  const MutexLock lock(mutex_);
  return slowest().sequence == next_sequence_;
}

uint64_t Log::bytes_in_memory() const {
  const MutexLock lock(mutex_);
  return memory_bytes_;
}

LogStats Log::stats() const {
  const MutexLock lock(mutex_);
  LogStats stats = stats_;
  stats.bytes = bytes_;
  stats.current_segment = segments_.empty() ? next_sequence_ : segments_.back().first_sequence;
  return stats;
}

ReaderStats Log::reader_stats(const std::string& key) const {
  const MutexLock lock(mutex_);
  const auto found = readers_.find(key);
  if (found == readers_.end()) return {};
  const Cursor open = found->second->progress.unfinished_before({next_sequence_, counted_});
  return {.pending = open.counted,
          .records_pending = open.sequence,
          .position = found->second->progress.cursor().sequence,
          .dropped = found->second->dropped};
}

Result<> Log::destroy(FileSystem& files, const std::string& folder) {
  TRY(const auto names, files.list(folder));
  // Only queue files are removed: the folder of an old release's log may contain newer logs.
  for (const std::string& name : names)
    if (is_queue_file_name(name)) TRY(files.remove(folder + "/" + name));
  (void)files.remove(folder);
  return {};
}

}  // namespace alloy::queue
