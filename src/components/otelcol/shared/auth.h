// The handler that otelcol.auth.* components export. It adds credentials to clients' requests,
// checks those of servers' requests, or both.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/error.h"
#include "base/task.h"
#include "components/shared/outgoing/storage/destination.h"
#include "net/http/http_message.h"
#include "schema/fields.h"
#include "signals/otlp/batch.h"
#include "values/capsule.h"

namespace alloy::otelcol {

// A request that is about to be sent.
struct OutgoingRequest {
  std::string_view method = "POST";
  std::string_view url;
  std::string_view body;
  const otlp::ClientContext* client = nullptr;  // The telemetry's original sender, if known.
};

class AuthHandler {
 public:
  using Attributes = std::vector<std::pair<std::string, std::string>>;

  virtual ~AuthHandler() = default;

  virtual bool serves_clients() const { return false; }
  virtual bool serves_servers() const { return false; }
  // Tells whether the handler can also authenticate gRPC calls.
  virtual bool serves_grpc() const { return true; }
  // Tells whether its credentials require an encrypted gRPC connection.
  virtual bool needs_transport_security() const { return false; }

  // Adds the tenant and the account for which a client's data is sent.
  virtual void identify(outgoing::DestinationIdentity& destination) const = 0;
  // Adds credentials to the headers of a request.
  virtual Task<Result<>> authorize(net::Headers&, OutgoingRequest, StopToken) {
    co_return fail("not a client authenticator");
  }
  // Returns the sender of these headers. Fails if access is denied.
  virtual Result<Attributes> authenticate(const net::Headers&) const {
    return fail("not a server authenticator");
  }
  // Tells whether authenticate() would have to compute a hash that is slow on purpose. A server
  // then calls authenticate_slowly() instead, so that its thread stays free.
  virtual bool is_slow_to_authenticate(const net::Headers&) const { return false; }
  // An error of the kind `full` means that too many are waiting: the client should try again.
  virtual Task<Result<Attributes>> authenticate_slowly(net::Headers headers) const {
    co_return authenticate(headers);
  }
};
using AuthHandlerPointer = std::shared_ptr<AuthHandler>;

}  // namespace alloy::otelcol

namespace alloy {

template <>
struct CapsuleTraits<otelcol::AuthHandler> {
  static constexpr std::string_view name = "auth.Handler";
};

}  // namespace alloy

namespace alloy::otelcol {

struct AuthExports {
  AuthHandlerPointer handler;

  static constexpr auto schema() {
    return fields(required<&AuthExports::handler>(
        "handler", "For the `auth` argument of clients and servers."));
  }
};

}  // namespace alloy::otelcol
