#include "queue/reader.h"

#include <algorithm>
#include <utility>

namespace alloy::queue {
namespace {

// A segment counts as unreadable after this many failed reads in a row.
constexpr int read_attempts_max = 5;
constexpr size_t spare_buffers_max = 2;
// Larger buffers are rare. A reader that is always busy would keep them for ever.
constexpr size_t spare_bytes_max = size_t{16} << 20;

}  // namespace

Result<std::optional<Record>> Reader::next(uint64_t bytes_max) {
  while (true) {
    if (is_removed()) return std::optional<Record>();
    if (auto record = take_from_memory()) return record;
    const auto place = find_place();
    if (!place) return std::optional<Record>();
    auto record = read_at(*place, bytes_max);
    if (!record) {
      const bool is_missing = record.error().kind() == ErrorKind::not_found;
      if (is_missing && !log_->has_lost(place->segment)) continue;  // The segment was just removed.
      // A file that is there but can't be opened isn't damaged: descriptors or rights may return.
      if (!is_missing && file_ == nullptr) return record;
      if (++failures_ < read_attempts_max) return record;
      if (!is_missing) failures_ = 0;  // The disk may have recovered for the next segment.
      log_->options_.logger.error("giving up an unreadable queue segment",
                                  {{"file", place->path}, {"err", record.error()}});
      skip_to(place->behind, DropReason::damaged);
      continue;
    }
    failures_ = 0;
    if (*record) return record;
  }
}

void Reader::reuse(std::string buffer) {
  if (buffer.capacity() > spare_bytes_max) return;
  const MutexLock lock(spare_mutex_);
  const auto place =
      std::ranges::lower_bound(spare_, buffer.capacity(), {}, &std::string::capacity);
  spare_.insert(place, std::move(buffer));
  if (spare_.size() > spare_buffers_max) spare_.erase(spare_.begin());
}

void Reader::release_buffers() {
  const MutexLock lock(spare_mutex_);
  spare_.clear();
}

std::string Reader::take_buffer() {
  const MutexLock lock(spare_mutex_);
  if (spare_.empty()) return {};
  std::string buffer = std::move(spare_.back());
  spare_.pop_back();
  return buffer;
}

// A borrowed payload is only valid while the log has it.
Record Reader::copy_of(const Record& unwritten) {
  if (unwritten.memory) return unwritten;
  std::string payload = take_buffer();
  payload.assign(unwritten.payload);
  payload += unwritten.shared;
  return {unwritten.header, std::move(payload)};
}

std::optional<Record> Reader::take_from_memory() {
  const MutexLock lock(log_->mutex_);
  const uint64_t wanted = state_->progress.next().sequence;
  std::optional<Record> record = std::exchange(log_->just_written_, std::nullopt);
  if (!record || record->header.sequence != wanted) {
    if (log_->memory_.empty() || wanted < log_->memory_.front().sequence() ||
        wanted > log_->memory_.back().sequence())
      return std::nullopt;
    // The records in memory have consecutive sequence numbers.
    record = copy_of(log_->memory_[wanted - log_->memory_.front().sequence()].record);
  }
  state_->progress.hand_out(record->header);
  return record;
}

Result<std::optional<Record>> Reader::again(const RecordHeader& header, uint64_t offset) {
  TRY(auto record, read_again(header.sequence, offset));
  if (record) return record;
  const Log::Releaser releaser(*log_);
  const MutexLock lock(log_->mutex_);
  if (!state_->removed && state_->progress.finish(header.sequence)) {
    const bool is_disk = header.sequence < log_->disk_hole_end_;
    log_->count_dropped(*state_, {1, header.info.total()},
                        is_disk ? DropReason::disk : DropReason::damaged);
    log_->remove_passed();
  }
  return record;
}

// Looks for the record in memory, and then on disk, where it may have been written in the meantime.
Result<std::optional<Record>> Reader::read_again(uint64_t sequence, uint64_t offset) {
  const std::optional<Record> nothing;
  MutexLock lock(log_->mutex_);
  const bool is_unread =
      sequence >= state_->progress.next().sequence && sequence < log_->next_sequence_;
  if (!is_unread && !state_->progress.is_out(sequence)) return nothing;
  if (!log_->memory_.empty() && sequence >= log_->memory_.front().sequence())
    return copy_of(log_->memory_[sequence - log_->memory_.front().sequence()].record);
  const auto after =
      std::ranges::upper_bound(log_->segments_, sequence, {}, &Log::Segment::first_sequence);
  if (after == log_->segments_.begin()) return nothing;
  const Log::Segment segment = *std::prev(after);
  if (segment.moved) {
    offset = segment.moved->contains(sequence) ? segment.moved->at(sequence) : segment_header_bytes;
  } else if (const auto [last, last_offset] = last_sequence_and_offset_; offset == 0) {
    const bool is_near = segment.first_sequence <= last && last <= sequence;
    offset = is_near ? last_offset : segment_header_bytes;
  }
  // The file is opened under the lock, or it could be compacted in between.
  auto file = log_->options_.files->open(segment.path, OpenMode::read_only);
  lock.unlock();
  if (!file && file.error().kind() == ErrorKind::not_found) return nothing;
  if (!file) return std::unexpected(std::move(file).error());
  std::optional<FoundRecord> found;
  do {
    TRY(found, find_record(**file, found ? found->end() : offset, segment.bytes));
  } while (found && found->header.sequence < sequence);
  if (!found || found->header.sequence > sequence) return nothing;
  TRY(auto payload, read_payload(**file, *found, take_buffer()));
  if (!payload) return nothing;
  offset = found->payload_offset - record_header_bytes;
  lock.lock();
  last_sequence_and_offset_ = {sequence, offset};
  return Record{found->header, *std::move(payload), offset};
}

bool Reader::is_removed() const {
  const MutexLock lock(log_->mutex_);
  return state_->removed;
}

bool Reader::is_of_earlier_process(uint64_t sequence) const {
  const MutexLock lock(log_->mutex_);
  return sequence < log_->first_own_sequence_;
}

std::optional<Reader::Place> Reader::find_place() {
  const MutexLock lock(log_->mutex_);
  const uint64_t wanted = state_->progress.next().sequence;
  if (wanted >= log_->next_sequence_) return std::nullopt;
  auto after = std::ranges::upper_bound(log_->segments_, wanted, {}, &Log::Segment::first_sequence);
  if (after == log_->segments_.begin()) {
    // The record is missing because files were lost or because it was never written to disk.
    const Log::Boundary first = log_->segments_.empty()
                                    ? log_->boundary_behind_segment(0)
                                    : Log::Boundary{after->first_sequence, after->counted_before};
    log_->skip_to(*state_, first, log_->reason_of_hole_before(0));
    if (log_->segments_.empty()) return std::nullopt;
    return find_place_in(log_->segments_.front(), 0);
  }
  --after;
  return find_place_in(*after, static_cast<size_t>(after - log_->segments_.begin()));
}

Reader::Place Reader::find_place_in(const Log::Segment& segment, size_t index) const {
  return {.wanted = state_->progress.next().sequence,
          .path = segment.path,
          .segment = segment.first_sequence,
          .limit = segment.bytes,
          .behind = log_->boundary_behind_segment(index),
          .hole = log_->reason_of_hole_before(index + 1)};
}

Result<> Reader::open_segment(const Place& place) {
  if (file_ && segment_ == place.segment) return {};
  file_.reset();
  TRY(file_, log_->options_.files->open(place.path, OpenMode::read_only));
  segment_ = place.segment;
  offset_ = segment_header_bytes;  // If the header can't be read, the next attempt begins here.
  damaged_ = false;
  std::array<char, segment_header_bytes> bytes;
  TRY(const size_t size, file_->read_at(0, bytes));
  damaged_ = !decode_segment_header({bytes.data(), size});
  offset_ = damaged_ ? 0 : segment_header_bytes;
  return {};
}

// Returns an empty result if something was skipped, so that the caller must look up the position
// again.
Result<std::optional<Record>> Reader::read_at(const Place& place, uint64_t bytes_max) {
  const std::optional<Record> nothing;
  TRY(open_segment(place));
  TRY(const auto found, find_record(*file_, offset_, place.limit));
  if (!found) {
    damaged_ |= offset_ < place.limit;
    skip_to(place.behind, damaged_ ? DropReason::damaged : place.hole);
    return nothing;
  }
  damaged_ |= found->payload_offset - record_header_bytes != offset_;
  const RecordHeader& header = found->header;
  std::optional<std::string> payload;
  if (header.payload_bytes > bytes_max) {
    payload.emplace();
  } else if (header.sequence >= place.wanted) {
    TRY(payload, read_payload(*file_, *found, take_buffer()));
  }
  offset_ = found->end();  // After a failed read, the next one begins at the same record.
  if (header.sequence < place.wanted) return nothing;
  if (!payload) {
    damaged_ = true;
    return nothing;
  }
  skip_to({header.sequence, header.counted_before}, DropReason::damaged);
  if (!hand_out(header)) return nothing;
  return Record{header, *std::move(payload), found->payload_offset - record_header_bytes};
}

// Returns false if the record was dropped (and counted) in the meantime.
bool Reader::hand_out(const RecordHeader& header) {
  const MutexLock lock(log_->mutex_);
  if (state_->progress.next().sequence != header.sequence) return false;
  state_->progress.hand_out(header);
  return true;
}

void Reader::skip_to(const Log::Boundary& behind, DropReason reason) {
  const Log::Releaser releaser(*log_);
  const MutexLock lock(log_->mutex_);
  if (state_->progress.next().sequence >= behind.sequence) return;
  if (reason == DropReason::damaged) ++log_->stats_.damages;
  log_->skip_to(*state_, behind, reason);
  log_->remove_passed();
}

void Reader::acknowledge(uint64_t sequence) {
  const Log::Releaser releaser(*log_);
  const MutexLock lock(log_->mutex_);
  if (!state_->progress.finish(sequence)) return;
  log_->settle(*state_);
  log_->remove_passed();
  log_->release_if_finished(sequence);
}

void Reader::close() {
  const MutexLock lock(log_->mutex_);
  state_->progress.rewind();
  std::vector<RecordRange> finished = state_->progress.finished();
  // Records that are only in memory are left out, because the next process reuses their numbers.
  const uint64_t end = log_->written_end();
  std::erase_if(finished, [&](const RecordRange& each) { return each.end.sequence > end; });
  if (finished.empty() || state_->removed) return;
  (void)store_finished(*log_->options_.files, log_->path_of(finished_file_name(state_->key)),
                       finished);
}

std::array<Counts, drop_reasons> Reader::dropped() const {
  const MutexLock lock(log_->mutex_);
  return state_->dropped;
}

}  // namespace alloy::queue
