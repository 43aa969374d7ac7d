// The receiver that a writer exports. It passes batches to the outboxes if the queue admits them.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "base/mutex.h"
#include "components/shared/outgoing/storage/durable_queue.h"
#include "signals/receiver.h"

namespace alloy::outgoing {

template <class Batch, class Outbox>
class WriterInput : public ExportedReceiver<Batch> {
 public:
  using Outboxes = std::vector<std::shared_ptr<Outbox>>;
  using ExportedReceiver<Batch>::ExportedReceiver;

  // Both arguments must stay valid until close(). `separate` requests one outbox per endpoint.
  void set_queue(DurableQueue& queue, std::function<void()> separate) {
    queue_ = &queue;
    separate_ = std::move(separate);
  }
  // Receivers that are still held by others return an error from now on.
  void close() {
    ExportedReceiver<Batch>::close();
    change_outboxes([](const Outboxes&) { return Outboxes(); });
  }
  // Replaces the outboxes by the result of `make`, which runs while they are not in use.
  void change_outboxes(const std::function<Outboxes(const Outboxes&)>& make) {
    const WriteLock lock(outboxes_mutex_);
    outboxes_ = make(outboxes_);
  }
  Outboxes outboxes() const {
    return with_outboxes([](const Outboxes& all) { return all; });
  }
  // Takes the destination and the outbox of each endpoint. Returns whether the destinations are
  // new.
  bool set_destinations(const OutputIdentity& destinations, std::vector<const Outbox*> outboxes) {
    const MutexLock lock(destinations_mutex_);
    outbox_of_ = std::move(outboxes);
    return std::exchange(destinations_, destinations) != destinations;
  }

 protected:
  OutputIdentity destinations() const {
    const MutexLock lock(destinations_mutex_);
    return destinations_;
  }
  // Calls `use` with the outboxes, which stay the same meanwhile.
  template <class Use>
  auto with_outboxes(Use use) const {
    const ReadLock lock(outboxes_mutex_);
    return use(outboxes_);
  }
  // Calls `use` with only the outboxes that may get the current batch, or not at all if none may.
  template <class Use>
  Result<> with_recipients(Use use) const {
    const ReadLock lock(outboxes_mutex_);
    if (!Withholding::is_active()) return use(outboxes_);
    TRY(const Outboxes chosen, recipients_among(outboxes_));
    return chosen.empty() ? Result<>() : use(chosen);
  }
  Result<> admit(const Batch& batch, DurableQueue::Source source) {
    return queue_ != nullptr ? queue_->admit(batch.delivery.get(), source) : Result<>();
  }

 private:
  Result<Outboxes> recipients_among(Outboxes outboxes) const {
    const MutexLock lock(destinations_mutex_);
    std::map<const Outbox*, bool> is_excluded;
    for (size_t i = 0; i < destinations_.size(); ++i) {
      const bool own = Withholding::excludes(destinations_[i]);
      if (is_excluded.try_emplace(outbox_of_[i], own).first->second == own) continue;
      separate_();
      return std::unexpected(Error::postponed(this->name() + " is separating its endpoints"));
    }
    std::erase_if(outboxes, [&](const auto& each) { return is_excluded[each.get()]; });
    return outboxes;
  }

  DurableQueue* queue_ = nullptr;
  std::function<void()> separate_;
  mutable SharedMutex outboxes_mutex_;  // Held for reading while the outboxes are used.
  Outboxes outboxes_ GUARDED_BY(outboxes_mutex_);
  mutable Mutex destinations_mutex_;
  OutputIdentity destinations_ GUARDED_BY(destinations_mutex_);
  std::vector<const Outbox*> outbox_of_ GUARDED_BY(destinations_mutex_);
};

}  // namespace alloy::outgoing
