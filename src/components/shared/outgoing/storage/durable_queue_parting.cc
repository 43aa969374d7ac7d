// A backend that a reload removes still gets the data queued for it, if it accepts that at once.
// Otherwise, each change of tenant would leave the current batch without an owner.
#include <thread>

#include "components/shared/outgoing/storage/durable_queue.h"

namespace alloy::outgoing {
namespace {

// A cancelled request may have arrived, and the next sender would repeat it. So the requests under
// way get a moment for their answers, which come on the threads for sending.
void cut_short(Sender& sender, StopSource& run) {
  const SteadyTime end = real_clock().steady() + 2s;
  sender.hold();
  while (sender.requests_under_way() > 0 && !run.stop_requested() && real_clock().steady() < end)
    std::this_thread::sleep_for(1ms);
  run.request_stop();
}

}  // namespace

void DurableQueue::keep_for_parting(std::vector<RunningOutlet>& gone, const std::string& key) {
  const auto outlet = std::ranges::find(gone, key, &Outlet::key);
  if (outlet == gone.end() || !outlet->may_part || !outlet->stop || outlet->sender->is_failing() ||
      store_->waiting_for(key).records_pending == 0)
    return;
  outlet->sender->hold();
  const MutexLock lock(mutex_);
  partings_.push_back({key, outlet->sender, *outlet->stop});
  gone.erase(outlet);
}

void DurableQueue::part_with(const std::string& key) {
  const std::vector<QueueStore::LogPointer> logs = store_->queues_of(key);
  MutexLock lock(mutex_);
  const auto parting = std::ranges::find(partings_, key, &Parting::key);
  if (parting == partings_.end() || parting->run.stop_requested()) {
    lock.unlock();
    return keep_without_owner(key);
  }
  parting->has_begun = true;
  parting->sender->set_queues(logs);
  tasks_.spawn(Sender::retire(parting->sender, parting->run));
}

void DurableQueue::stop_held_partings() {
  const MutexLock lock(mutex_);
  for (Parting& parting : partings_)
    if (!parting.has_begun) parting.run.request_stop();
}

void DurableQueue::end_partings(Partings which) {
  // If another component now has the destination, it must get the backlog before it sends anything.
  const auto has_new_owner = [&](const Parting& parting) {
    return which == Partings::with_new_owner && parting.has_begun &&
           context_.stored->has_new_owner(place_, parting.key, StoredData::Among::all_items);
  };
  MutexLock lock(mutex_);
  std::vector<Parting> all = partings_;
  lock.unlock();
  for (Parting& parting : all) {
    if (which == Partings::all) parting.run.request_stop();
    if (has_new_owner(parting)) cut_short(*parting.sender, parting.run);
  }
  std::vector<Parting> ended;
  lock.lock();
  for (Parting& parting : std::exchange(partings_, {}))
    (parting.run.stop_requested() ? ended : partings_).push_back(std::move(parting));
  lock.unlock();
  for (const Parting& parting : ended) {
    parting.sender->hold();  // The sender must not reopen the reader that is moved away.
    if (parting.has_begun) keep_without_owner(parting.key);
  }
}

// A re-added destination gets its backlog with a new sender. Returns the other removed keys.
std::vector<std::string> DurableQueue::end_partings_with_heirs(
    const std::vector<NextOutput>& next) {
  MutexLock lock(mutex_);
  std::vector<Parting> all = partings_;
  lock.unlock();
  std::vector<std::string> others;
  for (Parting& parting : all) {
    if (find_heirs({&parting.key, 1}, next, Inheritance::same_destination).front().empty())
      others.push_back(parting.key);
    else
      cut_short(*parting.sender, parting.run);
  }
  end_partings(Partings::finished);
  return others;
}

}  // namespace alloy::outgoing
