// The segments of a log: when one begins, how records get into it, and when its file goes.
#include <algorithm>
#include <utility>

#include "queue/log.h"
#include "queue/segment.h"

namespace alloy::queue {
namespace {

// A segment that every reader has passed is replaced early, so that in normal operation most data
// never reaches the platter.
constexpr uint64_t passed_segment_bytes = 4 << 20;
// The file of a passed segment serves the next one, if it isn't much larger than usual: its pages
// are in memory and its blocks on the disk already, and both cost more than copying the data.
constexpr uint64_t spare_file_bytes_max = 2 * passed_segment_bytes;
constexpr std::string_view spare_file_name = "spare";

}  // namespace

Result<> Log::write_record(const RecordHeader& header, std::span<const std::string_view> parts) {
  if (folder_problem_) return std::unexpected(*folder_problem_);
  const uint64_t size = record_header_bytes + header.payload_bytes;
  // Readers that keep up pass small segments soon.
  const uint64_t full_bytes = segments_.size() > 1
                                  ? options_.limits.segment_bytes
                                  : std::min(options_.limits.segment_bytes, passed_segment_bytes);
  // A hole (what memory had to give up) must be at the front of a segment: readers find it there.
  if (current_ &&
      (segments_.back().bytes >= full_bytes || segments_.back().end_sequence != header.sequence)) {
    stop_segment();
  }
  make_room(size);
  if (!current_) TRY(start_segment(header));
  Segment& segment = segments_.back();
  const auto bytes = encode_record_header(header);
  std::vector<std::string_view> all = {{bytes.data(), bytes.size()}};
  all.insert(all.end(), parts.begin(), parts.end());
  auto written = current_->write_at(segment.bytes, all);
  if (written && is_synced_) written = current_->sync();
  // The name of a new segment is synced after its content, so that it never names an empty file.
  if (written && is_synced_ && segment.bytes == segment_header_bytes)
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
  if (std::exchange(is_synced_, is_synced) || !is_synced || folder_problem_) return;
  remove_spare();
  if (const auto synced = sync_files(); !synced) note_write_failure(synced.error());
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
                  .follows_disk_hole = first.sequence == disk_hole_end_};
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
    // Somebody has removed the folder.
    TRY(options_.files->create_folder(options_.folder));
    opened = options_.files->open(path, OpenMode::create);
  }
  TRY(auto file, std::move(opened));
  // Not without need: what was truncated ext4 writes to the disk as soon as it is closed, which
  // most segments never have to see.
  Result<> written;
  if (const auto size = file->size(); !size || *size > 0) written = file->truncate(0);
  if (written) written = file->write_at(0, header);
  if (!written) {
    (void)options_.files->remove(path);
    return std::unexpected(std::move(written).error());
  }
  return file;
}

// What the file still has of its earlier segment follows the new records. Its sequence numbers are
// lower than the new segment's name, so nobody takes it for one of them.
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
  if (is_synced_ || has_spare_ || segment.bytes > spare_file_bytes_max) return false;
  has_spare_ = options_.files->rename(segment.path, path_of(spare_file_name)).has_value();
  return has_spare_;
}

void Log::remove_spare() {
  if (std::exchange(has_spare_, false)) {
    (void)options_.files->remove(path_of(spare_file_name));
  }
}

// A segment that never got a record gives its name free again.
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

void Log::make_room(uint64_t bytes) {
  while (!segments_.empty() && bytes_ + bytes > options_.limits.bytes_max) {
    drop_front_segment(DropReason::full);
  }
}

void Log::drop_front_segment(DropReason reason) {
  if (segments_.size() == 1) stop_segment();
  if (segments_.empty()) return;
  const Boundary behind = boundary_behind_segment(0);
  for (const auto& [key, reader] : readers_) skip_to(*reader, behind, reason);
  remove_front_segment();
}

void Log::remove_front_segment() {
  const Segment& segment = segments_.front();
  if (const auto removed = options_.files->remove(segment.path); !removed) {
    options_.logger.warn("cannot remove a queue segment", {{"err", removed.error()}});
  }
  forget_front_segment();
}

void Log::forget_front_segment() {
  bytes_ -= segments_.front().bytes;
  ++stats_.segments_removed;
  segments_.pop_front();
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
    if (keep_as_spare(segments_.front())) {
      forget_front_segment();
    } else {
      remove_front_segment();
    }
  }
  while (!memory_.empty() && memory_.front().sequence() < passed) forget_front_of_memory();
}

}  // namespace alloy::queue
