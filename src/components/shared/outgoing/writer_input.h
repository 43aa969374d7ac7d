// The receiver that a writer exports. It passes batches to the outboxes if the queue admits them.
#pragma once

#include <functional>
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

  // The queue has to live until close() is called.
  void set_queue(DurableQueue& queue) { queue_ = &queue; }
  // Receivers that are still held by others return an error from now on.
  void close() {
    ExportedReceiver<Batch>::close();
    change_outboxes([](const Outboxes&) { return Outboxes(); });
  }
  // Runs `make` while the outboxes are not in use, and continues with its result.
  void change_outboxes(const std::function<Outboxes(const Outboxes&)>& make) {
    const WriteLock lock(outboxes_mutex_);
    outboxes_ = make(outboxes_);
  }
  Outboxes outboxes() const {
    return with_outboxes([](const Outboxes& all) { return all; });
  }
  // Returns whether they are others than before.
  bool set_destinations(const OutputIdentity& destinations) {
    const MutexLock lock(destinations_mutex_);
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
  Result<> admit(const Batch& batch, DurableQueue::Source source) {
    return queue_ != nullptr ? queue_->admit(batch.delivery.get(), source) : Result<>();
  }

 private:
  DurableQueue* queue_ = nullptr;
  mutable SharedMutex outboxes_mutex_;  // It is held for reading while the outboxes are used.
  Outboxes outboxes_ GUARDED_BY(outboxes_mutex_);
  mutable Mutex destinations_mutex_;
  OutputIdentity destinations_ GUARDED_BY(destinations_mutex_);
};

}  // namespace alloy::outgoing
