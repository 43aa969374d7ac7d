#include "components/shared/outgoing/open_request.h"

#include <utility>

namespace alloy::outgoing {

OpenRequest::~OpenRequest() {
  for (const DeliveryPointer& delivery : deliveries_) delivery->fail();
}

void OpenRequest::commit() {
  const size_t used = flush();
  batch_.commit(used, info_);
}

// Keeps the delivery of a written batch until its items would survive a crash of the process.
void OpenRequest::keep(const DeliveryPointer& delivery) {
  const bool is_kept = !deliveries_.empty() && deliveries_.back() == delivery;
  if (delivery && !batch_.is_durable() && !is_kept) deliveries_.push_back(delivery);
}

void OpenRequest::move_to(FullRequest& full) {
  // Commit first, so that the next process finds the request here if this one dies before the
  // append.
  commit();
  full.pack = finish();
  full.deliveries = std::exchange(deliveries_, {});
  std::swap(full.batch, batch_);
}

}  // namespace alloy::outgoing
