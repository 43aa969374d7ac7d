// Decides how much a queue may store, which data it deletes, and when it syncs to disk.
#include <algorithm>
#include <filesystem>
#include <utility>

#include "components/shared/outgoing/storage/durable_queue.h"

namespace alloy::outgoing {
namespace {

// A queue whose backend keeps up stays below this size.
constexpr uint64_t share_bytes_min = uint64_t{8} << 20;
constexpr uint64_t share_bytes_usual = uint64_t{64} << 20;
constexpr uint64_t share_bytes_max = uint64_t{16} << 30;
// Queues leave this much of a small disk to positions and to the queues whose backends work.
constexpr uint64_t reserve_bytes = uint64_t{32} << 20;
constexpr Duration share_interval = 1s;
constexpr uint64_t share_step_bytes = 1 << 20;
// A compaction that fails may have copied most of a segment before that.
constexpr Duration compaction_pause = 30s;

// Returns the size that a queue may have: half of what its disk could give, within bounds.
uint64_t queue_bytes_max(uint64_t free_bytes, uint64_t own_bytes) {
  const uint64_t all = std::min(free_bytes, 2 * share_bytes_max) + own_bytes;
  const uint64_t least = std::min(share_bytes_usual, all - std::min(all, reserve_bytes));
  return std::clamp(all / 2, std::max(least, share_bytes_min), share_bytes_max);
}

}  // namespace

// A component that has stored nothing yet has no folder.
bool DurableQueue::is_disk_full() const {
  std::filesystem::path folder = std::filesystem::path(".") / store_->folder();
  while (folder.has_relative_path() && context_.files->is_missing(folder))
    folder = folder.parent_path();
  return context_.files->free_bytes(folder).value_or(share_step_bytes) < share_step_bytes;
}

Result<> DurableQueue::admit(Delivery* delivery, Source source) {
  follow_sync_setting();
  TRY(make_room(delivery, source));
  if (delivery == nullptr) return {};
  MutexLock lock(mutex_);
  const bool is_stalled = note_stalled();
  lock.unlock();
  if (is_stalled && delivery->admit() == Admit::unstored)
    return fail(context_.component_id + " can't deliver at present");
  delivery->note_queue(is_stalled_);
  return {};
}

bool DurableQueue::note_stalled() {
  const auto is_stalled = [](const Outlet& outlet) { return outlet.sender->is_stalled(); };
  return *is_stalled_ = !outlets_.empty() && std::ranges::all_of(outlets_, is_stalled);
}

bool DurableQueue::is_beyond_share(uint64_t bytes) {
  if (bytes <= share_bytes_min) return false;
  const SteadyTime now = context_.clock.steady();
  if (!share_measured_at_ || now - *share_measured_at_ >= share_interval ||
      bytes >= share_measured_bytes_ + share_step_bytes) {
    share_measured_bytes_ = bytes;
    share_measured_at_ = now;
    const auto free = context_.files->free_bytes(store_->folder());
    share_bytes_ = queue_bytes_max(free.value_or(2 * share_bytes_max), bytes);
  }
  return bytes > share_bytes_;
}

// Returns whether compaction has freed any disk space.
bool DurableQueue::compact() {
  if (context_.clock.steady() < compacts_from_) return false;
  for (const auto& log : store_->logs()) {
    const uint64_t failures = log->stats().write_failures;
    if (log->compact_segment()) return true;
    if (log->stats().write_failures > failures)
      compacts_from_ = context_.clock.steady() + compaction_pause;
  }
  return false;
}

// The oldest data is only dropped for a source that can't wait, or if its outputs are down and
// waiting for them would block a working output.
Result<> DurableQueue::make_room(const Delivery* delivery, Source source) {
  const uint64_t bytes = store_->bytes();
  MutexLock lock(mutex_);
  if (!is_beyond_share(bytes)) {
    ceiling_bytes_.reset();
    return {};
  }
  // A failing tenant keeps other tenants' delivered requests on disk, so compaction comes first.
  const bool has_failures =
      std::ranges::any_of(outlets_, [](const Outlet& each) { return each.sender->is_failing(); });
  if (has_failures && compact()) return {};
  const bool others_would_wait =
      !note_stalled() || (delivery != nullptr && delivery->admit() == Admit::beyond_size &&
                          delivery->has_moving_queue());
  const auto is_down = [&](const std::string& key) {
    mutex_.assume_held();
    const auto outlet = std::ranges::find(outlets_, key, &Outlet::key);
    return outlet != outlets_.end() && outlet->sender->is_stalled();
  };
  std::shared_ptr<queue::Log> loser;
  std::pair<bool, uint64_t> best = {false, 0};
  for (const auto& log : store_->logs()) {
    const std::vector<std::string> readers = log->readers_of_oldest_segment();
    const std::pair rank = {std::ranges::all_of(readers, is_down), log->stats().bytes};
    if (!readers.empty() && rank > best) std::tie(loser, best) = std::pair(log, rank);
  }
  if (source == Source::can_wait && !(others_would_wait && best.first))
    return fail("the queue of " + context_.component_id + " has filled its share of the disk",
                ErrorKind::full);
  if (!ceiling_bytes_) ceiling_bytes_ = bytes;
  const bool is_due = bytes > *ceiling_bytes_;
  lock.unlock();
  if (is_due && loser) loser->drop_oldest_segment();
  return {};
}

void DurableQueue::set_age_max(std::optional<Duration> age_max) {
  const MutexLock lock(mutex_);
  age_max_ = age_max;
}

void DurableQueue::tidy() {
  if (!store_) return;
  MutexLock lock(mutex_);
  note_stalled();
  const std::optional<Duration> age_max = age_max_;
  lock.unlock();
  // A forward jump of the wall clock must not make data expire.
  const WallTime now =
      std::min(context_.clock.wall(), opened_wall_ + (context_.clock.steady() - opened_at_));
  Result<> usable = store_->check_complete();
  for (const auto& log : store_->logs()) {
    for (const Outlet& outlet : age_max ? outlets() : std::vector<Outlet>())
      if (outlet.sender->is_stalled()) log->expire(outlet.key, now - *age_max);
    log->tidy();
    if (usable) usable = log->check_folder();
  }
  if (!context_.outages) return;
  usable
      ? context_.outages->ended(this)
      : context_.outages->broken(this, "can't open the sending queue: " + usable.error().message());
}

void DurableQueue::set_synced(bool is_synced) {
  wants_sync_ = is_synced;
  follow_sync_setting();
}

void DurableQueue::follow_sync_setting() {
  const bool is_wanted =
      wants_sync_ || (context_.stored != nullptr && context_.stored->is_synced());
  if (is_wanted == is_synced_) return;
  store_->set_synced(is_wanted);
  is_synced_ = is_wanted;
}

Result<> DurableQueue::sync() {
  if (!options_.flush) return {};
  if (!is_synced_) options_.flush();
  for (const auto& log : store_->logs()) {
    // A log without a folder needs no sync: sources wait for the backend before saving positions.
    if (auto synced = log->sync(); !synced && log->check_folder()) {
      context_.logger.warn("can't sync a queue", {{"err", synced.error()}});
      return synced;
    }
  }
  return {};
}

}  // namespace alloy::outgoing
