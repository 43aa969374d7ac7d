// The error for a batch that fails because of what it contains, and would fail again.
#pragma once

#include <string>
#include <utility>

#include "base/error.h"
#include "signals/otlp/batch.h"

namespace alloy::otelcol {

// A client that waits for the answer gets "unavailable", as from Grafana Alloy, and decides for
// itself how often to try. Queues and files would try for ever, so for them the error is final.
inline std::unexpected<Error> data_error(const otlp::Batch& batch, std::string message) {
  const bool is_client_waiting =
      !batch.is_stored && batch.client != nullptr && !batch.client->peer_address.empty();
  return fail(std::move(message), is_client_waiting ? ErrorKind::failed : ErrorKind::invalid);
}

}  // namespace alloy::otelcol
