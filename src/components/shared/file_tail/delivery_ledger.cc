#include "components/shared/file_tail/delivery_ledger.h"

#include <algorithm>
#include <vector>

namespace alloy::file_tail {

DeliveryPointer DeliveryLedger::begin(Range range) {
  const MutexLock lock(mutex_);
  end_ = std::max(end_, range.end);
  const auto underway = underway_.emplace(range.begin, range.end);
  const auto ledger = shared_from_this();
  return make_file_delivery(
      [ledger, underway](const Delivery::Settlement& settlement) {
        // Permanently refused lines aren't retried: they were counted, and would be refused again.
        ledger->settle(underway, settlement.refusal.is_permanent ? Delivery::Outcome::delivered
                                                                 : settlement.outcome);
      },
      {ledger, &state_}, std::bind_front(&DeliveryLedger::catch_up, ledger), log_);
}

bool DeliveryLedger::catch_up(SteadyTime time) {
  MutexLock lock(mutex_);
  if (caught_up_.load() >= time || has_stopped(state_) || !wake_) return true;
  if (time <= awaited_) return false;
  awaited_ = time;
  const auto wake = wake_;
  lock.unlock();
  wake();
  return false;
}

void DeliveryLedger::settle(Ranges::iterator underway, Delivery::Outcome outcome) {
  std::function<void()> wake;
  std::vector<std::function<void()>> due;
  {
    const MutexLock lock(mutex_);
    const Range range{underway->first, underway->second};
    underway_.erase(underway);
    if (outcome == Delivery::Outcome::failed) failed_.emplace(range.begin, range.end);
    committed_ = end_;
    for (const Ranges* open : {&underway_, &failed_})
      if (!open->empty()) committed_ = std::min(committed_, open->begin()->first);
    if (mark_) {
      mark_->set_offset(committed_);
      if (range.end > committed_) note_delivered(range);
      if (has_notes_) has_notes_ = marks_->trim_delivered(*mark_);
    }
    if (!failed_.empty()) wake = wake_;
    while (!when_committed_.empty() && when_committed_.begin()->first <= committed_)
      due.push_back(std::move(when_committed_.extract(when_committed_.begin()).mapped()));
  }
  for (const auto& done : due) done();
  if (wake) wake();
}

void DeliveryLedger::when_committed(int64_t end, std::function<void()> done) {
  const MutexLock lock(mutex_);
  when_committed_.try_emplace(end, std::move(done));
}

// Records the parts of the range that no pending or failed delivery overlaps.
void DeliveryLedger::note_delivered(Range range) {
  // This bounds the search when many lines are held. A missing record only risks duplicates.
  if (underway_.size() + failed_.size() > ReadMarks::delivered_max) return;
  Ranges open = {{range.end, range.end}};
  for (const Ranges* ranges : {&underway_, &failed_})
    for (const auto& [begin, end] : *ranges)
      if (begin < range.end && end > range.begin) open.emplace(begin, end);
  int64_t from = std::max(range.begin, committed_);
  for (const auto& [begin, end] : open) {
    if (from < begin) marks_->add_delivered(*mark_, {from, begin});
    from = std::max(from, end);
  }
  has_notes_ = true;
}

std::optional<Range> DeliveryLedger::find_failed() const {
  const MutexLock lock(mutex_);
  if (failed_.empty()) return std::nullopt;
  Range first{failed_.begin()->first, failed_.begin()->second};
  for (auto next = failed_.begin(); next != failed_.end() && next->first < first.end; ++next)
    first.end = std::max(first.end, next->second);
  const bool is_held = std::any_of(underway_.begin(), underway_.lower_bound(first.end),
                                   [&](const auto& other) { return other.second > first.begin; });
  return is_held ? std::nullopt : std::optional(first);
}

DeliveryPointer DeliveryLedger::begin_again(Range failed) {
  DeliveryPointer delivery = begin(failed);
  const MutexLock lock(mutex_);
  failed_.erase(failed_.lower_bound(failed.begin), failed_.lower_bound(failed.end));
  return delivery;
}

bool DeliveryLedger::is_settled() const {
  const MutexLock lock(mutex_);
  return underway_.empty() && failed_.empty();
}

int64_t DeliveryLedger::committed() const {
  const MutexLock lock(mutex_);
  return committed_;
}

void DeliveryLedger::silence() {
  const MutexLock lock(mutex_);
  wake_ = nullptr;
}

void DeliveryLedger::abandon() {
  const MutexLock lock(mutex_);
  mark_.reset();
  wake_ = nullptr;
}

}  // namespace alloy::file_tail
