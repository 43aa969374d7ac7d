// A connection we open ourselves, plain or through TLS (also from the middle on, as STARTTLS does),
// for protocols of our own making. Outgoing HTTP has http_client.h.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/clock.h"
#include "base/error.h"
#include "base/task.h"
#include "net/http/client/http_client_options.h"
#include "net/socket/destination.h"
#include "net/tls/tls_state.h"

namespace alloy::net {

// All calls from the strand of the coroutine that connected; one at a time. Errors read like Go's
// ("dial tcp 127.0.0.1:1: connect: connection refused"); kinds timeout and stopped.
class ClientConnection {
 public:
  // `stop` ends whatever is in progress, then and later. Every wait ends at the deadline.
  static Task<Result<std::unique_ptr<ClientConnection>>> connect(Destination destination,
                                                                 SteadyTime deadline,
                                                                 StopToken stop);
  // Connects to the first destination that answers, as open_stream() does.
  static Task<Result<std::unique_ptr<ClientConnection>>> connect_to_any(
      std::vector<Destination> destinations, SteadyTime deadline, StopToken stop);
  virtual ~ClientConnection() = default;

  // Sets the deadline for all later waits. A deadline that has passed closes the connection.
  virtual void set_deadline(SteadyTime deadline) = 0;
  // From here on everything goes through TLS. `server_name`: to ask for and to verify, where the
  // options name none.
  virtual Task<Result<>> start_tls(TlsClientOptions options, std::string server_name) = 0;
  // Reads at least one byte, or returns 0 when the peer has finished sending.
  virtual Task<Result<size_t>> read(char* data, size_t size) = 0;
  virtual Task<Result<>> write(std::string_view data) = 0;
  // Tells the peer that no more is coming.
  virtual void end_sending() = 0;
  // Fails if a transfer has met an alert with which the peer has ended TLS.
  virtual Result<> check_alert() const = 0;
  // Returns nothing for a connection without TLS.
  virtual std::optional<TlsState> tls_state() const = 0;
  // Reports, once, a reset that no read or write has seen. Reads miss one after the peer's EOF.
  virtual Result<> check_reset() = 0;
};

}  // namespace alloy::net
