// Returns the address of a batch's sender without the port.
#pragma once

#include <string>

#include "net/socket/dial.h"
#include "signals/otlp/batch.h"

namespace alloy::otelcol {

// Returns the host part of an address such as "10.1.2.3:80", "[::1]:80" or "host".
inline std::string host_of(std::string_view address) {
  const auto parts = net::split_host_port(address, 0);
  return parts ? parts->host : std::string(address);
}

// Returns the host of the batch's sender, or an empty text if it is unknown.
inline std::string peer_host(const otlp::Batch& batch) {
  return batch.client ? host_of(batch.client->peer_address) : "";
}

}  // namespace alloy::otelcol
