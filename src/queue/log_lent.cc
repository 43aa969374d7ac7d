// Records that the log reads where they are. A reader that keeps up finishes them so soon that
// writing them would be in vain.
//
// After the death of the process, recover_open_batches() appends what the reader had not finished.
// The file that says where the log ends therefore doesn't count these records.
#include "queue/log.h"

namespace alloy::queue {
namespace {

// Beyond this the reader doesn't keep up.
constexpr size_t lent_records_max = 4;

}  // namespace

bool Log::can_borrow() const {
  if (readers_.size() != 1 || failing_ || memory_bytes_ > 0) return false;
  const uint64_t written = memory_.empty() ? next_sequence_ : memory_.front().header.sequence;
  return memory_.size() < lent_records_max && slowest().sequence >= written;
}

bool Log::lend(const RecordInfo& info, std::string_view payload, std::atomic<uint64_t>& announced,
               std::unique_ptr<Safekeeping>& kept) {
  ASSERT(payload.size() <= record_payload_bytes_max);
  std::unique_lock lock(mutex_);
  if (payload.empty() || !can_borrow()) return false;
  const RecordHeader header = next_header(info, payload.size());
  announced.store(header.sequence, std::memory_order_release);
  note_appended(header);
  memory_.push_back({.header = header, .payload = {}, .lent = payload});
  memory_.back().kept.push_back(std::move(kept));
  // The reader may run at once on this core, and would only wait for the lock.
  const auto appended = readers_.begin()->second->appended;
  lock.unlock();
  appended->notify();
  return true;
}

void Log::write_lent() {
  const std::lock_guard lock(mutex_);
  if (memory_.empty()) return;
  flush_memory();
  store_end();
}

}  // namespace alloy::queue
