// Records that the log reads where they are. A reader that keeps up finishes them so soon that
// writing them would be in vain.
//
// After the death of the process, recover_open_batches() appends what the reader had not finished,
// or their source sends them again. The file that says where the log ends therefore doesn't count
// these records.
#include <algorithm>
#include <iterator>
#include <utility>

#include "queue/log.h"

namespace alloy::queue {
namespace {

// With this many borrowed records, the reader counts as slow and new records are written.
constexpr size_t borrowed_records_max = 4;
// The headers of finished records stay in memory while an earlier record is unfinished.
constexpr size_t unwritten_records_max = 256;

}  // namespace

uint64_t Log::written_end() const {
  return memory_.empty() ? next_sequence_ : memory_.front().sequence();
}

bool Log::can_borrow() const {
  if (readers_.size() != 1 || failing_ || is_synced_ || memory_bytes_ > 0) return false;
  return memory_.size() < borrowed_records_max && slowest().sequence >= written_end();
}

bool Log::lend(const RecordInfo& info, std::string_view payload, std::atomic<uint64_t>& announced,
               std::unique_ptr<RecordOwner>& kept) {
  ASSERT(payload.size() <= record_payload_bytes_max);
  MutexLock lock(mutex_);
  if (payload.empty() || !can_borrow()) return false;
  const RecordHeader header = next_header(info, payload.size());
  announced.store(header.sequence, std::memory_order_release);
  note_appended(header);
  memory_.push_back({.record = {.header = header, .payload = {}, .shared = payload}});
  memory_.back().kept.push_back(std::move(kept));
  // The reader may run at once on this core, and would only wait for the lock.
  const auto appended = readers_.begin()->second->appended;
  lock.unlock();
  appended->notify();
  return true;
}

bool Log::can_share(size_t records_max) const {
  const MutexLock lock(mutex_);
  if (readers_.empty() || failing_ || memory_bytes_ > 0) return false;
  if (shared_records_ >= records_max || memory_.size() >= unwritten_records_max) return false;
  const uint64_t end = written_end();
  return std::ranges::all_of(
      readers_, [&](const auto& reader) { return reader.second->progress.next().sequence >= end; });
}

uint64_t Log::share(Record record, std::atomic<uint64_t>* announced,
                    std::unique_ptr<RecordOwner> kept) {
  const size_t size = record.payload.size() + record.shared.size();
  ASSERT(record.memory && !record.shared.empty() && size <= record_payload_bytes_max);
  const MutexLock lock(mutex_);
  record.header = next_header(record.header.info, size);
  if (announced) announced->store(record.header.sequence, std::memory_order_release);
  note_appended(record.header);
  memory_.push_back({.record = std::move(record)});
  if (kept) memory_.back().kept.push_back(std::move(kept));
  ++shared_records_;
  if (!end_file_) store_end();
  notify_readers();
  return memory_.back().sequence();
}

void Log::write_borrowed() {
  const Releaser releaser(*this);
  const MutexLock lock(mutex_);
  if (memory_.empty()) return;
  if (const Record& last = memory_.back().record;
      last.memory && readers_.size() == 1 &&
      readers_.begin()->second->progress.next().sequence == last.header.sequence) {
    just_written_ = last;
  }
  flush_memory();
  store_end();
}

// The memory is released before done(), in which its source may check whether it can reuse it.
void Log::release(UnwrittenRecord& unwritten) {
  if (std::exchange(unwritten.record.memory, nullptr)) --shared_records_;
  if (unwritten.kept.empty()) return;
  std::ranges::move(unwritten.kept, std::back_inserter(released_));
  unwritten.kept.clear();
  has_released_ = true;
}

// Releases a finished record without waiting for earlier ones. Its header stays, because the
// records in memory have no holes, and may be written without a payload.
void Log::release_if_finished(uint64_t sequence) {
  if (sequence < written_end() || !is_finished_locked(sequence)) return;
  UnwrittenRecord& unwritten = memory_[sequence - written_end()];
  memory_bytes_ -= unwritten.own_bytes();
  release(unwritten);
  std::string().swap(unwritten.record.payload);
  unwritten.record = {.header = unwritten.record.header, .payload = {}};
  unwritten.record.header.payload_bytes = 0;
}

}  // namespace alloy::queue
