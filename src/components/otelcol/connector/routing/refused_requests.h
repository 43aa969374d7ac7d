// Recognises a request that a client sends again after a refusal, so that the outputs which have
// taken it don't get it twice.
//
// A source inside the program says which branches of its delivery have failed. A client can't, so
// this keeps a delivery on its behalf from one attempt to the next.
#pragma once

#include <functional>
#include <memory>
#include <string_view>
#include <vector>

#include "components/shared/incoming/retried_requests.h"
#include "signals/otlp/batch.h"

namespace alloy::otelcol::connector_routing {

// This class is thread-safe.
class RefusedRequests : public std::enable_shared_from_this<RefusedRequests> {
 public:
  // Calls `hand_out` with an acknowledgement that knows which outputs already have the batch, and
  // that completes the batch's own. `sender` tells equal requests of different senders apart.
  Result<> pass(const otlp::Batch& batch, std::string_view sender,
                const std::function<Result<>(const DeliveryPointer&)>& hand_out);

 private:
  struct Request {
    // Both pointers are set if an output refused the request at once. `of_client` receives the
    // client's acknowledgement once all outputs have accepted the request.
    DeliveryPointer delivery;
    std::shared_ptr<DeliveryPointer> of_client;
    std::vector<Delivery::Branch> failed_branches;  // Outputs that failed after accepting.
  };

  std::shared_ptr<Request> begin_attempt(size_t key);

  incoming::RetriedRequests requests_;
};

}  // namespace alloy::otelcol::connector_routing
