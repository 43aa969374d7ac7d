// The receiver that a writer exports: hands what comes to its outboxes.
#pragma once

#include "components/shared/outgoing/outbox_list.h"
#include "signals/receiver.h"

namespace alloy::outgoing {

template <class Batch, class Outbox>
class WriterInput : public ExportedReceiver<Batch> {
 public:
  using ExportedReceiver<Batch>::ExportedReceiver;

  // Receivers that are still held by others return an error from now on.
  void close() {
    ExportedReceiver<Batch>::close();
    outboxes_.clear();
  }
  OutboxList<Outbox>& outboxes() { return outboxes_; }

 private:
  OutboxList<Outbox> outboxes_;
};

}  // namespace alloy::outgoing
