// Starts, writes, compacts and removes the segment files of a log.
#include <algorithm>
#include <utility>

#include "queue/log.h"
#include "queue/segment.h"

namespace alloy::queue {
namespace {

// A segment that every reader has passed is replaced early, so that in normal operation most data
// never reaches the physical disk.
constexpr uint64_t passed_segment_bytes = 4 << 20;
// The file of a finished segment is reused for the next one, unless it is unusually large.
// Allocating new pages and disk blocks costs more than copying the data.
constexpr uint64_t spare_file_bytes_max = 2 * passed_segment_bytes;
constexpr std::string_view spare_file_name = "spare";

}  // namespace

Result<> Log::write_record(const RecordHeader& header, std::span<const std::string_view> parts) {
  if (folder_problem_) return std::unexpected(*folder_problem_);
  const uint64_t size = record_header_bytes + header.payload_bytes;
  // A log with a single segment keeps it small, so that readers that keep up finish it soon.
  const uint64_t full_bytes = segments_.size() > 1
                                  ? options_.limits.segment_bytes
                                  : std::min(options_.limits.segment_bytes, passed_segment_bytes);
  // A gap in the sequence numbers must start a new segment, because readers look for gaps there.
  if (current_ &&
      (segments_.back().bytes >= full_bytes || segments_.back().end_sequence != header.sequence)) {
    stop_segment();
  }
  if (!current_) TRY(start_segment(header));
  Segment& segment = segments_.back();
  const auto bytes = encode_record_header(header);
  std::vector<std::string_view> all = {{bytes.data(), bytes.size()}};
  all.insert(all.end(), parts.begin(), parts.end());
  auto written = current_->write_at(segment.bytes, all);
  // The disk may have refused the record when it had to be synced. Its owner then still has it in a
  // synced file, which goes after this write.
  const bool needs_sync = is_synced_ || header.sequence < synced_end_;
  if (written && needs_sync) written = current_->sync();
  // The name of a new segment is synced after its content, so that it never names an empty file.
  if (written && needs_sync && segment.bytes == segment_header_bytes)
    written = options_.files->sync_folder(options_.folder);
  if (!written) {
    // A part of a record may be there. If it can't be removed, nothing may be written after it.
    if (!current_->truncate(segment.bytes)) stop_segment();
    return written;
  }
  segment.end_sequence = header.sequence + 1;
  segment.bytes += size;
  segment.appended_at = header.appended_at;
  bytes_ += size;
  stats_.bytes_appended += size;
  failing_ = false;
  return {};
}

void Log::set_synced(bool is_synced) {
  const MutexLock lock(mutex_);
  if (is_synced_ && !memory_.empty()) synced_end_ = next_sequence_;
  if (is_synced_.exchange(is_synced) || !is_synced || folder_problem_) return;
  remove_spare();
  if (const auto synced = sync_files(); !synced) note_write_failure(synced.error());
}

// Syncing may take long, so it happens without the lock.
Result<> Log::sync() {
  const uint64_t wanted_end = next_sequence();
  write_borrowed();
  MutexLock lock(mutex_);
  const uint64_t first = slowest().sequence;
  if (std::max(first, written_end()) < wanted_end) {
    // The refused records are synced as they are written, so all that they need is synced now.
    if (!is_synced_ && synced_end_ < wanted_end && sync_files()) synced_end_ = wanted_end;
    return fail("the disk refuses records of " + options_.folder);
  }
  if (is_synced_ || first == next_sequence_) return {};
  std::vector<std::string> paths = {path_of(end_file_name)};
  for (const auto& [key, reader] : readers_) paths.push_back(path_of(CursorFile::file_name(key)));
  for (const Segment& segment : segments_)
    if (segment.end_sequence > std::max(first, synced_end_)) paths.push_back(segment.path);
  const uint64_t end = written_end();
  lock.unlock();
  for (const std::string& path : paths) {
    // A segment file that was deleted meanwhile had no unfinished records, and needs no sync.
    if (const auto file = options_.files->open(path, OpenMode::read_write)) TRY((*file)->sync());
  }
  auto synced = options_.files->sync_folder(options_.folder);
  if (!synced && synced.error().kind() != ErrorKind::not_found) return synced;
  lock.lock();
  synced_end_ = std::max(synced_end_, end);
  return {};
}

Result<> Log::sync_files() {
  for (const Segment& segment : segments_) {
    TRY(const auto file, options_.files->open(segment.path, OpenMode::read_write));
    TRY(file->sync());
  }
  for (const auto& [key, reader] : readers_) {
    if (reader->file) TRY(reader->file->sync());
  }
  if (end_file_) TRY(end_file_->sync());
  return options_.files->sync_folder(options_.folder);
}

Result<> Log::start_segment(const RecordHeader& first) {
  Segment segment{.path = path_of(segment_file_name(first.sequence)),
                  .first_sequence = first.sequence,
                  .end_sequence = first.sequence,
                  .created_at = first.appended_at,
                  .appended_at = first.appended_at,
                  .counted_before = first.counted_before,
                  .bytes = segment_header_bytes,
                  .follows_disk_hole = first.sequence == disk_hole_end_,
                  .is_reusable = true};
  const auto bytes = encode_segment_header({.first_sequence = segment.first_sequence,
                                            .created_at = segment.created_at,
                                            .counted_before = segment.counted_before});
  const std::string_view parts[] = {{bytes.data(), bytes.size()}};
  auto file = open_spare_as(segment.path, parts);
  if (!file) file = create_segment_file(segment.path, parts);
  if (!file) return std::unexpected(std::move(file).error());
  current_ = *std::move(file);
  bytes_ += segment.bytes;
  segments_.push_back(std::move(segment));
  return {};
}

Result<std::unique_ptr<File>> Log::create_segment_file(const std::string& path,
                                                       std::span<const std::string_view> header) {
  auto opened = options_.files->open(path, OpenMode::create);
  if (!opened && opened.error().kind() == ErrorKind::not_found) {
    // The folder was removed while the log was open.
    TRY(options_.files->create_folder(options_.folder));
    opened = options_.files->open(path, OpenMode::create);
  }
  TRY(auto file, std::move(opened));
  // Truncate only if necessary: ext4 flushes a truncated file when it is closed, whereas most
  // segments never need to reach the disk.
  Result<> written;
  if (const auto size = file->size(); !size || *size > 0) written = file->truncate(0);
  if (written) written = file->write_at(0, header);
  if (!written) {
    (void)options_.files->remove(path);
    return std::unexpected(std::move(written).error());
  }
  return file;
}

// Old records of the reused file remain after the new ones. Their sequence numbers are lower than
// the new segment's name, so readers ignore them.
Result<std::unique_ptr<File>> Log::open_spare_as(const std::string& path,
                                                 std::span<const std::string_view> header) {
  if (!has_spare_) return fail("there is no spare file");
  const std::string spare = path_of(spare_file_name);
  const auto use = [&] -> Result<std::unique_ptr<File>> {
    TRY(const auto file, options_.files->open(spare, OpenMode::read_write));
    TRY(file->write_at(0, header));
    TRY(options_.files->rename(spare, path));
    return options_.files->open(path, OpenMode::create);
  };
  auto file = use();
  if (file) {
    has_spare_ = false;
  } else {
    remove_spare();
  }
  return file;
}

bool Log::keep_as_spare(const Segment& segment) {
  // After a loss of power, a file that was used again could have its old name with new records.
  if (is_synced_ || has_spare_ || !segment.is_reusable || segment.bytes > spare_file_bytes_max)
    return false;
  has_spare_ = options_.files->rename(segment.path, path_of(spare_file_name)).has_value();
  return has_spare_;
}

void Log::remove_spare() {
  if (std::exchange(has_spare_, false)) {
    (void)options_.files->remove(path_of(spare_file_name));
  }
}

// Closes the current segment, and deletes it if it has no record, so that its name can be reused.
void Log::stop_segment() {
  current_.reset();
  if (segments_.empty() || segments_.back().bytes > segment_header_bytes) return;
  (void)options_.files->remove(segments_.back().path);
  bytes_ -= segments_.back().bytes;
  segments_.pop_back();
}

bool Log::has_lost(uint64_t first_sequence) {
  const MutexLock lock(mutex_);
  const auto found = std::ranges::find(segments_, first_sequence, &Segment::first_sequence);
  if (found == segments_.end()) return false;
  if (std::next(found) == segments_.end()) stop_segment();
  return true;
}

Result<> Log::copy_for_reader(const std::string& key, const std::string& folder) {
  const Releaser releaser(*this);
  const MutexLock lock(mutex_);
  FileSystem& files = *options_.files;
  if (!readers_.contains(key)) return fail("the queue has no such reader");
  if (!flush_memory()) return fail("the disk takes no more", ErrorKind::full);
  stop_segment();
  Progress progress = readers_.at(key)->progress;
  progress.rewind();
  TRY(files.create_folder(folder));
  TRY(write_withheld(key, folder));
  // The cursor file is written first, since segments without a cursor would go to any reader.
  const std::string cursor_path = folder + "/" + CursorFile::file_name(key);
  TRY(const auto cursor, CursorFile::create(files, cursor_path, key, progress.cursor()));
  TRY(cursor->sync());
  if (const auto finished = progress.finished(); !finished.empty())
    TRY(store_finished(files, folder + "/" + finished_file_name(key), finished));
  for (Segment& segment : segments_) {
    if (segment.end_sequence <= progress.cursor().sequence) continue;
    segment.is_reusable = false;
    TRY(files.link(segment.path, folder + "/" + segment_file_name(segment.first_sequence)));
  }
  return files.sync_folder(folder);
}

std::vector<std::string> Log::readers_of_oldest_segment() const {
  const MutexLock lock(mutex_);
  std::vector<std::string> keys;
  for (const auto& [key, reader] : readers_) {
    if (!segments_.empty() &&
        reader->progress.cursor().sequence < boundary_behind_segment(0).sequence)
      keys.push_back(key);
  }
  return keys;
}

void Log::drop_oldest_segment() {
  const Releaser releaser(*this);
  const MutexLock lock(mutex_);
  if (segments_.size() == 1) stop_segment();
  if (segments_.empty()) return;
  const Boundary behind = boundary_behind_segment(0);
  for (const auto& [key, reader] : readers_) drop_before(*reader, behind, DropReason::full);
  remove_passed();
}

bool Log::compact_segment() {
  const MutexLock lock(mutex_);
  for (Segment& segment : segments_) {
    // A reader that is still inside of a segment relies on its offsets.
    for (const auto& [key, reader] : readers_)
      if (reader->progress.next().sequence < segment.end_sequence) return false;
    if (!is_worth_compacting(segment)) continue;
    remove_spare();
    const Result<> compacted = compact(segment);
    if (compacted) return true;
    ++stats_.write_failures;
    options_.logger.warn("cannot free the room of sent data in a queue",
                         {{"file", segment.path}, {"err", compacted.error()}});
    (void)options_.files->remove(path_of(spare_file_name));
    break;
  }
  return false;
}

// Record sizes are only known on disk. Unfinished records may be much smaller than finished ones,
// so the first compaction needs only a sixteenth of the records to be finished.
bool Log::is_worth_compacting(const Segment& segment) const {
  if (segment.bytes < options_.limits.segment_bytes / 16 || readers_.empty() ||
      !lost_cursors_.empty())
    return false;
  uint64_t finished = 0;
  if (segment.moved) {
    for (const auto& [sequence, offset] : *segment.moved)
      if (is_finished_locked(sequence)) ++finished;
    return 2 * finished > segment.moved->size();
  }
  for (uint64_t sequence = segment.first_sequence; sequence < segment.end_sequence; ++sequence)
    if (is_finished_locked(sequence)) ++finished;
  return 16 * finished > segment.end_sequence - segment.first_sequence;
}

// The headers stay, because a hole would count as a loss. The copy has the name of the spare file,
// which the next start deletes if this is interrupted.
Result<> Log::compact(Segment& segment) {
  FileSystem& files = *options_.files;
  TRY(const auto file, files.open(segment.path, OpenMode::read_only));
  const auto front =
      encode_segment_header({segment.first_sequence, segment.created_at, segment.counted_before});
  const std::string_view front_parts[] = {{front.data(), front.size()}};
  TRY(const auto copy, create_segment_file(path_of(spare_file_name), front_parts));
  RecordOffsets moved;
  uint64_t size = segment_header_bytes;
  for (uint64_t offset = segment_header_bytes;;) {
    TRY(const auto found, find_record(*file, offset, segment.bytes));
    if (!found) break;
    offset = found->end();
    RecordHeader header = found->header;
    std::optional<std::string> payload = "";
    if (is_finished_locked(header.sequence)) {
      header.payload_bytes = 0;
      header.payload_checksum = checksum(*payload);
    } else {
      TRY(payload, read_payload(*file, *found));
      moved[header.sequence] = size;
    }
    if (!payload) continue;  // The reader will count the record as damaged.
    const auto bytes = encode_record_header(header);
    const std::string_view parts[] = {{bytes.data(), bytes.size()}, *payload};
    TRY(copy->write_at(size, parts));
    size += bytes.size() + payload->size();
  }
  TRY(copy->sync());
  TRY(files.rename(path_of(spare_file_name), segment.path));
  if (&segment == &segments_.back()) current_.reset();
  bytes_ -= std::exchange(segment.bytes, size) - size;
  segment.moved = std::make_shared<const RecordOffsets>(std::move(moved));
  return {};
}

void Log::expire(const std::string& key, WallTime before) {
  const Releaser releaser(*this);
  const MutexLock lock(mutex_);
  const auto reader = readers_.find(key);
  size_t old = 0;
  while (old < segments_.size() && segments_[old].appended_at < to_unix_milliseconds(before)) ++old;
  if (old == 0 || reader == readers_.end()) return;
  drop_before(*reader->second, boundary_behind_segment(old - 1), DropReason::expired);
  remove_passed();
}

// Records that were read but not acknowledged are dropped too, or they would hold the cursor back.
void Log::drop_before(ReaderState& reader, const Boundary& boundary, DropReason reason) {
  count_dropped(reader, reader.progress.drop_before(boundary), reason);
}

void Log::remove_passed() {
  if (readers_.empty()) return;
  const uint64_t passed = slowest().sequence;
  while (!segments_.empty()) {
    if (boundary_behind_segment(0).sequence > passed) break;
    if (segments_.size() == 1) {
      if (current_ && segments_.front().bytes < passed_segment_bytes) break;
      stop_segment();
      if (segments_.empty()) break;
    }
    const Segment& segment = segments_.front();
    if (!keep_as_spare(segment)) {
      if (const auto removed = options_.files->remove(segment.path); !removed)
        options_.logger.warn("cannot remove a queue segment", {{"err", removed.error()}});
    }
    bytes_ -= segment.bytes;
    ++stats_.segments_removed;
    segments_.pop_front();
  }
  while (!memory_.empty() && memory_.front().sequence() < passed) forget_front_of_memory();
}

}  // namespace alloy::queue
