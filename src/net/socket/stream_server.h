// Takes connections on a port, plain or through TLS, for protocols of our own making.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/duration.h"
#include "base/error.h"
#include "base/log.h"
#include "base/task.h"
#include "net/socket/transport.h"
#include "net/tls/tls_server_options.h"

namespace alloy::net {

// No connection may outlive a change of these options.
bool is_same_tls(const std::optional<TlsServerOptions>& left,
                 const std::optional<TlsServerOptions>& right);

struct StreamServerOptions {
  std::string listen_address = "127.0.0.1:0";  // host:port; host may be empty (every address).
  std::string unix_socket;                     // If set, it replaces `listen_address`.
  std::optional<TlsServerOptions> tls;
  Logger logger = {};                 // Logs certificate files that fail to reload.
  unsigned connections_max = 10'000;  // Further connections are refused.
  Duration handshake_timeout = 30s;
  // Called for each refused connection, with the reason as in the metrics ("too_many_connections",
  // "tls_handshake"), the address of the client, and a message. Thread-safe.
  std::function<void(std::string_view reason, std::string_view remote, std::string_view detail)>
      on_refused;
};

class StreamServer {
 public:
  // Runs for each connection, on a strand of its own, after the handshake; after a stop,
  // reads give what had arrived by then, and then the end. But if is_handing_over(), the stop only
  // interrupts a wait, and the function has to call hand_over() or end_input().
  using Serve = std::function<Task<>(std::shared_ptr<Transport>, StopToken)>;

  // Binds and listens; connections wait until run().
  static Result<std::unique_ptr<StreamServer>> create(AnyExecutor executor,
                                                      StreamServerOptions options, Serve serve);
  ~StreamServer();
  StreamServer(const StreamServer&) = delete;
  StreamServer& operator=(const StreamServer&) = delete;

  // "127.0.0.1:41234" or the path of the socket: where it really listens.
  std::string address() const;

  // Serves until asked to stop; then waits for a few seconds until what has arrived is served.
  Task<> run(StopToken stop);

  // Tells after a stop whether the next server on this port may go on with the connections.
  bool is_handing_over() const;
  // Leaves the connection and its unread data to the next server on this port.
  void hand_over(Transport& transport) const;
  // Makes reads return the data that has already arrived, and then the end of input.
  static void end_input(Transport& transport);

 private:
  struct State;
  explicit StreamServer(std::shared_ptr<State> state);
  std::shared_ptr<State> state_;
};

}  // namespace alloy::net
