// The receiver that a writer exports: hands what comes to its outboxes, if its queue admits it.
#pragma once

#include "components/shared/outgoing/outbox_list.h"
#include "components/shared/outgoing/storage/durable_queue.h"
#include "signals/receiver.h"

namespace alloy::outgoing {

template <class Batch, class Outbox>
class WriterInput : public ExportedReceiver<Batch> {
 public:
  using ExportedReceiver<Batch>::ExportedReceiver;

  // The queue has to live until close() is called.
  void set_queue(DurableQueue& queue) { queue_ = &queue; }
  // Receivers that are still held by others return an error from now on.
  void close() {
    ExportedReceiver<Batch>::close();
    outboxes_.clear();
  }
  OutboxList<Outbox>& outboxes() { return outboxes_; }

 protected:
  Result<> admit(const Batch& batch, DurableQueue::Source source) {
    return queue_ != nullptr ? queue_->admit(batch.delivery.get(), source) : Result<>();
  }

 private:
  DurableQueue* queue_ = nullptr;
  OutboxList<Outbox> outboxes_;
};

}  // namespace alloy::outgoing
