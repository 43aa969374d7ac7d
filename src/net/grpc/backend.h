// One server that a client can send calls to. It connects on demand and backs off after a failure.
// Everything happens on the client's strand.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "net/grpc/client.h"
#include "net/grpc/client_connection.h"
#include "net/grpc/resolve.h"
#include "net/socket/open_stream.h"

namespace alloy::net::grpc {

class Backend : public std::enable_shared_from_this<Backend> {
 public:
  // The endpoint that answers first is taken. TLS asks for `host`. `on_change` is called when an
  // attempt has ended, or the connection has.
  Backend(std::vector<Endpoint> endpoints, const ClientOptions& options, std::string host,
          AnyExecutor strand, Clock& clock, std::function<void()> on_change);

  const std::vector<Endpoint>& endpoints() const { return endpoints_; }
  // Replaces the endpoints. A connection to a removed endpoint ends after its last call.
  void set_endpoints(std::vector<Endpoint> endpoints);
  // Returns a connection that accepts calls, or null.
  std::shared_ptr<ClientConnection> connection() const;
  // Starts to connect unless it has already, or has just failed. Returns whether an attempt is in
  // progress.
  bool connect();
  // Returns when the next attempt makes sense, and why the last one failed.
  SteadyTime retry_at() const { return retry_at_; }
  const Status& problem() const { return problem_; }
  // Says whether close() closes at once, or after the last call.
  enum class Farewell : uint8_t { now, after_calls };
  void close(Farewell farewell);

 private:
  enum class State : uint8_t { idle, connecting, ready, closed };

  static Task<> run_attempt(std::shared_ptr<Backend> self);
  Result<OpenOptions> open_options() const;
  void use(std::shared_ptr<SocketStream> socket);
  void slow_down_pings();
  void greeted(const ClientConnection* connection);
  void lost(const ClientConnection* connection);
  void failed(const std::string& why);

  std::vector<Endpoint> endpoints_;
  Endpoint endpoint_;  // The destination of the connection.
  const ClientOptions& options_;
  const std::string host_;
  ClientKeepalive keepalive_;
  const AnyExecutor strand_;
  Clock& clock_;
  std::function<void()> on_change_;
  State state_ = State::idle;
  std::shared_ptr<ClientConnection> connection_;
  StopSource closing_;
  Duration pause_{};  // The backoff after the last failure.
  SteadyTime retry_at_ = SteadyTime::min();
  Status problem_;
};

}  // namespace alloy::net::grpc
